package sql

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestFirstGroups checks that a grouping with LIMIT reads about the rows of its first groups, and returns what computing all groups
// does. It does so also after the transaction's own writes.
func TestFirstGroups(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE u (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_general_ci, KEY (name))",
		"CREATE TABLE e (id INT PRIMARY KEY, u INT, day INT, rare INT, v INT, KEY (u, day), KEY (rare))")
	insertMany(c, "u", 3000, func(i int) string { return fmt.Sprintf("(%d, '%c%d')", i, "nN"[i%2], i/2) })
	insertMany(c, "e", 12_000, func(i int) string {
		return fmt.Sprintf("(%d, %d, %d, IF(%[1]d < 4000, %[1]d, NULL), %[1]d)", i, i%3000, i%7)
	})
	c.Exec("ANALYZE TABLE u, e")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	lookedUp := regexp.MustCompile(`TableRowIDScan_\S+\t[\d.]+\t(\d+)\t`)
	compare := func(query string) (plan []string) {
		want := answers(t, conn, "SET scree_disabled_optimizations = 'ordered_aggregation'", []string{query})
		got := answers(t, conn, "SET scree_disabled_optimizations = ''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		assert.Equal(t, want[0], got[0], query)
		return got[1]
	}
	const writes = "BEGIN; DELETE FROM e WHERE u = 1; INSERT INTO e VALUES (-1, NULL, 0, 0, 5), (-2, 2, 9, 0, 5)"
	for _, before := range []string{"DO 1", writes} {
		answers(t, conn, before, nil)
		for _, query := range []string{
			"SELECT u, COUNT(*) FROM e GROUP BY u ORDER BY u LIMIT 10",
			"SELECT u, AVG(v) + 1, GROUP_CONCAT(v ORDER BY v), COUNT(DISTINCT day) FROM e GROUP BY u ORDER BY u DESC LIMIT 3, 5",
			"SELECT u, day, SUM(v) FROM e WHERE u > 100 GROUP BY day, u ORDER BY u DESC, day DESC LIMIT 10",
			"SELECT day, u FROM e WHERE u >= 7 GROUP BY day, u HAVING COUNT(*) > 0 ORDER BY u, day LIMIT 10",
			"SELECT DISTINCT u FROM e ORDER BY u LIMIT 10",
			"SELECT COUNT(*) FROM (SELECT DISTINCT day, u FROM e LIMIT 10) few",
			"SELECT COUNT(*) FROM u GROUP BY name LIMIT 10",
			"SELECT u.id, name, COUNT(e.id) FROM u LEFT JOIN e ON e.u = u.id GROUP BY u.id, name ORDER BY u.id LIMIT 10",
			"SELECT u.id, SUM(v) FROM u JOIN e ON e.u = u.id GROUP BY u.id ORDER BY name DESC, u.id DESC LIMIT 10",
		} {
			plan := compare(query)
			assert.Less(t, sumOf(t, scannedRows, plan), 1000, "%s\n%s", query, strings.Join(plan, "\n"))
		}
		// Eager aggregation would group all of e before the join. It needs more rows unless the thresholds are off.
		const page = "EXPLAIN ANALYZE FORMAT=ROW SELECT u.id, SUM(v) FROM u JOIN e ON e.u = u.id GROUP BY u.id ORDER BY u.id LIMIT 3"
		plan := answers(t, conn, "SET scree_disabled_optimizations = 'size_thresholds'", []string{page})[0]
		assert.Less(t, sumOf(t, scannedRows, plan), 1000, strings.Join(plan, "\n"))
		// The first group has most rows, and HAVING rejects all groups. The index is not read to its end.
		for _, query := range []string{
			"SELECT rare, SUM(v) FROM e GROUP BY rare ORDER BY rare LIMIT 2",
			"SELECT u FROM e GROUP BY u HAVING SUM(v) % 4 = 5 OR SUM(v) LIKE 'x%' ORDER BY u LIMIT 1",
		} {
			plan := compare(query)
			assert.Contains(t, strings.Join(plan, "\n"), "FirstGroups", query)
			assert.Less(t, sumOf(t, lookedUp, plan), 1000, "%s\n%s", query, strings.Join(plan, "\n"))
		}
	}
}
