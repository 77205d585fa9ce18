package columnar

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// A transaction that locks a row after a base was built, and commits at or below its timestamp, drops the segment. Scans keep
// returning what the row store has.
func TestCommitBelowBaseDropsSegment(t *testing.T) {
	for _, lockApplied := range []bool{false, true} {
		f := newTable(t, 20, Options{BlockRows: 5})
		start, commit := f.tick(), f.tick()
		f.loadAll("value")
		key, value := mvcc.EncodeKey(intKey(3)), []byte("late")
		lock := mvcc.Lock{Type: mvcc.LockPut, Primary: intKey(3), StartTS: start, ShortValue: value}
		f.write(&testWrite{mods: []storage.Modify{putMod(storage.CFLock, key, lock.Append(nil))}})
		if lockApplied {
			f.s.ApplyChanges()
		}
		f.write(&testWrite{mods: append(versionMods(intKey(3), value, start, commit), deleteMod(storage.CFLock, key))})
		require.Equal(t, "r", f.shape("value"))
		f.loadAll("value")
		require.Equal(t, "BBBB", f.shape("value"))
	}
}
