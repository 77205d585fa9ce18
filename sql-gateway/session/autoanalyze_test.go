package session_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func TestAutoAnalyze(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	for _, sql := range []string{
		"CREATE TABLE t (a INT PRIMARY KEY, b INT)",
		"INSERT INTO t VALUES (1, 1), (2, 1), (3, 1), (4, 2), (5, NULL)",
		"INSERT INTO t SELECT a + 5, b FROM t",
	} {
		_, err := db.ExecContext(ctx, sql)
		require.NoError(t, err)
	}
	var name string
	require.NoError(t, db.QueryRowContext(ctx, "SELECT DATABASE()").Scan(&name))
	table, err := serverOf(t).catalog.Current().Table(name, "t")
	require.NoError(t, err)
	require.Equal(t, 10.0, serverOf(t).catalog.RowCount(table), "counted as they were written")
	require.NoError(t, jobs.AnalyzeQuietly(ctx, serverOf(t).gw, table))
	require.Equal(t, 10.0, serverOf(t).catalog.RowCount(table))
	st, _ := serverOf(t).catalog.Stats(table.ID)
	b := st.Values.Column(table.Columns[1].ID)
	require.Equal(t, 2.0, b.Distinct)
	require.Equal(t, 2.0, b.Nulls)
	require.Zero(t, st.Changed)
}

// The variables tidb_auto_analyze_... say when the server analyzes tables, and which.
func TestAutoAnalyzeVariables(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	exec := func(text string) {
		_, err := db.ExecContext(ctx, text)
		require.NoError(t, err, text)
	}
	names := []string{"tidb_enable_auto_analyze", "tidb_auto_analyze_ratio", "tidb_auto_analyze_start_time", "tidb_auto_analyze_end_time"}
	exec("SET GLOBAL tidb_enable_auto_analyze = OFF") // the server's own look at tables is not to come first
	defer func() {
		for _, name := range names {
			exec("SET GLOBAL " + name + " = DEFAULT")
		}
	}()
	exec("CREATE TABLE t (a INT PRIMARY KEY)")
	exec("INSERT INTO t WITH RECURSIVE n AS (SELECT 1 a UNION ALL SELECT a + 1 FROM n WHERE a < 1000) SELECT a FROM n")
	exec("ANALYZE TABLE t")
	exec("DELETE FROM t WHERE a <= 200")
	var name string
	require.NoError(t, db.QueryRowContext(ctx, "SELECT DATABASE()").Scan(&name))
	table, err := serverOf(t).catalog.Current().Table(name, "t")
	require.NoError(t, err)
	changed := func(at time.Time) int64 {
		jobs.AnalyzeStale(ctx, serverOf(t).gw, at)
		st, _ := serverOf(t).catalog.Stats(table.ID)
		return st.Changed
	}
	in := func(hours int) time.Time { return time.Now().UTC().Add(time.Duration(hours) * time.Hour) }
	window := func(from, to int) { // in hours from now: the server itself never finds that it may
		const form = "'15:04 +0000'"
		exec("SET GLOBAL tidb_auto_analyze_start_time = " + in(from).Format(form) + ", GLOBAL tidb_auto_analyze_end_time = " + in(to).Format(form))
	}
	exec("SET GLOBAL tidb_auto_analyze_ratio = 0.1")
	window(5, 14)
	// The table is due once nothing has been written for a while. A look for another share makes the next one consider it again.
	isDue := func() bool {
		due := serverOf(t).catalog.Stale(jobs.AnalyzeQuiet, 0.1)
		serverOf(t).catalog.Stale(jobs.AnalyzeQuiet, 1)
		return slices.ContainsFunc(due, func(d *schema.Table) bool { return d.ID == table.ID })
	}
	require.Eventually(t, isDue, time.Minute, 100*time.Millisecond)
	require.EqualValues(t, 200, changed(in(12)), "switched off")
	exec("SET GLOBAL tidb_enable_auto_analyze = ON")
	require.EqualValues(t, 200, changed(in(16)), "not at this time of day")
	require.Eventually(t, func() bool { return changed(in(12)) == 0 }, time.Minute, 100*time.Millisecond, "a fifth of the rows has changed")
}

func TestRandomFunctions(t *testing.T) {
	parallel(t)
	var a, b string
	var r float64
	require.NoError(t, open(t, "").QueryRowContext(context.Background(), "SELECT UUID(), UUID(), RAND()").Scan(&a, &b, &r))
	require.NotEqual(t, a, b)
	require.True(t, r >= 0 && r < 1)
}
