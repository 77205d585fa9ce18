package coprocessor_test

import (
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// ANALYZE of a large table builds its columns first and reads them. The next query reads them too.
func TestAnalyzeBuildsColumns(t *testing.T) {
	const rows = 10_000
	c := newColumnTable(t, rows, 5000)
	got, _ := c.analyze(0, rows, &tipb.AnalyzeColumnsReq{SampleSize: 10})
	require.EqualValues(t, rows, got.Count)
	c.answer(c.cop, scan(false), c.ts)
	st := c.cop.Columns()
	require.Equal(t, 1, st.Segments)
	require.EqualValues(t, 2*rows, st.RowsFromColumns)
	require.Zero(t, st.RowsFromRows)
}

func TestAnalyzeOfFewRowsBuildsNone(t *testing.T) {
	const rows = 3000
	c := newColumnTable(t, rows, 5000)
	got, _ := c.analyze(0, rows, &tipb.AnalyzeColumnsReq{SampleSize: 10})
	require.EqualValues(t, rows, got.Count)
	c.wait()
	require.Zero(t, c.cop.Columns().Segments)
}

// A full scan of a large table builds its columns first, and the next scan reuses them. Both return the result of a row scan.
func TestScanBuildsColumns(t *testing.T) {
	const rows = 33_000
	c := newColumnTable(t, rows, 5000)
	for _, dag := range []*tipb.DAGRequest{scan(false), scan(false)} {
		require.Equal(t, c.answer(c.rows, dag, c.ts), c.answer(c.cop, dag, c.ts))
		st := c.cop.Columns()
		require.EqualValues(t, 1, st.Built)
		require.Zero(t, st.RowsFromRows)
	}
	limited := scan(false, where(tipb.ScalarFuncSig_GEInt, 100),
		&tipb.Executor{Tp: tipb.ExecType_TypeLimit, Limit: &tipb.Limit{Limit: 3}})
	few := newColumnTable(t, rows, 5000)
	few.answer(few.cop, limited, few.ts)
	require.Zero(t, few.cop.Columns().Built, "a scan with a LIMIT must not build columns first")
}
