package engine

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// scannedSnapshot keeps the iterator of storage.CFWrite that a scan opens.
type scannedSnapshot struct {
	storage.Snapshot
	of     *Snapshot
	writes *iterator
}

func (s *scannedSnapshot) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	it, err := s.of.NewIterator(o)
	if writes, ok := it.(*iterator); ok && o.CF == storage.CFWrite && s.writes == nil {
		s.writes = writes
	}
	return it, err
}

// scanSteps returns the visible keys of an engine, and the number of entries that Pebble has stepped over for them.
func scanSteps(t *testing.T, e *Engine, desc bool) (keys []string, steps int) {
	t.Helper()
	snap := &scannedSnapshot{of: e.NewSnapshot()}
	s, err := mvcc.NewScanner(snap, nil, nil, mvcc.ReadOptions{TS: mvcc.TSMax, Desc: desc})
	require.NoError(t, err)
	for {
		key, _, ok, err := s.Next()
		require.NoError(t, err)
		if !ok {
			break
		}
		keys = append(keys, string(key))
	}
	steps = snap.writes.internalSteps()
	require.NoError(t, errors.Join(s.Close(), snap.of.Close()))
	return keys, steps
}

func jobVersion(n int, ts uint64) []byte {
	return mvcc.VersionKey(mvcc.EncodeKey(fmt.Appendf(nil, "job%05d", n)), ts)
}

// A scan does not step over the tombstones that garbage collection leaves in a dead span, at the start of its range or after a row.
func TestTombstonesAreSkipped(t *testing.T) {
	const jobs, stuck = 6000, 3000
	e := openMem(t)
	b := e.NewBatch()
	for n := range jobs {
		w := mvcc.Write{Type: mvcc.WriteDelete, StartTS: 1}
		if n == stuck {
			w = mvcc.Write{Type: mvcc.WritePut, StartTS: 1, ShortValue: []byte("v")}
		}
		b.Put(storage.CFWrite, jobVersion(n, 2), w.Append(nil))
	}
	require.NoError(t, b.Commit(false))
	scanSteps(t, e, false)
	scanSteps(t, e, false)
	b.Reset()
	for n := range jobs {
		if n != stuck {
			b.Delete(storage.CFWrite, jobVersion(n, 2))
		}
	}
	require.NoError(t, errors.Join(b.Commit(false), b.Close()))
	for _, desc := range []bool{false, true} {
		keys, steps := scanSteps(t, e, desc)
		require.Equal(t, []string{"job03000"}, keys)
		require.Less(t, steps, 100)
	}
}

// After the first row with many versions, a scan does not step over those of each other row.
func TestOldVersionsAreJumpedOver(t *testing.T) {
	const rows, versions = 100, 20
	e := openMem(t)
	b := e.NewBatch()
	for n := range rows * versions {
		w := mvcc.Write{Type: mvcc.WritePut, StartTS: 1, ShortValue: []byte("v")}
		b.Put(storage.CFWrite, jobVersion(n%rows, uint64(2+n/rows)), w.Append(nil))
	}
	require.NoError(t, errors.Join(b.Commit(false), b.Close(), e.Flush()))
	keys, steps := scanSteps(t, e, false)
	require.Len(t, keys, rows)
	require.Less(t, steps, 3*rows)
}
