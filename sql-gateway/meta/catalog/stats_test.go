package catalog

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// Row counts from several gateways add up, and the result of ANALYZE reaches all of them. Only the gateway with the smallest id
// reports stale statistics.
func TestStatsAreSharedBetweenGateways(t *testing.T) {
	ctx := context.Background()
	gateways := newGateways(t, 2)
	first, second := gateways[0], gateways[1]
	tbl := first.table(t)
	follow := func() {
		for _, f := range append(gateways, first) {
			require.NoError(t, f.FlushStats(ctx))
			require.NoError(t, f.followStats(ctx))
		}
	}

	first.AddRows(map[int64]int64{tbl.ID: 300})
	second.AddRows(map[int64]int64{tbl.ID: -100})
	follow()
	require.Equal(t, 200.0, first.RowCount(tbl))
	require.Equal(t, 200.0, second.RowCount(tbl))
	require.Len(t, first.Stale(0, 0.5), 1)
	require.Empty(t, second.Stale(0, 0.5))

	before, err := first.BeginAnalyze(ctx, tbl)
	require.NoError(t, err)
	second.AddRows(map[int64]int64{tbl.ID: 7}) // during ANALYZE
	require.NoError(t, second.FlushStats(ctx))
	found := &statistics.Table{Rows: 210, Columns: map[int64]*statistics.Column{1: {Distinct: 210}}}
	require.NoError(t, first.SetStats(ctx, before, found))
	follow()
	for _, f := range gateways {
		st, _ := f.Stats(tbl.ID)
		require.EqualValues(t, 217, st.Rows)
		require.EqualValues(t, 7, st.Changed)
		require.Equal(t, found, st.Values)
	}
}
