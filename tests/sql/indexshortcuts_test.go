package sql

import (
	"database/sql"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var scannedRows = regexp.MustCompile(`(?m)Scan_\d+\S*\t[\d.]+\t(\d+)\t`)

var scanTasks = regexp.MustCompile(`(?m)Scan_\d+.*tasks:(\d+)`)

// sumOf adds the numbers that the first group of re matches in the lines of a plan.
func sumOf(t *testing.T, re *regexp.Regexp, plan []string) (sum int) {
	for _, m := range re.FindAllStringSubmatch(strings.Join(plan, "\n"), -1) {
		n, err := strconv.Atoi(m[1])
		require.NoError(t, err)
		sum += n
	}
	return sum
}

// TestIndexShortcuts checks that queries whose results are small read a small part of a table, and return the same rows as without
// indexes. They do so over several regions, and after the transaction's own writes.
func TestIndexShortcuts(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF",
		`CREATE TABLE e (id INT PRIMARY KEY, tenant INT, at INT, score INT, v INT, KEY (tenant, at), KEY (score, at))`,
		"CREATE TABLE d (id INT PRIMARY KEY, state INT, at INT, v INT, KEY (state DESC, at), KEY (v, at DESC))",
		"CREATE TABLE k (name VARCHAR(9) COLLATE utf8mb4_general_ci, n INT, v INT, PRIMARY KEY (name, n))",
		"CREATE TABLE tenants (n INT PRIMARY KEY)")
	insertMany(c, "e", 9000, func(i int) string {
		return fmt.Sprintf("(%d, NULLIF(%d, 19), NULLIF(%d, 47), %d, %d)", i, i%20, i, i*31%100, i%7)
	})
	c.Exec("INSERT INTO d SELECT id, id % 3, NULLIF(at % 4000, 100), v FROM e")
	insertMany(c, "k", 6000, func(i int) string { return fmt.Sprintf("('%c', %d, 0)", "abc"[i%3], i) })
	insertMany(c, "tenants", 20, func(i int) string { return fmt.Sprintf("(%d)", i) })
	c.Exec("ANALYZE TABLE e, d, k, tenants")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	var table int64
	require.NoError(t, conn.QueryRowContext(t.Context(),
		"SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'e'").Scan(&table))
	for index := int64(1); index <= 3; index++ { // within the entries of one value
		key := tablekey.IndexPrefix(table, index)
		for _, v := range []int64{7, 3000} {
			key = memcmp.AppendInt64(append(key, datum.FlagInt), v)
		}
		require.NoError(t, c.Client.Split(t.Context(), [][]byte{key}))
	}

	list := func(n int, separator string, item func(i int) string) string {
		items := make([]string, n)
		for i := range items {
			items[i] = item(i)
		}
		return strings.Join(items, separator)
	}
	queries := []string{
		"SELECT SUM(v) FROM e WHERE id IN (" + list(33_000, ",", func(i int) string { return strconv.Itoa(8900 + i) }) + ")",
		"SELECT SUM(v) FROM e WHERE " +
			list(50, " OR ", func(i int) string { return fmt.Sprintf("id BETWEEN %d AND %d", i*100, i*100+2) }),
		"SELECT SUM(v) FROM e WHERE tenant = 3 AND at < 300 OR tenant = 7 AND at > 8700 OR tenant IS NULL AND at <= 39",
		"SELECT n FROM k WHERE (name, n) > ('B', 5900) ORDER BY name, n LIMIT 50",
		"SELECT n, (SELECT v FROM e WHERE tenant = n ORDER BY at DESC LIMIT 1) FROM tenants ORDER BY n",
		"SELECT tenant, MIN(at), MAX(at) FROM e GROUP BY tenant ORDER BY tenant",
		"SELECT COUNT(DISTINCT tenant) FROM e",
		"SELECT name, MAX(n) FROM k WHERE name < 'c' GROUP BY name ORDER BY name",
		"SELECT * FROM e ORDER BY score DESC, at LIMIT 20",
		"SELECT * FROM e WHERE tenant IN (6, 7, 9) ORDER BY at DESC LIMIT 5",
		"SELECT * FROM d ORDER BY state DESC, at, id LIMIT 20",
		"SELECT * FROM d ORDER BY state, at DESC, id DESC LIMIT 20",
		"SELECT * FROM d WHERE state < 2 ORDER BY state DESC, at, id LIMIT 20",
		"SELECT * FROM d WHERE v = 3 AND at <= 3000 ORDER BY v, at, id DESC LIMIT 20",
		"SELECT * FROM d WHERE v IN (1, 2) ORDER BY at DESC, id LIMIT 5",
		"SELECT * FROM d WHERE v = 3 ORDER BY at DESC, id DESC LIMIT 5",
		"SELECT v, MIN(at), MAX(at) FROM d GROUP BY v ORDER BY v",
		"SELECT v, MIN(at) FROM d GROUP BY v ORDER BY v",
		"SELECT * FROM e WHERE at IN (27, 39, 3007, 9000) ORDER BY id",
		"SELECT id FROM e WHERE tenant > 5 AND at BETWEEN 2900 AND 3100 ORDER BY id",
		"SELECT * FROM k WHERE n < 9 ORDER BY n",
	}
	for _, subquery := range []string{
		"SELECT v FROM e WHERE tenant = t.n ORDER BY at DESC LIMIT 1",
		"SELECT at + t.n FROM e WHERE tenant = t.n + 1 AND at > 2990 ORDER BY at LIMIT 2, 1",
		"SELECT n FROM k WHERE name = ELT(t.n, 'A', 'b', 'a ', 'x') ORDER BY n DESC LIMIT 1",
	} {
		query := "SELECT n, (" + subquery + ") FROM tenants t ORDER BY n"
		want := answers(t, conn, "SET scree_disabled_optimizations = 'batched_key_access'", []string{query})
		got := answers(t, conn, "SET scree_disabled_optimizations = ''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		require.Equal(t, want[0], got[0], query)
		require.LessOrEqual(t, sumOf(t, scanTasks, got[1]), 5, query)
		require.LessOrEqual(t, sumOf(t, scannedRows, got[1]), 100, query)
	}
	const writes = "BEGIN; DELETE FROM e WHERE id IN (7, 27, 8987, 129); UPDATE e SET at = 9000, score = 100 WHERE id = 3006; " +
		"DELETE FROM d WHERE id IN (2, 5); UPDATE d SET state = 3, at = -1 WHERE id = 77"
	for _, before := range []string{"DO 1", writes} {
		answers(t, conn, before, nil)
		want := answers(t, conn, "SET scree_disabled_optimizations = 'index_access,sort_elimination,loose_index_scan,"+
			"partial_sort,ordered_in_list'", queries)
		for i, query := range queries {
			name := query[:min(len(query), 100)]
			got := answers(t, conn, "SET scree_disabled_optimizations = ''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
			require.Equal(t, want[i], got[0], name)
			read := sumOf(t, scannedRows, got[1])
			require.Positive(t, read, name)
			if read > 800 {
				t.Errorf("%s: %s read %d rows", before, name, read)
			}
		}
	}
}

// TestCorrelatedRangeSeeks checks that a correlated range with LIMIT 1 seeks its row and does not read the columnar replica.
func TestCorrelatedRangeSeeks(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, v INT)")
	insertMany(c, "t", 5000, func(i int) string { return fmt.Sprintf("(%d, NULLIF(%[1]d, 3))", i) })
	c.Exec("ANALYZE TABLE t")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	require.Eventually(t, func() bool {
		c.WaitColumns()
		plan := answers(t, conn, "DO 1", []string{"EXPLAIN ANALYZE FORMAT=ROW SELECT SUM(id + v) FROM t"})[0]
		return strings.Contains(strings.Join(plan, ""), "columns:{rows:5000")
	}, time.Minute, 10*time.Millisecond)
	const outerRows, firstBatch = 10, 32
	for _, query := range []string{
		"SELECT id, (SELECT v FROM t WHERE id > d.v ORDER BY id LIMIT 1) FROM t d WHERE id < 10 ORDER BY id",
		"SELECT id, (SELECT v FROM t WHERE id <= d.v * 999 ORDER BY id DESC LIMIT 1) FROM t d WHERE id < 10 ORDER BY id",
	} {
		want := answers(t, conn, "SET scree_disabled_optimizations = 'index_access'", []string{query})
		got := answers(t, conn, "SET scree_disabled_optimizations = ''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		require.Equal(t, want[0], got[0], query)
		require.LessOrEqual(t, sumOf(t, scannedRows, got[1]), outerRows*(1+firstBatch), "%s", got[1])
	}
}

// TestSkipScanWithStaleStatistics checks that a skip scan finds all rows if there are far more key prefixes than estimated.
func TestSkipScanWithStaleStatistics(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF", "CREATE TABLE t (a INT, b INT, PRIMARY KEY (a, b))")
	insertMany(c, "t", 2000, func(i int) string { return fmt.Sprintf("(%d, %d)", i%2, i) })
	c.Exec("ANALYZE TABLE t")
	insertMany(c, "t", 300, func(i int) string { return fmt.Sprintf("(%d, 7)", i+2) })
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	const query = "SELECT COUNT(*) FROM t WHERE b = 7"
	got := answers(t, conn, "DO 1", []string{query, "EXPLAIN FORMAT=ROW " + query})
	require.Equal(t, []string{"301"}, got[0])
	require.Contains(t, strings.Join(got[1], "\n"), "skip scan")
}

// storeWork runs a query whose digest is new. It returns its rows, its coprocessor requests, and the keys that those read.
func storeWork(t *testing.T, conn *sql.Conn, query string) (rows []string, requests, keys int) {
	rows = answers(t, conn, "DO 1", []string{query})[0]
	_, digest := parser.NormalizeDigest(query)
	require.NoError(t, conn.QueryRowContext(t.Context(), "SELECT sum_cop_task_num, max_processed_keys "+
		"FROM information_schema.statements_summary WHERE digest = ?", digest.String()).Scan(&requests, &keys))
	return rows, requests, keys
}

// TestSeekingScans bounds the work of skip scans and of batched key access with partitions, a LIMIT, and the transaction's writes.
func TestSeekingScans(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF",
		"CREATE TABLE p (a INT, b INT, id INT, PRIMARY KEY (a, b, id)) PARTITION BY HASH (id) PARTITIONS 16",
		"CREATE TABLE x (id INT PRIMARY KEY, a INT, b INT, v INT, KEY (a, b))", "CREATE TABLE o (n INT PRIMARY KEY)")
	insertMany(c, "p", 4800, func(i int) string { return fmt.Sprintf("(%d, %d, %d)", i/16%30, i/480, i) })
	insertMany(c, "x", 4000, func(i int) string { return fmt.Sprintf("(%d, %d, %d, 0)", i, i%20, i/20) })
	insertMany(c, "o", 21, func(i int) string { return fmt.Sprintf("(%d)", i) })
	c.Exec("ANALYZE TABLE p, x, o")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()

	t.Run("partitions", func(t *testing.T) {
		answers(t, conn, "SET scree_disabled_optimizations = 'size_thresholds'", nil)
		rows, _, keys := storeWork(t, conn, "SELECT COUNT(*) FROM p WHERE b = 7")
		answers(t, conn, "SET scree_disabled_optimizations = ''", nil)
		require.Equal(t, []string{"480"}, rows)
		require.Less(t, keys, 2000)
	})
	t.Run("limit", func(t *testing.T) {
		const query = "EXPLAIN FORMAT=ROW SELECT id FROM x WHERE b = 7 LIMIT "
		got := answers(t, conn, "DO 1", []string{query + "1", query + "100"})
		require.NotContains(t, strings.Join(got[0], "\n"), "skip scan")
		require.Contains(t, strings.Join(got[1], "\n"), "skip scan")
	})
	answers(t, conn, "BEGIN PESSIMISTIC; UPDATE x SET b = 200, v = 1 WHERE id = 3", nil)
	t.Run("lookup after writes", func(t *testing.T) {
		rows, requests, _ := storeWork(t, conn, "SELECT SUM(v + 1) FROM x WHERE b = 7")
		require.Equal(t, []string{"20"}, rows)
		require.LessOrEqual(t, requests, 3)
	})
	const newest = "SUM((SELECT v FROM x WHERE a = n ORDER BY b DESC LIMIT 1))"
	t.Run("batch after writes", func(t *testing.T) {
		rows, requests, _ := storeWork(t, conn, "SELECT "+newest+" FROM o")
		require.Equal(t, []string{"1"}, rows)
		require.LessOrEqual(t, requests, 3)
	})
	t.Run("index corrections", func(t *testing.T) {
		answers(t, conn, "ROLLBACK; BEGIN PESSIMISTIC", []string{"SELECT COUNT(*) FROM o"})
		c.Exec("UPDATE x SET a = 20 WHERE id = 3985") // only a correction has this prefix
		answers(t, conn, "UPDATE x SET v = 5 WHERE id = 3985; UPDATE x SET b = 200, v = 1 WHERE id = 3", nil)
		rows, requests, keys := storeWork(t, conn, "SELECT SUM(a) FROM x WHERE b = 199")
		require.Equal(t, []string{"205"}, rows)
		require.Equal(t, 2, requests, "the prefixes and their ranges are both read in the store")
		require.Less(t, keys, 200)
		rows, requests, _ = storeWork(t, conn, "SELECT "+newest+" AS corrected FROM o")
		require.Equal(t, []string{"6"}, rows)
		require.LessOrEqual(t, requests, 3)
	})
}

// TestOffsetWithPredicateOnRows checks that an index is not chosen for a large offset if each entry would have to be looked up.
func TestOffsetWithPredicateOnRows(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT, ts TIMESTAMP, score INT, v INT, PRIMARY KEY (id, ts), KEY (score))")
	insertMany(c, "t", 1000, func(i int) string { return fmt.Sprintf("(%d, '2021-01-01', %d, 0)", i, -i) })
	c.Exec("ANALYZE TABLE t")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	plan := answers(t, conn, "DO 1",
		[]string{"EXPLAIN FORMAT=ROW SELECT v FROM t WHERE ts > '2020-01-01' ORDER BY score LIMIT 500, 10"})[0]
	require.NotContains(t, strings.Join(plan, "\n"), "IndexLookUp")
}

