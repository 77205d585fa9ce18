package executor

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
)

// A cascading rollup returns the same groups as expanding every row to every level.
func TestRollupMatchesExpand(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	total := decimalType(41, 0)
	state := types(bigint, total, bigint, bigint, folded) // a count, a sum, and three keys
	in := randomTable(5, 30_000, 60)
	partial := tipb.AggFunctionMode_Partial2Mode
	merge := func(tp tipb.ExprType, ft *tipb.FieldType, at int) *tipb.Expr {
		f := fn(tp, ft, col(at, ft))
		f.AggFuncMode = &partial
		return f
	}
	// The input rows are partial aggregates, like those that stores return.
	first := &tipb.Executor{Tp: tipb.ExecType_TypeProjection, Projection: &tipb.Projection{Child: leaf(0), Exprs: exprs(
		col(4, bigint), call(tipb.ScalarFuncSig_CastIntAsDecimal, col(4, bigint)),
		col(0, bigint), call(tipb.ScalarFuncSig_IntDivideInt, col(4, bigint), intConst(300)), col(1, folded))}}
	first.Projection.Exprs[1].FieldType = total
	first.Projection.Child = sortOf(leaf(0), by(false, col(4, bigint))) // which offers its rows as morsels
	levels := &tipb.Expand2{}
	var steps []*tipb.Aggregation
	for kept := 3; kept >= 0; kept-- {
		keys := exprs(col(2, bigint), col(3, bigint), col(4, folded))
		for i := kept; i < len(keys); i++ {
			keys[i] = nullOf(keys[i].FieldType)
		}
		if kept < 3 {
			steps = append(steps, &tipb.Aggregation{
				GroupBy: keys, AggFunc: exprs(merge(tipb.ExprType_Count, bigint, 0), merge(tipb.ExprType_Sum, total, 1)),
			})
		}
		level := slices.Concat(exprs(col(0, bigint), col(1, total)), keys, exprs(intConst(int64(kept))))
		levels.ProjExprs = append(levels.ProjExprs, &tipb.ExprSlice{Exprs: level})
	}
	groups := aggOf(leaf(0), exprs(col(2, bigint), col(3, bigint), col(4, folded), col(5, bigint)),
		merge(tipb.ExprType_Count, bigint, 0), merge(tipb.ExprType_Sum, total, 1))
	fs := &spill.MemFS{}
	rows := func(env *Env, rollup func(in Operator) (Operator, error)) []string {
		op, err := Build(groups, func(*tipb.Executor) (Operator, error) {
			rows, err := Build(first, func(*tipb.Executor) (Operator, error) {
				return NewValues(spillFields, slices.Clone(in)...), nil
			}, env)
			require.NoError(t, err)
			require.True(t, slices.EqualFunc(state, rows.Fields(), sameForm))
			return rollup(rows)
		}, env)
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, err)
		require.NoError(t, op.Close())
		slices.Sort(got)
		return got
	}
	want := rows(testEnv(), func(in Operator) (Operator, error) {
		return newExpand(&tipb.Executor{Expand2: levels}, []Operator{in}, testEnv())
	})
	require.Greater(t, len(want), 2000)
	several := testEnv()
	several.Parallel = testWorkers(3)
	for _, env := range []*Env{testEnv(), several, spilling(fs, 1_000_000)} {
		got := rows(env, func(in Operator) (Operator, error) { return NewRollup(levels, steps, in, env) })
		require.Equal(t, want, got)
	}
	several = lowerThresholds(several)
	got := rows(several, func(in Operator) (Operator, error) { return NewRollup(levels, steps, in, several) })
	require.True(t, slices.Equal(sortedText(want, true), sortedText(got, true)), "above a parallel pipeline")
	require.NotZero(t, fs.Written(), "nothing was spilled")
	require.Zero(t, fs.Len(), "spill files were not removed")
}
