package sql

import (
	"context"
	"database/sql"
	"math"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// duckDBCase is a statement with the rows that DuckDB returns; see testdata/analytical/reference.py.
type duckDBCase struct {
	statement string
	rows      []string
}

// duckDBCases returns the statements that create the table t, and the queries.
func duckDBCases(t *testing.T) (setup []string, queries []duckDBCase) {
	text, err := os.ReadFile("../../testdata/analytical/queries.txt")
	require.NoError(t, err)
	variants := regexp.MustCompile(`\{([^{|}]*)\|[^{|}]*\}`)
	for block := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
		statement, rows, _ := strings.Cut(block, "\n----")
		if statement = variants.ReplaceAllString(statement, "$1"); strings.HasPrefix(statement, "SELECT") {
			queries = append(queries, duckDBCase{statement, strings.Split(rows, "\n")[1:]})
		} else {
			setup = append(setup, statement)
		}
	}
	return setup, queries
}

// sameField compares numbers to nine digits, and times without the zeros that depend on their type.
func sameField(got, want string) bool {
	a, errA := strconv.ParseFloat(got, 64)
	b, errB := strconv.ParseFloat(want, 64)
	if errA == nil && errB == nil && strings.ContainsAny(got+want, ".e") {
		return math.Abs(a-b) <= 1e-9*max(1, math.Abs(b))
	}
	shorten := func(s string) string {
		if strings.Contains(s, ":") && strings.Contains(s, ".") {
			s = strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
		}
		return strings.TrimSuffix(s, " 00:00:00")
	}
	return shorten(got) == shorten(want)
}

func checkDuckDBCases(t *testing.T, conn *sql.Conn, setting string, queries []duckDBCase) {
	t.Helper()
	sqltest.Exec(t, conn, setting)
	for _, q := range queries {
		rows, err := tpch.Rows(context.Background(), conn, q.statement)
		require.NoError(t, err, "%s\n%s", setting, q.statement)
		require.Len(t, rows, len(q.rows), "%s\n%s", setting, q.statement)
		for i, row := range rows {
			got, want := strings.Split(row, "\t"), strings.Split(q.rows[i], "\t")
			require.Len(t, got, len(want), q.statement)
			for k := range got {
				require.True(t, sameField(got[k], want[k]),
					"%s\n%s\nrow %d, column %d: got %s, want %s", setting, q.statement, i+1, k+1, got[k], want[k])
			}
		}
	}
}

func loadAnalytical(t *testing.T, db *sql.DB, setup []string) *sql.Conn {
	return sqltest.Connect(t, db, append([]string{"SET time_zone = 'America/New_York'"}, setup...)...)
}

// TestAnalyticalSQL compares the analytical functions and clauses with DuckDB on one store, with the default plans and with small
// batches.
func TestAnalyticalSQL(t *testing.T) {
	parallel(t)
	setup, queries := duckDBCases(t)
	conn := loadAnalytical(t, testcluster.Start(t, testcluster.Options{}).DB, setup)
	checkDuckDBCases(t, conn, "SET scree_disabled_optimizations = ''", queries)
	checkDuckDBCases(t, conn, "SET scree_disabled_optimizations = 'size_thresholds'", queries)
}

// TestAnalyticalSQLOnThreeStores does the same for aggregations, whose partial states come from six regions or an exchange.
func TestAnalyticalSQLOnThreeStores(t *testing.T) {
	parallelSlow(t)
	setup, all := duckDBCases(t)
	var queries []duckDBCase
	for _, q := range all {
		if !strings.Contains(q.statement, " OVER ") {
			queries = append(queries, q)
		}
	}
	c := testcluster.Start(t, testcluster.Options{Stores: 3})
	conn := loadAnalytical(t, c.Remote(), append(setup, "SPLIT TABLE t BETWEEN (0) AND (6000) REGIONS 6", "ANALYZE TABLE t"))
	const explain = "EXPLAIN FORMAT=ROW SELECT g, CORR(f, i), MAX_BY(b, u), APPROX_PERCENTILE(i, 5), " +
		"SUM(i) FILTER (WHERE k) FROM t GROUP BY g"
	plan := strings.Join(answers(t, conn, atGateway, []string{explain})[0], "\n")
	require.Regexp(t, `cop\[.*funcs:corr.*funcs:max_by.*funcs:approx_percentile.*funcs:sum`, plan)
	checkDuckDBCases(t, conn, atGateway, queries)
	checkDuckDBCases(t, conn, exchanged, queries)
}

// TestAnalyticalSQLSpills checks that groups and window rows spill, and that a single group or frame keeps to the memory limit.
func TestAnalyticalSQLSpills(t *testing.T) {
	parallelSlow(t)
	conn := loadAnalytical(t, testcluster.Start(t, testcluster.Options{Memory: executor.NewMemory(1 << 30)}).DB, nil)
	const rows = " FROM generate_series(1, 200000) s (n)"
	queries := []string{
		"SELECT SUM(a), SUM(b), ROUND(SUM(c)), SUM(d) FROM (SELECT MEDIAN(n) a, MAX_BY(n, n % 7) b, COVAR_POP(n, n % 4) c," +
			" APPROX_PERCENTILE(n, 30) d" + rows + " GROUP BY n % 40001) g",
		"SELECT SUM(a), SUM(b), SUM(c) FROM (SELECT COUNT(DISTINCT n % 90) OVER () a," +
			" LEAD(IF(n % 9999, NULL, n)) IGNORE NULLS OVER () b," +
			" MEDIAN(n) OVER (ROWS BETWEEN 5000 PRECEDING AND 9 FOLLOWING) c" + rows + ") w",
		"SELECT ABS(APPROX_PERCENTILE(n, 50) - 1e6) < 1e4 FROM generate_series(1, 2000000) s (n)",
	}
	want := answers(t, conn, "SET tidb_mem_quota_query = DEFAULT", queries)
	require.Equal(t, []string{"1"}, want[2])
	require.Equal(t, want, answers(t, conn, "SET tidb_mem_quota_query = 3 << 20", queries))
	for _, call := range []string{"MEDIAN(n)", "MEDIAN(n) OVER ()", "COUNT(DISTINCT n) OVER ()"} {
		_, err := tpch.Rows(context.Background(), conn, "SELECT "+call+" FROM generate_series(1, 600000) s (n)")
		require.ErrorContains(t, err, "8175", call)
	}
}