// TestOffsetSkipsIndexEntries checks that the rows before an offset are not looked up, and that FOUND_ROWS() still counts them.
func TestOffsetSkipsIndexEntries(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, a INT, v INT, KEY (a))")
	insertMany(c, "t", 1000, func(i int) string { return fmt.Sprintf("(%d, %d, %d)", i, -i, 2*i) })
	c.Exec("ANALYZE TABLE t")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	const page, byKey = "SELECT v FROM t ORDER BY a LIMIT 500, 2", "SELECT a FROM t WHERE v > 19 ORDER BY id LIMIT 900, 2"
	got := answers(t, conn, "DO 1", []string{
		page, "SELECT FOUND_ROWS()",
		"SELECT v FROM t FORCE INDEX (a) WHERE a > -10 ORDER BY a LIMIT 9, 5", "SELECT FOUND_ROWS()",
		"SELECT v FROM (SELECT v FROM t ORDER BY a LIMIT 5) few LIMIT 4, 3",
		byKey, "EXPLAIN ANALYZE FORMAT=ROW " + page, "EXPLAIN ANALYZE FORMAT=ROW " + byKey,
	})
	require.Equal(t, [][]string{{"998", "996"}, {"502"}, {"0"}, {"10"}, {"1990"}, {"-910", "-911"}}, got[:6])
	for _, plan := range got[6:] {
		require.Equal(t, 2, sumOf(t, regexp.MustCompile(`TableRowIDScan_\S+\t[\d.]+\t(\d+)\t`), plan), plan)
	}
}

