package catalog

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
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

// A gateway that writes to a table gets the values of another one's ANALYZE, although its own flush reads the record first.
func TestAnalyzeReachesWritingGateway(t *testing.T) {
	gateways, ctx := newGateways(t, 2), t.Context()
	first, second := gateways[0], gateways[1]
	id := first.table(t).ID
	for round := range int64(2) {
		first.statsCache.now = func() time.Time { return time.Unix(1+round, 0) }
		require.NoError(t, first.SetStats(ctx, TableStats{TableID: id}, &statistics.Table{Rows: round}))
		second.AddRows(map[int64]int64{id: 1})
		require.NoError(t, errors.Join(second.FlushStats(ctx), second.followStats(ctx)))
		st, _ := second.Stats(id)
		require.Equal(t, round, st.Values.Rows)
	}
}

// The periodic work of a gateway reads and decodes as much among many tables with statistics as among few. It forgets the
// statistics of a table that another gateway has dropped.
func TestPeriodicWorkIsIndependentOfSchemaSize(t *testing.T) {
	cost := func(tables int) int64 {
		ctx, f := t.Context(), newGateways(t, 1)[0]
		f.addTables(t, tables)
		for _, id := range f.Current().TableIDs() {
			f.AddRows(map[int64]int64{id: 1})
		}
		require.NoError(t, f.FlushStats(ctx))
		other := &fixture{id: "analyzer", store: f.store}
		other.reopen(t)
		require.Empty(t, other.Stale(0, 0.5))
		require.Empty(t, other.statsCache.written, "tables that the next call examines")

		f.AddRows(map[int64]int64{f.table(t).ID: 1})
		require.NoError(t, f.FlushStats(ctx))
		dropped := f.Current().Entry("test", "many1")
		require.NoError(t, f.changeLocal(ctx, nil, func(e *edit) error { return e.dropTable(dropped.Table()) }))
		before := f.store.read.Load()
		other.buildDeferredIndexes(ctx, nil)
		require.NoError(t, errors.Join(
			other.renewLease(ctx), other.followStats(ctx), other.Purge(ctx, 1),
			other.UnlockTables(ctx, func(schema.TableLock) bool { return true }),
		))
		require.Zero(t, other.Current().DecodedTables())
		require.EqualValues(t, 2, other.RowCount(f.table(t)))
		require.Negative(t, other.RowCount(dropped.Table()))
		return f.store.read.Load() - before
	}
	require.Equal(t, cost(10), cost(300))
}

// Whatever copies the cluster's records to the cache waits for its turn, so an older record cannot replace a newer one.
func TestStatsTransfersAreSerialized(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, ctx := newGateways(t, 2)[0], t.Context()
		table := f.table(t)
		analyze := func(ctx context.Context) error {
			return f.SetStats(ctx, TableStats{TableID: table.ID, Rows: 7}, &statistics.Table{Rows: 7})
		}
		f.AddRows(map[int64]int64{table.ID: 7})
		require.NoError(t, f.FlushStats(ctx))
		for _, transfer := range []func(context.Context) error{f.loadStats, f.followStats, analyze} {
			require.True(t, f.flushing.TryAcquire(1))
			done := make(chan error, 1)
			go func() { done <- transfer(ctx) }()
			synctest.Wait()
			require.Empty(t, done)
			require.EqualValues(t, 7, f.RowCount(table))
			f.flushing.Release(1)
			require.NoError(t, <-done)
			require.EqualValues(t, 7, f.RowCount(table))
		}
	})
}

// Only recently used histograms stay in memory. Distinct counts remain, and the rest is read again on demand.
func TestHistogramsAreEvicted(t *testing.T) {
	f, ctx := newGateways(t, 1)[0], t.Context()
	found := &statistics.Table{Rows: 9, Columns: map[int64]*statistics.Column{
		1: {Distinct: 3, Histogram: statistics.Histogram{Buckets: []statistics.Bucket{{Upper: []byte("abc"), Rows: 9}}}},
	}}
	f.histograms.limit = found.Size() * 5 / 2
	cached := func(id int64) bool {
		st, _ := f.Stats(id)
		require.Equal(t, 3.0, st.Values.Column(1).Distinct)
		require.Equal(t, st.Evicted, st.Values.Column(1).Buckets == nil)
		return !st.Evicted
	}
	for id := range int64(10) {
		require.NoError(t, f.SetStats(ctx, TableStats{TableID: 100 + id}, found))
		require.True(t, cached(100))
	}
	require.False(t, cached(101))
	loaded, err := f.LoadHistograms(ctx, 101)
	require.NoError(t, err)
	require.Equal(t, found, loaded)
	require.True(t, cached(101))
	require.False(t, cached(109))

	require.NoError(t, f.loadStats(ctx))
	require.Len(t, f.histograms.byTable, 2)
	f.dropStats(108)
	f.dropStats(109)
	require.Zero(t, f.histograms.size)
}
