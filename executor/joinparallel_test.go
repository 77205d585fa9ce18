package executor

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// A parallel probe returns the rows of a serial one in the same order, for every join type.
func TestParallelProbeMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	probe, build := randomTable(7, parallelMinRows+5000, 5000), randomTable(8, 3000, 5000)
	greater := exprs(call(tipb.ScalarFuncSig_GTInt, col(4, bigint), col(9, bigint)))
	for _, c := range []struct {
		tp        tipb.JoinType
		other     []*tipb.Expr
		buildLeft bool
	}{
		{tp: tipb.JoinType_TypeInnerJoin},
		{tp: tipb.JoinType_TypeLeftOuterJoin, other: greater},
		{tp: tipb.JoinType_TypeAntiSemiJoin, other: greater},
		{tp: tipb.JoinType_TypeLeftOuterSemiJoin},
		{tp: FullOuterJoin},
		{tp: FullOuterJoin, other: greater, buildLeft: true},
		{tp: tipb.JoinType_TypeRightOuterJoin, other: greater},
		{tp: tipb.JoinType_TypeLeftOuterJoin, buildLeft: true},
		{tp: tipb.JoinType_TypeSemiJoin, other: greater, buildLeft: true},
		{tp: tipb.JoinType_TypeAntiSemiJoin, buildLeft: true},
		{tp: tipb.JoinType_TypeLeftOuterSemiJoin, other: greater, buildLeft: true},
	} {
		root := joinOf(c.tp, exprs(col(0, bigint)), exprs(col(0, bigint)))
		root.Join.OtherConditions = c.other
		sides := [][]Batch{probe, build}
		if c.buildLeft {
			root.Join.InnerIdx = 0
			slices.Reverse(sides)
		}
		with := func(workers int) []string {
			env := testEnv()
			env.Parallel = testWorkers(workers)
			rows, err := rowsUnder(t, env, root, sides...)
			require.NoError(t, err)
			return rows
		}
		one := with(1)
		require.NotEmpty(t, one)
		require.True(t, slices.Equal(one, with(3)), c)
	}
}

// A parallel probe shuts down cleanly when a LIMIT ends the query early.
func TestParallelProbeStopsEarly(t *testing.T) {
	probe, build := randomTable(7, parallelMinRows+5000, 5000), randomTable(8, 3000, 5000)
	env := testEnv()
	env.Parallel = testWorkers(3)
	join := joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(col(0, bigint)), exprs(col(0, bigint)))
	rows, err := rowsUnder(t, env, limitOf(join, parallelMinRows+1000), probe, build)
	require.NoError(t, err)
	require.Len(t, rows, parallelMinRows+1000)
}
