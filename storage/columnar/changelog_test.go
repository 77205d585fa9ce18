package columnar

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

func requireRecords(t *testing.T, want []logRecord, log *changeLog) {
	t.Helper()
	require.True(t, slices.EqualFunc(want, slices.Collect(log.all()), func(a, b logRecord) bool {
		return a.kind == b.kind && bytes.Equal(a.key, b.key) && bytes.Equal(a.value, b.value)
	}))
}

// Records of any size keep their contents and order, also in recycled chunks.
func TestChangeLogChunks(t *testing.T) {
	whole := chunkBytes - recordHeaderMax - len(mvcc.EncodeKey(intKey(0))) // the value that fills a chunk
	for _, sizes := range [][]int{
		slices.Repeat([]int{0, 100, 1000}, 200),
		{whole, 1, whole, whole + 1, 0, whole - 1, 1},
		{3 * chunkBytes, 1, firstChunkBytes, 3 * chunkBytes, 1},
	} {
		var log changeLog
		var want []logRecord
		var size int64
		for i, n := range sizes {
			r := logRecord{recordWrite + recordKind(i%5), mvcc.EncodeKey(intKey(i)), bytes.Repeat([]byte{byte(i + 1)}, n)}
			log.append(r.kind, r.key, r.value)
			want, size = append(want, r), size+int64(len(r.key)+n)
		}
		require.Greater(t, len(log.chunks), 3)
		require.GreaterOrEqual(t, log.bytes(), size)
		require.True(t, log.hasValues)
		requireRecords(t, want, &log)

		part := log.within(&keyRange{lower: want[1].key, upper: want[4].key})
		log.reset()
		require.True(t, log.isEmpty())
		for range 4 {
			log.append(recordLock, nil, make([]byte, whole))
		}
		requireRecords(t, want[1:4], &part)
	}
}

// The commit of a long value takes its row from the lock, so no window may end between the release of the lock and the commit.
func TestWindowsEndAtKeys(t *testing.T) {
	const keys = windowChanges/2 + 10
	f := newTable(t, 10, Options{})
	f.loadAll("value")
	start, commit := f.tick(), f.tick()
	lock := mvcc.Lock{Type: mvcc.LockPut, Primary: intKey(0), StartTS: start}
	var prewrites []storage.Modify
	commits := versionMods(intKey(keys), []byte("makes the number of changes before each key odd"), start, commit)
	for i := range keys {
		key, value := mvcc.EncodeKey(intKey(i)), fmt.Appendf(nil, "%0*d", mvcc.ShortValueMax+1, i)
		version := versionMods(intKey(i), value, start, commit)
		prewrites = append(prewrites, version[1], putMod(storage.CFLock, key, lock.Append(nil)))
		commits = append(commits, deleteMod(storage.CFLock, key), version[0])
	}
	f.write(&testWrite{mods: prewrites})
	f.s.ApplyChanges()
	f.write(&testWrite{mods: commits})
	require.NotContains(t, f.shape("value"), "r")
	require.EqualValues(t, keys+1, f.s.Segments(nil, nil)[0].DeltaValues, "each value is decoded once")
}
