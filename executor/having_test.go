package executor

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// keyScan presents an operator as a Scan, whose batches cover contiguous key ranges.
type keyScan struct{ Operator }

func (s keyScan) NextRows(ctx context.Context) (Batch, error) { return s.Next(ctx) }
func (s keyScan) Load(int, []int32) error                     { return nil }
func (s keyScan) LoadEncoded(int, []int32) error              { return nil }

// Several stores hold key ranges of one table. A pushed-down HAVING returns every qualifying group with its full count, and few
// other groups.
func TestHavingPushdownKeepsQualifyingGroups(t *testing.T) {
	fields := types(bigint)
	const least = 4
	rapid.Check(t, func(rt *rapid.T) {
		var keys []int
		want := map[int]int{}
		for k := range rapid.IntRange(1, 300).Draw(rt, "groups") {
			want[k] = rapid.IntRange(1, 6).Draw(rt, "rows")
			keys = append(keys, slices.Repeat([]int{k}, want[k])...)
		}
		if rapid.Bool().Draw(rt, "descending") {
			slices.Reverse(keys)
		}
		stores := make([][]Batch, 3)
		for from := 0; from < len(keys); {
			to := min(len(keys), from+rapid.IntRange(1, 200).Draw(rt, "batch"))
			b := batchesOf(column.BatchSize, fields, to-from, func(i int, out []*column.Builder) {
				out[0].AppendInt64(int64(keys[from+i]))
			})
			at := rapid.IntRange(0, len(stores)-1).Draw(rt, "store")
			stores[at], from = append(stores[at], b...), to
		}
		having := OfWholeGroups(exprs(call(tipb.ScalarFuncSig_GEInt, col(0, bigint), intConst(least))))
		above := &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: having}
		above.Selection.Child = aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
		got, passed := map[int]int{}, 0
		for _, batches := range stores {
			env := testEnv()
			env.Partial, env.Repeats = true, true
			op, err := Build(above, func(*tipb.Executor) (Operator, error) { return keyScan{NewValues(fields, batches...)}, nil }, env)
			require.NoError(t, err)
			rows, err := drain(t, op)
			require.NoError(t, err)
			require.NoError(t, op.Close())
			for _, row := range rows {
				var n, k int
				_, err := fmt.Sscanf(row, "%d,%d", &n, &k)
				require.NoError(t, err)
				got[k] += n
			}
			passed += len(rows)
		}
		held := 0
		for k, n := range want {
			if n >= least {
				held++
				require.Equal(t, n, got[k], "group %d", k)
			}
			require.LessOrEqual(t, got[k], n)
		}
		batches := len(stores[0]) + len(stores[1]) + len(stores[2])
		require.LessOrEqual(t, passed, held+2*batches)
	})
}

// The first group of a batch may have more rows elsewhere. Its partial count of 1 would overflow the condition.
func TestHavingPushdownDoesNotEvaluateIncompleteGroups(t *testing.T) {
	fields, keys := types(bigint), []int64{1, 2, 2, 3, 3, 3, 4, 4}
	in := batchesOf(column.BatchSize, fields, len(keys), func(i int, out []*column.Builder) { out[0].AppendInt64(keys[i]) })
	isOne := call(tipb.ScalarFuncSig_EQInt, col(0, bigint), intConst(1))
	overflows := call(tipb.ScalarFuncSig_MinusInt, intConst(math.MinInt64), isOne)
	root := &tipb.Executor{Tp: tipb.ExecType_TypeSelection}
	shifted := call(tipb.ScalarFuncSig_PlusInt, overflows, col(0, bigint))
	root.Selection = OfWholeGroups(exprs(call(tipb.ScalarFuncSig_GEInt, shifted, intConst(math.MinInt64+3))))
	root.Selection.Child = aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
	env := testEnv()
	env.Partial, env.Repeats = true, true
	op, err := Build(root, func(*tipb.Executor) (Operator, error) { return keyScan{NewValues(fields, in...)}, nil }, env)
	require.NoError(t, err)
	rows, err := drain(t, op)
	require.NoError(t, err)
	require.NoError(t, op.Close())
	require.Equal(t, []string{"1,1", "3,3", "2,4"}, rows)
}
