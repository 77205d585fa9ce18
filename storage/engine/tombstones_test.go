package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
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
	steps = internalSteps(snap.writes.it)
	require.NoError(t, errors.Join(s.Close(), snap.of.Close()))
	return keys, steps
}

func jobVersion(n int, ts uint64) []byte {
	return mvcc.VersionKey(mvcc.EncodeKey(fmt.Appendf(nil, "job%05d", n)), ts)
}

// Only the first scan steps over the tombstones that garbage collection leaves, at the start of its range or after a row.
func TestTombstonesAreSkipped(t *testing.T) {
	for _, firstDesc := range []bool{false, true} {
		checkTombstonesAreSkipped(t, firstDesc)
	}
}

func checkTombstonesAreSkipped(t *testing.T, firstDesc bool) {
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
	b.Reset()
	for n := range jobs {
		if n != stuck {
			b.Delete(storage.CFWrite, jobVersion(n, 2))
		}
	}
	require.NoError(t, errors.Join(b.Commit(false), b.Close()))
	scanSteps(t, e, firstDesc)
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

// Scans return the keys of a model while runs of keys are put, deleted and collected.
func TestGapsChangeNoResult(t *testing.T) {
	defer func(was int) { gapStepsMin = was }(gapStepsMin)
	gapStepsMin = 4
	const keys = 120
	e, rng := openMem(t), rand.New(rand.NewPCG(1, 0))
	var versions [keys][]uint64
	var live [keys]bool
	for ts := uint64(2); ts < 600; ts++ {
		b, op, from := e.NewBatch(), rng.IntN(3), rng.IntN(keys)
		for n := from; n < min(from+1+rng.IntN(1+op*keys), keys); n++ {
			if op < 2 {
				w := mvcc.Write{Type: []mvcc.WriteType{mvcc.WritePut, mvcc.WriteDelete}[op], StartTS: 1, ShortValue: []byte("v")}
				b.Put(storage.CFWrite, jobVersion(n, ts), w.Append(nil))
				versions[n], live[n] = append(versions[n], ts), op == 0
			} else if !live[n] {
				for _, ts := range versions[n] {
					b.Delete(storage.CFWrite, jobVersion(n, ts))
				}
				versions[n] = nil
			}
		}
		require.NoError(t, errors.Join(b.Commit(false), b.Close()))
		var want []string
		for n := range keys {
			if live[n] {
				want = append(want, fmt.Sprintf("job%05d", n))
			}
		}
		desc := rng.IntN(2) == 0
		if desc {
			slices.Reverse(want)
		}
		got, _ := scanSteps(t, e, desc)
		require.Equal(t, want, got)
	}
	require.NotNil(t, e.dead.gaps.Load())
}
