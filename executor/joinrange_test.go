package executor

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// drawComparison draws a comparison between the same column of two tables of spillFields, with the arguments in either order.
// firsts lists the comparisons to choose from, by their integer signatures.
func drawComparison(t *rapid.T, firsts ...tipb.ScalarFuncSig) *tipb.Expr {
	at := rapid.IntRange(0, 4).Draw(t, "column")
	sig := rapid.SampledFrom(firsts).Draw(t, "comparison") + []tipb.ScalarFuncSig{0, 3, 2, 1, 0}[at]
	args := exprs(col(at, spillFields[at]), col(5+at, spillFields[at]))
	switch {
	case at == 0:
		args[1] = call(tipb.ScalarFuncSig_PlusInt, args[1], intConst(rapid.Int64Range(-3, 3).Draw(t, "distance")))
	case at == 2 && rapid.Bool().Draw(t, "scales"):
		args[0] = &tipb.Expr{
			Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_CastDecimalAsDecimal,
			Children: exprs(args[0]), FieldType: decimalType(18, 4),
		}
	}
	if rapid.Bool().Draw(t, "exchanged") {
		slices.Reverse(args)
	}
	c := call(sig, args...)
	if at == 1 {
		c.FieldType = &tipb.FieldType{Tp: bigint.Tp, Flen: 1, Collate: folded.Collate}
	}
	return c
}

// A range join returns the same rows as a join that tests all pairs. Wrapping the conditions in IS TRUE forces the latter.
func TestRangeJoinMatchesNestedLoop(t *testing.T) {
	orders := []tipb.ScalarFuncSig{
		tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_LEInt, tipb.ScalarFuncSig_GTInt, tipb.ScalarFuncSig_GEInt,
		tipb.ScalarFuncSig_NEInt,
	}
	rapid.Check(t, func(rt *rapid.T) {
		keys := rapid.SampledFrom([]int{3, 40}).Draw(rt, "values")
		left, right := randomTable(rapid.Uint64().Draw(rt, "left"), 120, keys), randomTable(rapid.Uint64().Draw(rt, "right"), 90, keys)
		tp := rapid.SampledFrom([]tipb.JoinType{
			tipb.JoinType_TypeInnerJoin, tipb.JoinType_TypeLeftOuterJoin, FullOuterJoin, tipb.JoinType_TypeSemiJoin,
			tipb.JoinType_TypeAntiSemiJoin, tipb.JoinType_TypeLeftOuterSemiJoin}).Draw(rt, "type")
		root := joinOf(tp, nil, nil)
		if keys == 3 {
			root = joinOf(tp, exprs(col(1, folded)), exprs(col(1, folded)))
		}
		conds := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) *tipb.Expr { return drawComparison(t, orders...) }),
			1, 3).Draw(rt, "ranges")
		if rapid.Bool().Draw(rt, "alternatives") {
			one := call(tipb.ScalarFuncSig_LogicalAnd, conds[0], drawComparison(rt, tipb.ScalarFuncSig_EQInt))
			conds[0] = call(tipb.ScalarFuncSig_LogicalOr, one, drawComparison(rt, tipb.ScalarFuncSig_EQInt))
		}
		if rapid.IntRange(0, 4).Draw(rt, "in") == 0 {
			conds[0] = call(tipb.ScalarFuncSig_InInt, col(0, bigint), col(5, bigint), col(9, bigint))
		}
		run := func(build int64, conds []*tipb.Expr) []string {
			root.Join.InnerIdx, root.Join.OtherConditions = build, conds
			rows, err := rowsUnder(rt, testEnv(), root, left, right)
			require.NoError(rt, err)
			slices.Sort(rows)
			return rows
		}
		var hidden []*tipb.Expr
		for _, c := range conds {
			hidden = append(hidden, call(tipb.ScalarFuncSig_IntIsTrue, c))
		}
		want := run(0, hidden) // building on the left also disables the semi join's single-candidate probe
		require.True(rt, slices.Equal(want, run(0, conds)))
		require.True(rt, slices.Equal(want, run(1, conds)))
	})
}

