package executor

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// Sorting packed keys gives the order of comparing the columns one by one, both at once and by ranges.
func TestPackedSortMatchesComparisonSort(t *testing.T) {
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 1))
		rows := packMin + rng.IntN(packMin)
		cols, specs, packable := []arrow.Array(nil), []sortSpec(nil), true
		for range 1 + rng.IntN(4) {
			c, spec, fits := randomSortColumn(t, rng, rows)
			cols, specs, packable = append(cols, c), append(specs, spec), packable && fits
		}
		want := rowNumbers(rows)
		slices.SortStableFunc(want, func(i, j int32) int {
			for k := range specs {
				if c := specs[k].comparer(cols[k])(int(i), int(j)); c != 0 {
					return c
				}
			}
			return 0
		})
		if packable {
			_, n := packColumns(specs, cols)
			require.Equal(t, len(specs), n, seed)
		}
		got := rowNumbers(rows)
		require.NoError(t, sortRows(context.Background(), nil, got, specs, cols))
		require.Equal(t, want, got, seed)
		for _, workers := range []int{1, 2, 5} {
			limit := min(1+rng.IntN(2*rows), rows)
			require.Equal(t, want[:limit], sortByRanges(t, rng, specs, cols, limit, workers), "seed %d, %d workers", seed, workers)
		}
	}
}

// sortByRanges returns the numbers of the first rows from a rangeSort with many small ranges, which sometimes prunes its chunks.
func sortByRanges(t *testing.T, rng *rand.Rand, specs []sortSpec, keys []arrow.Array, limit, workers int) (order []int32) {
	ctx, all := context.Background(), rowNumbers(keys[0].Len())
	r := rangeSort{x: &expr.Context{Flags: optimization.Set{}.With(optimization.SizeThresholds).Flags}, specs: specs}
	r.types = types(bigint)
	for k := range specs {
		r.places, r.types = append(r.places, 1+k), append(r.types, specs[k].ft)
	}
	for rows := range slices.Chunk(all, 1+rng.IntN(300)) {
		cols := []*column.Builder{column.NewBuilder(bigint, 0)}
		for _, row := range rows {
			cols[0].AppendInt64(int64(row))
		}
		for k, spec := range specs {
			cols = append(cols, column.NewBuilder(spec.ft, 0))
			cols[1+k].AppendRows(keys[k], rows)
		}
		if r.add(Batch{Cols: arrays(cols), Rows: len(rows)}, 0); rng.IntN(10) == 0 {
			_, err := r.split(ctx, limit, testWorkers(workers))
			require.NoError(t, err)
		}
	}
	_, err := r.split(ctx, limit, testWorkers(workers))
	require.NoError(t, err)
	require.Less(t, slices.Max(r.wanted), len(all)/2, "ties must not make ranges uneven")
	for sorter := (rangeSorter{sortLayout: r.sortLayout, next: r.nextRange}); ; {
		batches, err := sorter.sortNext(ctx, 3, testWorkers(workers), batchShape{rows: 10, columns: 1})
		require.NoError(t, err)
		if len(batches) == 0 {
			return order
		}
		for _, b := range batches {
			for _, row := range b.Cols[0].(*array.Int64).Int64Values() {
				order = append(order, int32(row))
			}
		}
	}
}

// randomSortColumn returns a random column and sort direction. If fits is set, four such columns fit in one 64-bit key.
func randomSortColumn(t *testing.T, rng *rand.Rand, rows int) (_ arrow.Array, _ sortSpec, fits bool) {
	ft := []*tipb.FieldType{bigint, ubigint, folded, bigint, varchar}[rng.IntN(5)]
	b, values, nulls := column.NewBuilder(ft, rows), 1+rng.IntN(100), rng.IntN(2) == 0
	wide := rng.IntN(4) == 0
	for range rows {
		v := rng.IntN(values)
		switch {
		case nulls && rng.IntN(10) == 0:
			b.AppendNull()
		case ft == bigint && wide:
			b.AppendInt64(int64(rng.Uint64()))
		case ft == bigint:
			b.AppendInt64(int64(v-50) << 24)
		case ft == ubigint:
			b.AppendUint64(1<<63 + uint64(v))
		case wide:
			b.AppendBytes(fmt.Appendf(nil, "%x and more than a word", rng.Uint32()))
		default:
			b.AppendBytes(fmt.Appendf(nil, "%c%d", "aAbB"[rng.IntN(4)], v))
		}
	}
	specs, err := newSortSpecs([]*tipb.ByItem{{Desc: rng.IntN(2) == 0}}, []*tipb.FieldType{ft})
	require.NoError(t, err)
	return b.Array(), specs[0], !wide || ft == ubigint
}
