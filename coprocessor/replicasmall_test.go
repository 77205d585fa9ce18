package coprocessor_test

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

func disabling(dag *tipb.DAGRequest, ids ...optimization.ID) *tipb.DAGRequest {
	dag.Flags |= optimization.Set{}.With(ids...).Flags
	return dag
}

// With lowered thresholds the first scan of a small table reads small blocks. A larger table gets regular blocks.
func TestLoweredThresholdsBuildSegments(t *testing.T) {
	for rows, skipped := range map[int64]int{100: 100 - 32, 5000: 5000 - column.BatchSize} {
		c := newColumnTable(t, rows, 10_000)
		dag := disabling(scan(false, where(tipb.ScalarFuncSig_LTInt, 50)), optimization.SizeThresholds)
		require.Equal(t, c.answer(c.rows, dag, c.ts), c.answer(c.cop, dag, c.ts))
		st := c.cop.Columns()
		require.Zero(t, st.RowsFromRows)
		require.EqualValues(t, skipped, st.RowsSkipped)

		c.answer(c.cop, disabling(dag, optimization.ZoneMaps), c.ts)
		require.EqualValues(t, skipped, c.cop.Columns().RowsSkipped)
		st = c.cop.Columns()
		c.answer(c.cop, disabling(dag, optimization.ColumnarReplica), c.ts)
		require.Equal(t, st.RowsFromColumns, c.cop.Columns().RowsFromColumns)
	}
}

// Small segments, built at any timestamp among changes, do not affect the results of requests with regular thresholds.
func TestSmallSegmentsAmongChanges(t *testing.T) {
	const rows = 150
	c := newColumnTable(t, rows, 10_000)
	c.ts += 10
	rapid.Check(t, func(rt *rapid.T) {
		c.change(rt, rows)
		ts := c.ts - uint64(rapid.IntRange(0, 6).Draw(rt, "age of the build"))
		dag := disabling(scan(false), optimization.SizeThresholds, optimization.ParallelScan)
		require.Equal(rt, c.answer(c.rows, dag, ts), c.answer(c.cop, dag, ts))
		c.compare(rt, rows)
	})
	require.Positive(t, c.cop.Columns().RowsFromDeltas)
}