// TestOrderOfNegativeZero checks that -0 and 0 are ties in ORDER BY, although they have different keys.
func TestOrderOfNegativeZero(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, r DOUBLE, KEY (r))", "INSERT INTO t VALUES (1, 0), (2, -0e0), (3, 0), (4, 1), (5, 2)",
		"ANALYZE TABLE t")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	require.Equal(t, [][]string{{"1", "2"}, {"1", "2"}, {"5", "4", "3", "2"}},
		answers(t, conn, "SET scree_disabled_optimizations = 'size_thresholds'", []string{
			"SELECT id FROM t FORCE INDEX (r) ORDER BY r, id LIMIT 2",
			"SELECT id FROM t FORCE INDEX (r) WHERE r = 0 ORDER BY id LIMIT 2",
			"SELECT id FROM t FORCE INDEX (r) ORDER BY r DESC, id DESC LIMIT 4",
		}))
}

// TestLooseScanOfTimestamps checks that the extremes of a TIMESTAMP are found by seeks in any zone, and are those of a scan also if
// a group begins or ends in a repeated hour.
func TestLooseScanOfTimestamps(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, g INT, ts TIMESTAMP NULL, KEY up (g, ts), KEY down (g, ts DESC))")
	const setBack, step, groups = 1729990800, 420, 40 // Berlin's clocks went from 03:00 to 02:00
	insertMany(c, "t", groups*300, func(i int) string {
		g, n := i%groups, i/groups
		if g%2 == 1 {
			n = -n
		}
		return fmt.Sprintf("(%d, %d, IF(%[1]d < 5, NULL, FROM_UNIXTIME(%[3]d)))", i, g, setBack+(g/2-10+n)*step)
	})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	answers(t, conn, "ANALYZE TABLE t", nil)
	for _, before := range []string{
		"SET time_zone = '+05:30'", "SET time_zone = 'Europe/Berlin'", "BEGIN; DELETE FROM t WHERE id < 50",
	} {
		answers(t, conn, before, nil)
		for _, list := range []string{"MIN(ts)", "MAX(ts)", "MIN(ts), MAX(ts)"} {
			for _, index := range []string{"up", "down"} {
				query := "SELECT g, " + list + " FROM t USE INDEX (" + index + ") GROUP BY g ORDER BY g"
				want := answers(t, conn, "SET scree_disabled_optimizations = 'loose_index_scan'", []string{query})
				got := answers(t, conn, "SET scree_disabled_optimizations = ''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
				require.Equal(t, want[0], got[0], "%s: %s", before, query)
				require.Less(t, sumOf(t, scannedRows, got[1]), 800, "%s: %s", before, query)
			}
		}
	}
}
