package coprocessor_test

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// MIN and MAX come from the zone maps of unchanged blocks, and equal the result of a row scan.
func TestMinMaxFromZoneMaps(t *testing.T) {
	const rows = 20_000
	c := newColumnTable(t, rows, 5000)
	minMax := func() *tipb.DAGRequest {
		dag := scan(false, &tipb.Executor{Tp: tipb.ExecType_TypeAggregation, Aggregation: &tipb.Aggregation{AggFunc: []*tipb.Expr{
			{Tp: tipb.ExprType_Min, FieldType: intType, Children: []*tipb.Expr{columnRef(1)}},
			{Tp: tipb.ExprType_Max, FieldType: intType, Children: []*tipb.Expr{columnRef(1)}},
		}}})
		dag.Executors[0].TblScan.Columns = dag.Executors[0].TblScan.Columns[:2]
		dag.OutputOffsets = []uint32{0, 1}
		return dag
	}
	c.warm(minMax())
	before := c.cop.Columns()
	require.Equal(t, "0 199990 \n", c.answer(c.cop, minMax(), c.ts))
	require.EqualValues(t, rows, c.cop.Columns().RowsSkipped-before.RowsSkipped)

	c.insert(30_000, 30_001)
	require.Equal(t, c.answer(c.rows, minMax(), c.ts), c.answer(c.cop, minMax(), c.ts))
}
