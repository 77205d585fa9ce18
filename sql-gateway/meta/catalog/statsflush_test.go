package catalog

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// A table's statistics are stale immediately after a bulk load. After smaller writes they become stale only once the table is idle.
func TestStaleAfterLoad(t *testing.T) {
	f := newFixture(t)
	loaded := mustExec(t, f, "create table t (a int)")
	_, err := f.exec("create table other (a int)")
	require.NoError(t, err)
	other, err := f.Current().Table("test", "other")
	require.NoError(t, err)
	f.AddRows(map[int64]int64{loaded.ID: loadRows, other.ID: loadRows - 1})
	stale := f.Stale(time.Hour, 0.5)
	require.Len(t, stale, 1)
	require.Equal(t, "t", stale[0].Name)
}

// Concurrent flushes count each row once. The server flushes both periodically and before ANALYZE.
func TestConcurrentFlushesCountRowsOnce(t *testing.T) {
	f := newFixture(t)
	table := mustExec(t, f, "create table t (a int)")
	for want := range int64(100) {
		f.AddRows(map[int64]int64{table.ID: 1})
		var saving errgroup.Group
		for range 4 {
			saving.Go(func() error { return f.FlushStats(context.Background()) })
		}
		require.NoError(t, saving.Wait())
		before, err := f.BeginAnalyze(context.Background(), table)
		require.NoError(t, err)
		require.Equal(t, want+1, before.Rows)
	}
}
