package executor

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// A parallel sort returns the order of a serial one, including that of equal rows.
func TestParallelSortMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	in := randomTable(11, parallelSortMin+1000, 300)
	root := &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{Child: leaf(0), ByItems: []*tipb.ByItem{
		{Expr: col(1, folded), Desc: true}, {Expr: col(0, bigint)}, {Expr: col(3, double)},
	}}}
	with := func(workers int) []string {
		env := testEnv()
		env.Workers = workers
		rows, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		return rows
	}
	one := with(1)
	require.True(t, slices.Equal(one, with(2)))
	require.True(t, slices.Equal(one, with(5)))
}
