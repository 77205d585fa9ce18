package sql

import (
	"database/sql"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// exchangeColumns are the columns of both tables of newExchange. There is one type for each method of hashing keys.
var exchangeColumns = []string{"i INT", "u BIGINT UNSIGNED", "d DECIMAL(9,2)", "w DECIMAL(30,4)", "f DOUBLE",
	"s VARCHAR(8) COLLATE utf8mb4_general_ci", "t DATE"}

// newExchange starts three stores, creates the tables l and r with six regions each, and connects through a remote gateway.
func newExchange(t *testing.T, o testcluster.Options) (*testcluster.Cluster, *sql.Conn) {
	c := newExchangeTables(t, o)
	return c, sqltest.Connect(t, c.Remote())
}

func newExchangeTables(t *testing.T, o testcluster.Options) *testcluster.Cluster {
	o.Stores = 3
	c := testcluster.Start(t, o)
	for n, table := range []string{"l", "r"} {
		c.Exec("CREATE TABLE " + table + " (id INT PRIMARY KEY, " + strings.Join(exchangeColumns, ", ") + ")")
		insertMany(c, table, exchangeRows[table], func(i int) string {
			x := (i*7919 + n*13) % 211
			texts := []string{"a", "A", "b ", "b", "ä", "Ab", "aB", ""}
			// Literals, because evaluating expressions would take longer than the tests. Most columns have one value replaced by NULL.
			nullIf := func(null bool, v any) any {
				if null {
					return "NULL"
				}
				return v
			}
			quarter, text := float64(x)/4, fmt.Sprintf("'%s%d'", texts[x%len(texts)], x%20)
			return fmt.Sprintf("(%d, %v, %v, %v, %v, %v, %v, %s)", i, nullIf(x == 23, x-20), nullIf(x == 5, x), nullIf(x == 7, quarter),
				quarter, nullIf(x == 9, quarter), nullIf(strings.EqualFold(text, "'a1'"), text),
				time.Date(2024, 1, 1+x, 0, 0, 0, 0, time.UTC).Format("'2006-01-02'"))
		})
		c.Exec(fmt.Sprintf("SPLIT TABLE %s BETWEEN (0) AND (%d) REGIONS 6", table, exchangeRows[table]))
	}
	c.Exec("CREATE TABLE few (n INT PRIMARY KEY)", "INSERT INTO few VALUES (3), (50), (51)", "ANALYZE TABLE l, r, few")
	return c
}

// exchangeRows has the row count of each table. l is large enough for a broadcast join.
var exchangeRows = map[string]int{"l": 5000, "r": 1200}

const (
	exchanged = "SET tidb_allow_mpp = ON, tidb_enforce_mpp = ON"
	atGateway = "SET tidb_allow_mpp = OFF"
)

// TestExchangedJoins checks that MPP joins and aggregations return the same rows as those in the gateway.
func TestExchangedJoins(t *testing.T) {
	parallelSlow(t)
	c, conn := newExchange(t, testcluster.Options{})
	t.Run("each store has a part", func(t *testing.T) { testExchangeShares(t, conn) })
	t.Run("keys of all types", func(t *testing.T) { testExchangedKeys(t, conn) })
	t.Run("groups", func(t *testing.T) { testExchangedGroups(t, conn) })
	t.Run("windows, sorts and percentiles", func(t *testing.T) { testAnalyticalStages(t, conn) })
	t.Run("GROUP_CONCAT", func(t *testing.T) { testExchangedConcat(t, conn) })
	t.Run("own writes", func(t *testing.T) { testExchangeOwnWrites(t, conn) })
	t.Run("stages", func(t *testing.T) { testExchangeStages(t, c, conn) })
}

// TestExchangeWithTLS checks that exchanges between stores work with mutual TLS.
func TestExchangeWithTLS(t *testing.T) {
	parallelSlow(t)
	dir, now := t.TempDir(), time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	cert, key, err := ca.Make(dir, "node", []string{"127.0.0.1"}, time.Hour, now)
	require.NoError(t, err)
	secure, err := certificate.OpenMutual(certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key},
		slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	_, conn := newExchange(t, testcluster.Options{TLS: secure})
	testExchangeShares(t, conn)
}

// TestExchangeWithLittleMemory checks that under memory pressure stores spill received rows, or the join falls back to the gateway.
func TestExchangeWithLittleMemory(t *testing.T) {
	parallelSlow(t)
	_, conn := newExchange(t, testcluster.Options{StoreMemory: executor.NewMemory(256 << 10)})
	for _, query := range []string{
		"SELECT COUNT(*), SUM(r.i), MAX(l.s), MIN(r.w) FROM l JOIN r ON l.id = r.id",
		"SELECT l.id, r.id, l.s, r.s, l.w FROM l JOIN r ON l.u = r.u ORDER BY l.id, r.id LIMIT 100",
		"SELECT w, s, COUNT(*), SUM(id) FROM l GROUP BY w, s ORDER BY w, s",
		"SELECT COUNT(*), SUM(x.c) FROM (SELECT l.u, COUNT(*) c FROM l JOIN r ON l.id = r.id GROUP BY l.u) x JOIN r ON r.u = x.u",
	} {
		require.Equal(t, answers(t, conn, atGateway, []string{query}), answers(t, conn, exchanged, []string{query}), query)
	}
	t.Run("spilled bytes", func(t *testing.T) { testSpilledBytes(t, conn) })
}

// testExchangeShares waits until several stores each scan, send and join a partition of the rows. Leaders take time to balance.
func testExchangeShares(t *testing.T, conn *sql.Conn) {
	const query = "SELECT COUNT(*), SUM(r.i) FROM l JOIN r ON l.id + 0 = r.id + 0"
	require.Equal(t, answers(t, conn, atGateway, []string{query}), answers(t, conn, exchanged, []string{query}))
	awaitPlan(t, conn, "EXPLAIN FORMAT=ROW "+query,
		`ExchangeSender_\d+\(Build\)\t\S+\tcop\[scree\]\t\tExchangeType: HashPartition, Hash Cols: \[`)
	joined := regexp.MustCompile(`HashJoin_\d+\t\S+\t1200\t.*stores:\{\d+: [1-9]\d* rows(; \d+: [1-9]\d* rows)+\}`)
	sent := regexp.MustCompile(`ExchangeSender_\d+\S+\t\S+\t[1-9]\d*\t.*stores:\{\d+: [1-9]\d* rows, \S+ KB sent`)
	require.Eventually(t, func() bool {
		text := strings.Join(answers(t, conn, exchanged, []string{"EXPLAIN ANALYZE FORMAT=ROW " + query})[0], "\n")
		return joined.MatchString(text) && len(sent.FindAllString(text, -1)) == 2
	}, 2*time.Minute, 20*time.Millisecond, "several stores must take part in the join")
}

// awaitPlan retries an EXPLAIN until its output matches want. On a busy machine the gateway may learn of the stores late, or fall
// back to local execution.
func awaitPlan(t *testing.T, conn *sql.Conn, explain, want string) {
	t.Helper()
	pattern := regexp.MustCompile(want)
	require.Eventually(t, func() bool {
		return pattern.MatchString(strings.Join(answers(t, conn, exchanged, []string{explain})[0], "\n"))
	}, 2*time.Minute, 20*time.Millisecond, "%s is not like %s", explain, want)
}

// exchangeQuery generates a query over the tables of newExchange.
var exchangeQuery = rapid.Custom(func(t *rapid.T) string {
	numbers := []string{"i", "u", "d", "w", "f", "id"}
	var on []string
	for range rapid.IntRange(1, 2).Draw(t, "keys") {
		kind := rapid.SampledFrom([][]string{numbers, numbers, {"s"}, {"t"}}).Draw(t, "kind")
		l, r := rapid.SampledFrom(kind).Draw(t, "l"), rapid.SampledFrom(kind).Draw(t, "r")
		on = append(on, "l."+l+" "+rapid.SampledFrom([]string{"=", "=", "<=>"}).Draw(t, "op")+" r."+r)
	}
	if rapid.Bool().Draw(t, "beside") {
		on = append(on, "l.i + r.i < 100")
	}
	return fmt.Sprintf(rapid.SampledFrom([]string{
		"SELECT COUNT(*), SUM(l.i), MIN(r.t), MAX(l.d), AVG(r.w) FROM l JOIN r ON %s",
		"SELECT COUNT(*), COUNT(r.id), SUM(l.w) FROM l LEFT JOIN r ON %s",
		"SELECT COUNT(*), COUNT(l.id) FROM l RIGHT JOIN r ON %s",
		"SELECT COUNT(*), SUM(l.id) FROM l WHERE EXISTS (SELECT 1 FROM r WHERE %s)",
		"SELECT l.id FROM l WHERE NOT EXISTS (SELECT 1 FROM r WHERE %s) ORDER BY l.id",
		"SELECT l.u %% 7 k, COUNT(*), COUNT(DISTINCT r.i) FROM l JOIN r ON %s GROUP BY k ORDER BY k",
		"SELECT l.id, r.id, r.s, l.d FROM l JOIN r ON %s ORDER BY l.id, r.id LIMIT 30",
		"SELECT COUNT(*) FROM (SELECT l.id FROM l JOIN r ON %s LIMIT 5) x",
		"SELECT COUNT(*), SUM(r.id), SUM(few.n) FROM l STRAIGHT_JOIN few ON l.u BETWEEN few.n AND few.n + 9 STRAIGHT_JOIN r ON %s",
	}).Draw(t, "query"), strings.Join(on, " AND "))
})

// testExchangedKeys compares MPP joins with gateway joins for keys of all types.
func testExchangedKeys(t *testing.T, conn *sql.Conn) {
	const queries = 40
	shared, joined := 0, regexp.MustCompile(`HashJoin\S*\t.*stores:\{`)
	for seed := range queries {
		query := exchangeQuery.Example(seed)
		got := answers(t, conn, exchanged, []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		require.Equal(t, answers(t, conn, atGateway, []string{query})[0], got[0], query)
		if joined.MatchString(strings.Join(got[1], "\n")) {
			shared++
		}
	}
	require.Positive(t, shared, "no join ran in the stores")
}

// testExchangedGroups checks hash-partitioned aggregation in the stores.
func testExchangedGroups(t *testing.T, conn *sql.Conn) {
	for _, query := range []string{
		"SELECT u, COUNT(*), SUM(i), AVG(d), MIN(t) FROM l GROUP BY u ORDER BY u",
		"SELECT COUNT(*) c, COUNT(DISTINCT i), MIN(id) FROM l GROUP BY s HAVING c > 250 ORDER BY c DESC, MIN(id) LIMIT 4",
		"SELECT d, f, t, SUM(id) x FROM l WHERE i > 0 GROUP BY d, f, t ORDER BY x LIMIT 20",
		"SELECT COUNT(*) FROM (SELECT DISTINCT w, s FROM l) x",
		"SELECT few.n, l.w, COUNT(*) FROM l STRAIGHT_JOIN few ON l.u BETWEEN few.n AND few.n + 9 GROUP BY few.n, l.w " +
			"ORDER BY few.n, l.w",
	} {
		require.Equal(t, answers(t, conn, atGateway, []string{query}), answers(t, conn, exchanged, []string{query}), query)
		awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=ROW "+query, `HashAgg\S*\t\S+\t[1-9]\d*\tcop\[scree\]\t\t.*stores:\{`)
	}
	// A partial count omits a row if any argument is NULL, not only the first.
	counts := []string{"SELECT COUNT(DISTINCT id, i) FROM l", "SELECT t, COUNT(DISTINCT id + 1, u) FROM l GROUP BY t ORDER BY t"}
	require.Equal(t, answers(t, conn, atGateway, counts), answers(t, conn, exchanged, counts))
}

// testAnalyticalStages checks that each query has the answer of the gateway, and that the stores have run its operator.
func testAnalyticalStages(t *testing.T, conn *sql.Conn) {
	const lowered = ", scree_disabled_optimizations = 'size_thresholds'"
	for _, c := range []struct{ operator, query string }{
		{"Window", "SELECT SUM(id * n) FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY s ORDER BY t DESC, id) n FROM l) x"},
		{"Window", "SELECT SUM(id * n) FROM (SELECT id, RANK() OVER (ORDER BY s, d) n FROM l) x"},
		{"Window", "SELECT SUM(id * n) FROM (SELECT id, COUNT(*) OVER (PARTITION BY f, s) n FROM l) x"},
		{"Window", "SELECT id, SUM(i) OVER (PARTITION BY s ORDER BY id ROWS 2 PRECEDING) FROM r ORDER BY s, id"},
		{"Window", "SELECT id FROM l QUALIFY ROW_NUMBER() OVER (PARTITION BY d ORDER BY id DESC) <= 2 ORDER BY id"},
		{"Window", "SELECT u, RANK() OVER (PARTITION BY u % 3 ORDER BY SUM(id), u) FROM l GROUP BY u ORDER BY u"},
		{"Sort", "SELECT id, s FROM l ORDER BY s DESC, d, id"},
		{"Sort", "SELECT l.id FROM l JOIN r ON l.id = r.id ORDER BY CONCAT(r.s, l.t), -l.id"},
		{"TopN", "SELECT id FROM l ORDER BY w, id LIMIT 3000, 50"},
		{"HashAgg", "SELECT MIN(id), MEDIAN(d), PERCENTILE_DISC(0.9) WITHIN GROUP (ORDER BY t), COUNT(*) FROM l GROUP BY s ORDER BY 1"},
		{"HashAgg", "SELECT MEDIAN(w), COUNT(DISTINCT u) FROM l"},
	} {
		require.Equal(t, answers(t, conn, atGateway, []string{c.query}), answers(t, conn, exchanged+lowered, []string{c.query}), c.query)
		awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=ROW "+c.query, c.operator+`\S*\t\S+\t\d+\tcop\[scree\]\t\t.*stores:\{\d`)
	}
	others := []string{
		"SELECT u, t, COUNT(*), AVG(d), MIN(id) FROM l GROUP BY u, t WITH ROLLUP ORDER BY GROUPING(u), GROUPING(t), u, t",
		"SELECT MEDIAN(w), COUNT(*) FROM l WHERE i + d > 9999", "SELECT u, COUNT(*) FROM l WHERE i + d > 9999 GROUP BY u WITH ROLLUP",
		"SELECT MEDIAN(k), COUNT(*) FROM (SELECT u, RANK() OVER (ORDER BY d) k FROM l) x JOIN few ON n = u WHERE n % 1000 = 999",
	}
	require.Equal(t, answers(t, conn, atGateway, others), answers(t, conn, exchanged, others))
	answers(t, conn, "SET scree_disabled_optimizations = ''", nil)
}

// testExchangeOwnWrites checks that a join sees the transaction's uncommitted writes.
func testExchangeOwnWrites(t *testing.T, conn *sql.Conn) {
	queries := []string{"SELECT COUNT(*), SUM(r.i) FROM l JOIN r ON l.id = r.id"}
	before := answers(t, conn, exchanged, queries)
	answers(t, conn, "BEGIN", nil)
	answers(t, conn, "DELETE FROM r WHERE id < 100", nil)
	own := answers(t, conn, exchanged, queries)
	require.NotEqual(t, before, own)
	require.Equal(t, own, answers(t, conn, atGateway, queries))
	answers(t, conn, "ROLLBACK", nil)
	require.Equal(t, before, answers(t, conn, exchanged, queries))
}
