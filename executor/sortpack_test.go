package executor

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Sorting packed keys gives the order of comparing the columns one by one, both serially and in parallel.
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
			got = rowNumbers(rows)
			require.NoError(t, parallelSort(context.Background(), nil, got, specs, cols, workers))
			require.Equal(t, want, got, "seed %d, %d workers", seed, workers)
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
