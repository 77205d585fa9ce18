package coprocessor_test

import (
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// A TopN reads only the blocks that may contain its rows, and the changed rows between blocks. It returns the result of a row scan.
func TestTopNSkipsBlocks(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 40 * column.BatchSize
	c := newColumnTable(t, rows, 5000)
	c.warm(scan(false))
	c.insert(7*column.BatchSize, 7*column.BatchSize+1)
	var disabled optimization.Set
	first := func(desc, keepOrder bool, conditions ...*tipb.Expr) (skipped uint64) {
		dag := scan(false)
		dag.Flags |= disabled.Flags
		dag.Executors[0].TblScan.KeepOrder = &keepOrder
		if len(conditions) > 0 {
			selection := &tipb.Selection{Conditions: conditions}
			dag.Executors = append(dag.Executors, &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: selection})
		}
		top := &tipb.TopN{Limit: 10, OrderBy: []*tipb.ByItem{{Expr: columnRef(1), Desc: desc}}}
		dag.Executors = append(dag.Executors, &tipb.Executor{Tp: tipb.ExecType_TypeTopN, TopN: top})
		want, before := c.answer(c.rows, dag, c.ts), c.cop.Columns().RowsSkipped
		got := c.answer(c.cop, dag, c.ts)
		if keepOrder {
			require.Equal(t, want, got)
		}
		for line := range strings.Lines(want) {
			require.Contains(t, got, line)
		}
		return c.cop.Columns().RowsSkipped - before
	}
	const most = 30 * column.BatchSize // each worker reads a block before it has a threshold
	require.Greater(t, first(false, true), uint64(most))
	require.Greater(t, first(false, false), uint64(most))
	require.Greater(t, first(true, false), uint64(most))
	first(true, true) // a worker that is ahead may lower the threshold of the others
	disabled = disabled.With(optimization.ParallelScan)
	require.Zero(t, first(true, true), "in key order, the top rows of a descending sort come last")
	disabled = optimization.Set{}
	plain := function(tipb.ScalarFuncSig_LTInt, intType, columnRef(1), intConst(10*rows))
	require.Greater(t, first(true, false, plain), uint64(most))
	mayFail := function(tipb.ScalarFuncSig_LTInt, intType,
		function(tipb.ScalarFuncSig_PlusInt, intType, columnRef(1), intConst(1)), intConst(10*rows))
	require.Zero(t, first(true, false, mayFail))
	either := func(a, b *tipb.Expr) *tipb.Expr {
		return function(tipb.ScalarFuncSig_LogicalOr, intType, a, function(tipb.ScalarFuncSig_UnaryNotInt, intType, b))
	}
	require.Greater(t, first(true, false, either(plain, plain)), uint64(most))
	require.Zero(t, first(true, false, either(plain, mayFail)))
}