// A join by one inequality of two columns does not evaluate it, and still returns the same rows as a join that tests all pairs.
func TestExactRangeJoin(t *testing.T) {
	for _, sig := range []tipb.ScalarFuncSig{
		tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_LEInt, tipb.ScalarFuncSig_GTInt, tipb.ScalarFuncSig_GEInt,
	} {
		for at, exact := range map[int]bool{4: true, 0: false} { // column 0 has NULLs
			left, right := randomTable(1, 120, 9), randomTable(2, 90, 9)
			cond := call(sig, col(at, bigint), col(5+at, bigint))
			root := joinOf(tipb.JoinType_TypeLeftOuterJoin, nil, nil)
			run := func(build int64, cond *tipb.Expr) []string {
				root.Join.InnerIdx, root.Join.OtherConditions = build, exprs(cond)
				rows, err := rowsUnder(t, testEnv(), root, left, right)
				require.NoError(t, err)
				slices.Sort(rows)
				return rows
			}
			want := run(0, call(tipb.ScalarFuncSig_IntIsTrue, cond))
			require.True(t, slices.Equal(want, run(0, cond)), "%v of column %d", sig, at)
			require.True(t, slices.Equal(want, run(1, cond)), "%v of column %d", sig, at)

			inputs := []Operator{NewValues(spillFields, left...), NewValues(spillFields, right...)}
			j, err := newHashJoin(root.Join, inputs, testEnv())
			require.NoError(t, err)
			require.NoError(t, j.prepare(t.Context()))
			require.NoError(t, j.nextProbe(t.Context()))
			require.Equal(t, exact, j.probe.candidatesMatch(j.build))
			require.NoError(t, j.Close())
		}
	}
}

// A probe row has few candidates besides its matches.
func TestRangeJoinLeavesFewCandidates(t *testing.T) {
	rows := randomTable(1, 1000, 1000)
	mine, other := col(4, bigint), col(9, bigint)
	for name, cond := range map[string]*tipb.Expr{
		"within an interval": call(tipb.ScalarFuncSig_LogicalAnd,
			call(tipb.ScalarFuncSig_GEInt, mine, other),
			call(tipb.ScalarFuncSig_LTInt, mine, call(tipb.ScalarFuncSig_PlusInt, other, intConst(3)))),
		"disjunction": call(tipb.ScalarFuncSig_LogicalOr,
			call(tipb.ScalarFuncSig_EQInt, mine, other), call(tipb.ScalarFuncSig_EQInt, col(0, bigint), other)),
	} {
		d := joinOf(tipb.JoinType_TypeInnerJoin, nil, nil).Join
		d.OtherConditions = exprs(cond)
		j, err := newHashJoin(d, []Operator{NewValues(spillFields, rows[3]), NewValues(spillFields, rows...)}, testEnv())
		require.NoError(t, err)
		require.NoError(t, j.prepare(context.Background()))
		require.NoError(t, j.nextProbe(context.Background()))
		for i := range rows[3].Rows {
			require.LessOrEqual(t, len(j.probe.candidates(i, j.build)), 4, name)
		}
		require.NoError(t, j.Close())
	}
}

// A semi join that builds from its left side pairs each of those rows a few times, however many rows could match it.
func TestSemiJoinSkipsMatchedBuildRows(t *testing.T) {
	const rows = 20_000
	for _, sig := range []tipb.ScalarFuncSig{tipb.ScalarFuncSig_LTInt, tipb.ScalarFuncSig_GEInt, tipb.ScalarFuncSig_NEInt} {
		for _, at := range []int{0, 4} { // with NULLs; ascending
			if sig == tipb.ScalarFuncSig_NEInt && at == 0 {
				continue // nothing excludes the NULLs
			}
			d := joinOf(tipb.JoinType_TypeSemiJoin, nil, nil).Join
			d.InnerIdx, d.OtherConditions = 0, exprs(call(sig, col(at, bigint), col(5+at, bigint)))
			side := func(seed uint64) Operator { return NewValues(spillFields, randomTable(seed, rows, rows)...) }
			j, err := newHashJoin(d, []Operator{side(1), side(2)}, testEnv())
			require.NoError(t, err)
			got, err := drain(t, j)
			require.NoError(t, errors.Join(err, j.Close()))
			require.Greater(t, len(got), rows*9/10)
			require.Less(t, j.probed, 100*rows, "%s of column %d", sig, at)
		}
	}
}
