package sql

import (
	"database/sql"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// COLUMNAR_REPLICAS and EXPLAIN ANALYZE show which rows have columns.
func TestColumnarStatus(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn := connect(t, c.DB, "CREATE DATABASE script")
	rows := func(conn *sql.Conn, query string) string {
		lines, err := tpch.Rows(t.Context(), conn, query)
		require.NoError(t, err, query)
		return strings.Join(lines, "\n")
	}
	c.Exec("CREATE TABLE script.t (id INT PRIMARY KEY, v INT, KEY by_v (v))", "CREATE TABLE script.few (id INT PRIMARY KEY)",
		"CREATE TABLE script.p (id INT PRIMARY KEY, v INT) PARTITION BY HASH (id) PARTITIONS 2", `INSERT INTO script.t
		WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 99) SELECT a.i * 100 + b.i, b.i FROM n a, n b`,
		"INSERT INTO script.p SELECT * FROM script.t", "INSERT INTO script.few VALUES (1)",
		"CREATE USER reader", "GRANT SELECT ON script.p TO reader")
	const status = `SELECT CONCAT_WS(' ', table_name, partition_name, index_name, coverage, region_count, covered_leader_count,
		segment_rows, segment_bytes > 0, delta_rows) FROM information_schema.columnar_replicas WHERE table_schema = 'script' ORDER BY 1`
	const partitions = "p p0 1 1 1 5000 1 0\np p1 1 1 1 5000 1 0"
	require.Eventually(t, func() bool {
		for _, from := range []string{"t USE INDEX ()", "p PARTITION (p0)", "p PARTITION (p1)"} {
			rows(conn, "SELECT SUM(v), SUM(id) FROM "+from)
		}
		rows(conn, "SELECT SUM(v) FROM t FORCE INDEX (by_v)")
		c.WaitColumns()
		return rows(conn, status) == partitions+"\nt 1 1 1 10000 1 0\nt by_v 1 1 1 10000 1 0"
	}, time.Minute, 10*time.Millisecond)

	db, err := sql.Open("mysql", strings.Replace(c.DSN("script"), "root", "reader", 1))
	require.NoError(t, err)
	defer db.Close()
	reader, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer reader.Close()
	require.Equal(t, partitions, rows(reader, status))

	c.Exec("UPDATE script.t SET v = -1 WHERE id = 5000")
	sources := regexp.MustCompile(`columns:\{rows:(\d+), skipped:0\}, delta:\{rows:(\d+)\}, row_store:\{rows:(\d+)\}`)
	requireAllRows := func(plan string, scans int) {
		found := sources.FindAllStringSubmatch(plan, -1)
		require.Len(t, found, scans, plan)
		for _, counts := range found {
			sum := 0
			for _, text := range counts[1:] {
				n, err := strconv.Atoi(text)
				require.NoError(t, err)
				sum += n
			}
			require.Equal(t, 10000, sum, plan)
		}
	}
	requireAllRows(rows(conn, "EXPLAIN ANALYZE FORMAT=ROW SELECT SUM(v) FROM t USE INDEX ()"), 1)
	_, err = conn.ExecContext(t.Context(), "SET tidb_enforce_mpp = ON")
	require.NoError(t, err)
	plan := rows(conn, "EXPLAIN ANALYZE FORMAT=ROW SELECT SUM(a.v) FROM t a USE INDEX (), t b USE INDEX () WHERE a.v = b.id + 1")
	require.Contains(t, plan, "ExchangeSender")
	requireAllRows(plan, 2)
}
