package coprocessor_test

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/executor"
)

// grouped returns a plan that computes COUNT(arg) and SUM(arg), grouped by the text column if byText is set.
func grouped(byText bool, arg *tipb.Expr, above ...*tipb.Executor) *tipb.DAGRequest {
	a := &tipb.Aggregation{AggFunc: []*tipb.Expr{
		{Tp: tipb.ExprType_Count, FieldType: intType, Children: []*tipb.Expr{arg}},
		{Tp: tipb.ExprType_Sum, FieldType: &tipb.FieldType{Tp: column.TypeDecimal, Flen: 40}, Children: []*tipb.Expr{arg}},
	}}
	if byText {
		text := columnRef(2)
		text.FieldType = textType
		a.GroupBy = []*tipb.Expr{text}
	}
	dag := scan(false, append(above, &tipb.Executor{Tp: tipb.ExecType_TypeAggregation, Aggregation: a})...)
	dag.OutputOffsets = []uint32{0, 1, 2}[:2+len(a.GroupBy)]
	return dag
}

// totals runs dag and merges the partial counts and sums of each group.
func (c *columnTable) totals(cop *coprocessor.Endpoint, dag *tipb.DAGRequest) map[string][2]int64 {
	c.Helper()
	out := map[string][2]int64{}
	for line := range strings.Lines(c.answer(cop, dag, c.ts)) {
		cells := strings.SplitN(line, " ", 3)
		count, err := strconv.ParseInt(cells[0], 10, 64)
		require.NoError(c, err)
		if count == 0 { // the result of a worker that read no rows
			continue
		}
		sum, err := strconv.ParseInt(cells[1], 10, 64)
		require.NoError(c, err)
		total := out[cells[2]]
		out[cells[2]] = [2]int64{total[0] + count, total[1] + sum}
	}
	return out
}

// Several workers aggregate the blocks of one region and the changed rows between them. Their merged results equal a row scan's.
func TestParallelScanAggregates(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 40*column.BatchSize + 100
	c := newColumnTable(t, rows, 5000)
	c.warm(scan(false))
	c.insert(7*column.BatchSize, 7*column.BatchSize+1)
	for name, dag := range map[string]*tipb.DAGRequest{
		"groups":   grouped(true, columnRef(1)),
		"filtered": grouped(true, columnRef(1), where(tipb.ScalarFuncSig_GTInt, 10*rows/2)),
		"one":      grouped(false, columnRef(1)),
	} {
		want := c.totals(c.rows, dag)
		for range 5 {
			require.True(t, maps.Equal(want, c.totals(c.cop, dag)), name)
		}
	}
}

// A parallel scan returns all rows, or each worker's top N, if order does not matter. A scan that keeps order returns them in
// order.
func TestParallelScanReturnsRows(t *testing.T) {
	const rows = 40*column.BatchSize + 100
	c := newColumnTable(t, rows, 5000)
	c.warm(scan(false))
	c.insert(7*column.BatchSize, 7*column.BatchSize+1)
	dag := scan(false, where(tipb.ScalarFuncSig_GTInt, 10*rows/2))
	want := c.answer(c.rows, dag, c.ts)
	require.Equal(t, want, c.answer(c.cop, dag, c.ts))
	inOrder, keeps := slices.Sorted(strings.Lines(want)), false
	dag.Executors[0].TblScan.KeepOrder = &keeps
	for range 5 {
		require.True(t, slices.Equal(inOrder, slices.Sorted(strings.Lines(c.answer(c.cop, dag, c.ts)))))
	}
	top := &tipb.TopN{Limit: 10, OrderBy: []*tipb.ByItem{{Expr: columnRef(1), Desc: true}}}
	dag.Executors = append(dag.Executors, &tipb.Executor{Tp: tipb.ExecType_TypeTopN, TopN: top})
	for _, top.PartitionBy = range [][]*tipb.ByItem{nil, {{Expr: columnRef(0)}}} {
		got := slices.Sorted(strings.Lines(c.answer(c.cop, dag, c.ts)))
		for line := range strings.Lines(c.answer(c.rows, dag, c.ts)) {
			_, found := slices.BinarySearch(got, line)
			require.True(t, found, line)
		}
	}
}

// An error in a worker fails the request.
func TestParallelScanReportsWorkerError(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 40 * column.BatchSize
	c := newColumnTable(t, rows, 5000)
	c.warm(scan(false))
	dag := grouped(false, function(tipb.ScalarFuncSig_MultiplyInt, intType, columnRef(1), intConst(1<<50)))
	resp, err := c.cop.Stream(context.Background(), c.request(dag), nil, func(executor.Batch) error { return nil })
	require.NoError(t, err)
	var sel tipb.SelectResponse
	require.NoError(t, sel.Unmarshal(resp.Data))
	require.EqualValues(t, 1690, sel.GetError().GetCode())
}
