package executor

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A sort with a rank limit drops many rows, but none within the limit.
func TestRankLimitedSortMatchesFullSort(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 200_000
	rng := rand.New(rand.NewPCG(7, 8))
	fields := types(bigint, bigint, bigint)
	partition, order := by(false, col(0, bigint)), by(true, col(1, bigint))
	for name, key := range map[string]func(i int) int64{
		"ascending":  func(i int) int64 { return int64(i / 3) },
		"descending": func(i int) int64 { return int64(-i / 3) },
		"any":        func(int) int64 { return rng.Int64N(rows) },
		"few":        func(int) int64 { return rng.Int64N(9) },
	} {
		in := benchBatches(fields, rows, func(i int, out []*column.Builder) {
			out[0].AppendInt64(rng.Int64N(5))
			if out[2].AppendInt64(int64(i)); i%1000 == 7 {
				out[1].AppendNull()
			} else {
				out[1].AppendInt64(key(i))
			}
		})
		input := func() Operator { return NewValues(fields, slices.Clone(in)...) }
		for _, tp := range []tipb.ExprType{tipb.ExprType_Rank, tipb.ExprType_DenseRank} {
			for _, limit := range []uint64{1, 20, partitionThresholdLimitMax + 1} {
				answer := func(child *tipb.Executor, leaf Operator) []string {
					ranks := windowOf(child, []*tipb.ByItem{partition}, []*tipb.ByItem{order}, nil, fn(tp, bigint))
					root := selectionOf(ranks, call(tipb.ScalarFuncSig_LEInt, col(3, bigint), intConst(int64(limit))))
					op, err := Build(root, func(*tipb.Executor) (Operator, error) { return leaf, nil }, testEnv())
					require.NoError(t, err)
					got, err := drain(t, op)
					require.NoError(t, err)
					require.NoError(t, op.Close())
					return got
				}
				sorted, err := NewRanked([]*tipb.ByItem{partition, order}, 1, limit, tp == tipb.ExprType_DenseRank, input(), testEnv())
				require.NoError(t, err)
				require.Equal(t, answer(sortOf(leaf(0), partition, order), input()), answer(leaf(0), sorted),
					"%s %v %d", name, tp, limit)
				if limit == 20 && name == "any" {
					require.Less(t, undecorated(sorted).(sortOp).collected(), rows/100)
				}
			}
		}
	}
}

// With many partitions the threshold pauses while they are small, and drops rows once they are large. The result is the same.
func TestThresholdPausesForSmallPartitions(t *testing.T) {
	const partitions = 2 * partitionsCached
	rng, fields := rand.New(rand.NewPCG(7, 8)), types(bigint, bigint)
	for _, size := range []int{2, 20} {
		least := slices.Repeat([]int64{math.MaxInt64}, partitions)
		in := benchBatches(fields, size*partitions, func(i int, out []*column.Builder) {
			v := rng.Int64()
			least[i%partitions] = min(least[i%partitions], v)
			out[0].AppendInt64(int64(i % partitions))
			out[1].AppendInt64(v)
		})
		top := &tipb.TopN{Limit: 1, PartitionBy: []*tipb.ByItem{by(false, col(0, bigint))}}
		top.OrderBy = []*tipb.ByItem{by(false, col(1, bigint))}
		op, err := newPartitionTopN(top, NewValues(fields, in...), testEnv())
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, err)
		require.Len(t, got, partitions)
		for i, row := range got {
			require.True(t, strings.HasSuffix(row, fmt.Sprint(least[i])), row)
		}
		s := undecorated(undecorated(op).(*partitionLimit).Operator).(sortOp)
		require.Less(t, s.reader.ranks.seen, s.reader.ranks.offered)
		require.Equal(t, size == 20, 2*s.collected() < size*partitions, s.collected())
		require.NoError(t, op.Close())
	}
}
