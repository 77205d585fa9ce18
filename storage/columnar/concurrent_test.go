package columnar

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// Plans match row scans while other goroutines write, build, merge, detach and erase.
func TestConcurrentUse(t *testing.T) {
	const keys, rounds = 120, 150
	f := newTable(t, keys, Options{BlockRows: 8, SegmentBlocks: 4, CacheMax: 8000, DeltaMax: 200_000})
	f.loadAll(testColumns...)
	var acknowledged, deltaRows atomic.Uint64
	acknowledged.Store(f.clock)
	read := func(rng *rand.Rand) {
		scan := tableScan(max(acknowledged.Load()-rng.Uint64N(2)*8, 14), testColumns...)
		if rng.IntN(3) == 0 {
			scan.Writes = []mvcc.Mutation{{Key: intKey(rng.IntN(keys)), Value: []byte("own")}}
		}
		p := f.plan(scan)
		defer p.Close()
		f.checkPlan(p, scan, f.expectedRows(scan))
		for _, span := range p.Spans {
			for _, b := range span.Blocks {
				deltaRows.Add(uint64(b.DeltaRows()))
			}
		}
	}
	write := func(rng *rand.Rand) {
		from := rng.IntN(keys)
		f.put(from, from+1+rng.IntN(5), pick(rng, []string{"", "second", fmt.Sprintf("%300d", f.clock)}))
		acknowledged.Store(f.clock)
	}
	build := func(rng *rand.Rand) {
		ts := acknowledged.Load()
		err := f.load(tableStart, tableEnd, ts, LoadOptions{Columns: testColumns, Pacer: testPacer{spare: true}})
		if list := f.s.Segments(nil, nil); err == nil && len(list) > 0 {
			first := rng.IntN(len(list))
			err = f.merge(list[first].Start, pick(rng, list[first:]).End, acknowledged.Load())
		}
		if !errors.Is(err, ErrBusy) {
			require.NoError(t, err)
		}
	}
	maintain := func(rng *rand.Rand) {
		from := rng.IntN(keys)
		pick(rng, []func(){
			f.s.ApplyChanges, f.s.ApplyChanges, f.s.Save, f.s.GiveBlocks, func() { f.s.Expire(acknowledged.Load() - 8) },
			func() { f.s.Detach(intKey(from), intKey(from+1)) },
			func() { f.s.Erasing([]storage.Modify{rangeMod(storage.CFWrite, intKey(from), intKey(from+1))})() },
		})()
	}
	var wg sync.WaitGroup
	for round := range uint64(rounds) { // in rounds, so that no goroutine finishes before the others start
		for i, step := range []func(*rand.Rand){read, read, write, build, build, maintain} {
			wg.Go(func() {
				rng := rand.New(rand.NewPCG(round, uint64(i)))
				step(rng)
				step(rng)
			})
		}
		wg.Wait()
	}
	require.Positive(t, deltaRows.Load())
	require.Positive(t, f.s.Stats().Merged)
}
