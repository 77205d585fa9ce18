package engine

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
)

// DeleteLocks removes its keys and no others: not those between them, and not those that the same batch has put.
func TestDeleteLocks(t *testing.T) {
	defer func(was int) { lockRunMin = was }(lockRunMin)
	lockRunMin = 4
	e, rng := openMem(t), rand.New(rand.NewPCG(3, 4))
	require.NoError(t, e.Survey())
	var all [][]byte
	for i := range byte(20) {
		for _, key := range [][]byte{{i}, {i, 0}, {i, 0, 0, 0, 0, 0, 0, 0}} {
			all = append(all, memcmp.AppendBytes(nil, key))
		}
	}
	some := func(percent int) [][]byte {
		return slices.DeleteFunc(slices.Clone(all), func([]byte) bool { return rng.IntN(100) >= percent })
	}
	model, saved := map[string]bool{}, 0
	for round := range 300 {
		b := e.NewBatch()
		for _, key := range some(70) {
			b.Put(storage.CFLock, key, []byte("lock"))
			model[string(key)] = true
		}
		if round%5 > 0 {
			require.NoError(t, b.Commit(false))
			b.Reset()
		}
		keys := some(60 + rng.IntN(41))
		if round%7 == 0 {
			slices.Reverse(keys)
		}
		before := b.Count()
		b.DeleteLocks(keys)
		saved += len(keys) - (b.Count() - before)
		for _, key := range keys {
			delete(model, string(key))
		}
		require.NoError(t, b.Commit(false))
		require.NoError(t, b.Close())
		require.Zero(t, e.RangeDeletions(), "runs of locks must not cause a flush")
		if round%50 == 0 {
			require.NoError(t, e.Flush())
		}

		it, err := e.NewIterator(storage.IterOptions{CF: storage.CFLock})
		require.NoError(t, err)
		var got []string
		for ok := it.First(); ok; ok = it.Next() {
			got = append(got, string(it.Key()))
		}
		require.NoError(t, it.Close())
		require.Equal(t, slices.Sorted(maps.Keys(model)), got)
		for _, key := range all {
			require.Equal(t, !model[string(key)], e.Absent(storage.CFLock, key))
		}
	}
	require.Greater(t, saved, 100*lockRunMin)
}
