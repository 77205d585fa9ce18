package raftstore

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// Large writes, which are applied by family and delete runs of locks as ranges, leave the same data on each replica as their
// changes in their order.
func TestLargeWritesKeepOrder(t *testing.T) {
	const keys = 4000
	g, rng := newSteppedGroup(t), rand.New(rand.NewPCG(5, 6))
	data := g.steppers[1].s.data
	reader := data.NewSnapshot() // keeps compactions from dropping tombstones
	defer func() { require.NoError(t, reader.Close()) }()
	families := []storage.CF{storage.CFLock, storage.CFWrite, storage.CFDefault}
	model := map[storage.CF]map[string]string{storage.CFLock: {}, storage.CFWrite: {}, storage.CFDefault: {}}
	var mods []storage.Modify
	change := func(op storage.Op, cf storage.CF, n int) {
		m := storage.Modify{Op: op, CF: cf, Key: fmt.Appendf(nil, "k%05d", n)}
		if delete(model[cf], string(m.Key)); op == storage.OpPut {
			m.Value = fmt.Append(nil, len(mods))
			model[cf][string(m.Key)] = string(m.Value)
		}
		mods = append(mods, m)
	}
	for _, step := range []func(n int){
		func(n int) { change(storage.OpPut, storage.CFLock, n) },
		func(n int) {
			if n != 1500 && n != 1510 { // the locks of another transaction
				change(storage.OpDelete, storage.CFLock, n)
				change(storage.OpPut, storage.CFWrite, n)
			}
		},
		func(int) {
			change([]storage.Op{storage.OpPut, storage.OpDelete}[rng.IntN(2)], families[rng.IntN(3)], rng.IntN(100))
		},
	} {
		for n := range keys {
			step(n)
		}
		outcome, err := g.steppers[0].s.Submit(storage.Region{ID: 1}, mods, storage.WriteOptions{})
		require.NoError(t, err)
		g.run()
		g.endDelay()
		g.tick()
		require.NoError(t, <-outcome)
		mods = nil
		for _, st := range g.steppers {
			for _, cf := range families {
				it, err := st.s.data.NewIterator(storage.IterOptions{CF: cf})
				require.NoError(t, err)
				got := map[string]string{}
				for ok := it.First(); ok; ok = it.Next() {
					got[string(it.Key())] = string(it.Value())
				}
				require.NoError(t, it.Close())
				require.Equal(t, model[cf], got)
			}
		}
	}
	require.NoError(t, data.Flush())
	_, deletions, err := data.Deletions(storage.CFLock, nil, nil)
	require.NoError(t, err)
	require.InDelta(t, 2*engine.RangeWorth+50, deletions, 50, "two ranges, and at most 100 single keys")
}
