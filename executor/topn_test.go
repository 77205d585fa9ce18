package executor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/spill"
)

// TopN returns the first rows of a stable sort, whatever the input order.
func TestTopNMatchesSort(t *testing.T) {
	const rows = 3 * column.BatchSize
	rng := rand.New(rand.NewPCG(3, 4))
	fields := types(bigint, bigint)
	for name, key := range map[string]func(i int) int64{
		"ascending":  func(i int) int64 { return int64(i / 3) },
		"descending": func(i int) int64 { return int64(-i / 3) },
		"any":        func(int) int64 { return rng.Int64N(500) },
		"few":        func(int) int64 { return rng.Int64N(3) },
		"far apart":  func(int) int64 { return int64(rng.Uint64()) },
	} {
		in := benchBatches(fields, rows, func(i int, out []*column.Builder) {
			if out[1].AppendInt64(int64(i)); i%1000 == 7 {
				out[0].AppendNull()
			} else {
				out[0].AppendInt64(key(i))
			}
		})
		answer := func(root *tipb.Executor) []string {
			op, err := Build(root, func(*tipb.Executor) (Operator, error) { return NewValues(fields, slices.Clone(in)...), nil }, testEnv())
			require.NoError(t, err)
			got, err := drain(t, op)
			require.NoError(t, err)
			require.NoError(t, op.Close())
			return got
		}
		for _, desc := range []bool{false, true} {
			want := answer(sortOf(leaf(0), by(desc, col(0, bigint))))
			for _, n := range []int{1, 5, 1000, column.BatchSize, rows - 1, 2 * rows} {
				require.Equal(t, want[:min(n, rows)], answer(topNOf(leaf(0), uint64(n), by(desc, col(0, bigint)))),
					"%s %v %d", name, desc, n)
			}
		}
	}
}

// Rows whose first sort column or its prefix ties with the N-th row are ordered by the rest of their keys.
func TestTopNBreaksTiesLikeSort(t *testing.T) {
	rng := rand.New(rand.NewPCG(9, 10))
	fields := types(bigint, folded, bigint)
	in := batchesOf(50, fields, 2000, func(i int, out []*column.Builder) {
		out[0].AppendInt64(rng.Int64N(2))
		if out[2].AppendInt64(int64(i)); rng.IntN(100) == 0 {
			out[1].AppendNull()
		} else {
			out[1].AppendBytes(fmt.Appendf(nil, "the same prefix %c%d", "aA"[i%2], rng.IntN(30)))
		}
	})
	answer := func(root *tipb.Executor) []string {
		leaf := func(*tipb.Executor) (Operator, error) { return NewValues(fields, slices.Clone(in)...), nil }
		op, err := Build(root, leaf, lowerThresholds(testEnv()))
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, err)
		require.NoError(t, op.Close())
		return got
	}
	for _, desc := range []bool{false, true} {
		number, text := by(!desc, col(0, bigint)), by(desc, col(1, folded))
		for _, order := range [][]*tipb.ByItem{{number}, {text}, {number, text}, {text, number}} {
			all := answer(topNOf(leaf(0), 2000, order...))
			for _, limit := range []uint64{1, 15, 60} {
				require.Equal(t, all[:limit], answer(topNOf(leaf(0), limit, order...)))
			}
		}
	}
}

// A top-N whose N rows do not fit in memory takes its threshold from the spilled runs, and so does not spill all of its input.
func TestSpillingTopNDropsLaterRows(t *testing.T) {
	const limit = 20 * column.BatchSize
	spilled := func(rows int) int64 {
		var written atomic.Int64
		env := spilling(new(spill.MemFS), 256<<10)
		env.Spill = env.Spill.Counting(&written)
		in := integerRows(column.BatchSize, rows, func(i int) int { return i })
		require.Len(t, integerResult(t, env, topNOf(leaf(0), limit, by(false, col(0, bigint))), in), limit)
		return written.Load()
	}
	few := spilled(2 * limit)
	require.Positive(t, few)
	require.Less(t, spilled(8*limit), 2*few)
}
