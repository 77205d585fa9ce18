package sql

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var stageSeed = flag.Uint64("stage-seed", 1, "seed of the queries with several exchange stages")

// stageRules are the rules that testExchangeStages has to exercise.
var stageRules = []optimization.ID{
	optimization.ExchangeStages, optimization.ExchangeRuntimeFilter, optimization.ExchangeElimination, optimization.RangeExchange,
	optimization.RangeBroadcast,
}

// stageQueries generates trees of joins and groupings. Each node has the columns k and v, which are integers, and s.
type stageQueries struct{ *rand.Rand }

func (g stageQueries) pick(list ...string) string { return list[g.IntN(len(list))] }

func (g stageQueries) relation(depth int) string {
	if depth == 0 {
		return g.pick("SELECT id k, i v, s FROM r", "SELECT i k, id v, s FROM r WHERE id < 300",
			"SELECT id k, i v, s FROM l WHERE u < 30",
			"SELECT a k, b v, s FROM m", "SELECT a k, x v, s FROM m WHERE b = 1", "SELECT x k, a v, 'a1' s FROM m USE INDEX (x)",
			"SELECT id k, i v, s FROM r WHERE id % 50 = 0", "SELECT n k, n v, 'b3' s FROM few",
			"SELECT a k, b v, s FROM m WHERE x > 1000")
	}
	a, b := "("+g.relation(depth-1)+") a", "("+g.relation(g.IntN(depth))+") b"
	on := "a.k = b.k" + g.pick("", "", " AND a.s = b.s", " AND a.v <=> b.v", " AND a.v < b.v + 3")
	return strings.NewReplacer("$a", a, "$b", b, "$on", on).Replace(g.pick(
		"SELECT b.k, a.v + b.v v, a.s FROM $a JOIN $b ON $on",
		"SELECT a.v k, b.k v, b.s FROM $a JOIN $b ON $on",
		"SELECT a.k, b.v, a.s FROM $a LEFT JOIN $b ON $on",
		"SELECT b.k, a.v, b.s FROM $a LEFT JOIN $b ON $on",
		"SELECT a.* FROM $a WHERE EXISTS (SELECT 1 FROM $b WHERE $on)",
		"SELECT a.* FROM $a WHERE NOT EXISTS (SELECT 1 FROM $b WHERE $on)",
		"SELECT a.* FROM $a WHERE a.k NOT IN (SELECT b.k FROM $b)",
		"SELECT a.k, a.v IN (SELECT b.v FROM $b WHERE a.k = b.k) v, a.s FROM $a",
		"SELECT k, COUNT(*) v, MAX(s) s FROM $a GROUP BY k",
		"SELECT k, COUNT(DISTINCT v) v, s FROM $a GROUP BY k, s HAVING COUNT(*) < 9",
		"SELECT MAX(k) k, COUNT(v) v, MIN(s) s FROM $a GROUP BY s",
	))
}

// query returns a query with one row. The row does not depend on which of several equal strings represents a group.
func (g stageQueries) query() string {
	return "SELECT COUNT(*), SUM(k), SUM(n * n), SUM(x), SUM(n * k), SUM(d) FROM " +
		"(SELECT k, COUNT(*) n, SUM(v) x, COUNT(DISTINCT s) d FROM (" + g.relation(1+g.IntN(2)) + ") t GROUP BY k) g"
}

// createSplitGroups creates the table m, whose regions end within the rows of one value of the first key column. That holds for its
// records and for its index.
func createSplitGroups(t *testing.T, c *testcluster.Cluster, conn *sql.Conn) {
	c.Exec("CREATE TABLE m (a BIGINT, b INT, x INT, s VARCHAR(8) COLLATE utf8mb4_general_ci, PRIMARY KEY (a, b), KEY x (x))")
	insertMany(c, "m", 900, func(i int) string {
		return fmt.Sprintf("(%d, %d, NULLIF(%d, 7), '%c%d')", i/3-50, i%3, i%90-10, "aAbB"[i%4], i%20)
	})
	c.Exec("ANALYZE TABLE m")
	var table int64
	require.NoError(t, conn.QueryRowContext(t.Context(),
		"SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'm'").Scan(&table))
	const index = 2 // the primary key has the first ID
	key := func(prefix []byte, values ...int64) []byte {
		for _, v := range values {
			prefix = memcmp.AppendInt64(append(prefix, datum.FlagInt), v)
		}
		return prefix
	}
	var keys [][]byte
	for _, v := range []int64{-3, 0, 3, 50, 51} {
		keys = append(keys, key(tablekey.RecordPrefix(table), v, 1), key(tablekey.IndexPrefix(table, index), v, 100))
	}
	regions, _, err := c.Client.SplitRegions(t.Context(), keys)
	require.NoError(t, err)
	_, err = placement.Scatter(t.Context(), c.Nodes.PD(), regions, "m", time.Minute)
	require.NoError(t, err)
}

// testExchangeStages compares plans with several stages, and broadcasts that are split by range, with plans that have neither.
// Regions split between the queries, and the last ones see uncommitted writes.
func testExchangeStages(t *testing.T, c *testcluster.Cluster, conn *sql.Conn) {
	const queries = 60
	createSplitGroups(t, c, conn)
	// Each key of few is in two regions of m, in its records and in its index.
	atBounds := []string{"SELECT COUNT(*) FROM m JOIN few ON a = n", "SELECT COUNT(*) FROM m USE INDEX (x) JOIN few ON x = n"}
	for _, mode := range []string{exchanged, atGateway} {
		got := answers(t, conn, mode+", scree_disabled_optimizations = 'size_thresholds,index_join'", atBounds)
		require.Equal(t, [][]string{{"9"}, {"30"}}, got, mode)
	}
	var before []uint64
	for _, id := range stageRules {
		before = append(before, id.Applications())
	}
	g := stageQueries{rand.New(rand.NewPCG(*stageSeed, 0))}
	for i := range queries {
		switch i {
		case queries / 3:
			splitTable(t, c, conn, "r", 3, 51, 700) // the remote gateway still has the old regions
		case queries * 2 / 3:
			for _, text := range []string{"BEGIN", "DELETE FROM m WHERE a % 5 = 0 AND b = 1", "UPDATE r SET i = 50 WHERE id % 9 = 0",
				"INSERT INTO m VALUES (50, 7, 3, 'a1'), (-900, 0, NULL, NULL)"} {
				require.NoError(t, exec(conn, text))
			}
		}
		query := []string{g.query()}
		want := answers(t, conn, atGateway+", scree_disabled_optimizations = 'range_broadcast'", query)
		disabled := "size_thresholds,index_join" +
			g.pick("", "", ",broadcast_join", ",exchange_join", ",range_exchange", ",exchange_stages")
		for _, mode := range []string{exchanged, atGateway} {
			set := mode + ", scree_disabled_optimizations = '" + disabled + "'"
			require.Equal(t, want, answers(t, conn, set, query), "%s;\n%s", set, query[0])
		}
	}
	require.NoError(t, exec(conn, "ROLLBACK"))
	for i, id := range stageRules {
		require.Greater(t, id.Applications(), before[i], id.String())
	}
}
