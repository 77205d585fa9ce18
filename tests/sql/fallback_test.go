package sql

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestFirstRowsGiveUp checks each kind of plan that relies on a LIMIT to end it early. If the matches come late, it must give up
// before it has read everything, and return the rows of the plan for the whole query. If they come early, that plan must not run.
func TestFirstRowsGiveUp(t *testing.T) {
	parallel(t)
	const rows = 15_000
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE band (n INT PRIMARY KEY)", "CREATE TABLE owner (id INT PRIMARY KEY, age INT)",
		"CREATE TABLE e (id INT PRIMARY KEY, at INT, age INT, tag INT, owner INT, KEY (at, tag), KEY (tag))")
	insertMany(c, "band", 25, func(i int) string { return fmt.Sprintf("(%d)", i) })
	insertMany(c, "owner", rows, func(i int) string { return fmt.Sprintf("(%d, %d)", i, i*10/rows) })
	insertMany(c, "e", rows, func(i int) string { return fmt.Sprintf("(%d, %[1]d, %d, %d, %[1]d)", i, i*10/rows, i/120) })
	c.Exec("ANALYZE TABLE band, owner, e")
	conn := sqltest.Connect(t, c.DB)
	run := func(query string) (first, fallback []string) {
		const disable = "SET scree_disabled_optimizations = "
		want := answers(t, conn, disable+"'sort_elimination,batched_join,ordered_aggregation'", []string{query})
		got := answers(t, conn, disable+"''", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		require.Equal(t, want[0], got[0], query)
		before, after, _ := strings.Cut(strings.Join(got[1], "\n"), "(Fallback)")
		return strings.Split(before, "\n"), strings.Split(after, "\n")
	}
	read := regexp.MustCompile(`(?:Index\w+Scan|TableRowIDScan|BatchScan)_\S+\t[\d.]+\t(\d+)\t`)
	for _, c := range []struct {
		query       string
		early, late int
	}{
		{"SELECT id FROM e WHERE age = %d ORDER BY at LIMIT 3", 0, 9},
		{"SELECT id FROM e WHERE age = %d ORDER BY at DESC LIMIT 2, 3", 9, 0},
		{"SELECT MIN(at) FROM e WHERE age = %d", 0, 9},
		{"SELECT at FROM e WHERE tag = %d ORDER BY at LIMIT 1", 0, 124},
		{"SELECT age FROM e WHERE id BETWEEN %d AND %[1]d + 2000 ORDER BY at LIMIT 1", 0, 12_000},
		{"SELECT e.id FROM e JOIN owner o ON o.id = e.owner WHERE o.age = %d ORDER BY at LIMIT 3", 0, 9},
		{"SELECT at, COUNT(*) FROM e WHERE age = %d GROUP BY at ORDER BY at LIMIT 3", 0, 9},
	} {
		first, fallback := run(fmt.Sprintf(c.query, c.late))
		assert.Less(t, sumOf(t, read, first), rows*3/4, "%s\n%s", c.query, strings.Join(first, "\n"))
		assert.Positive(t, sumOf(t, scannedRows, fallback), c.query)
		first, fallback = run(fmt.Sprintf(c.query, c.early))
		assert.Less(t, sumOf(t, scannedRows, append(first, fallback...)), 1000, "%s\n%s", c.query, strings.Join(first, "\n"))
	}
	// One batch of bands matches all rows, which would be joined and sorted in the gateway.
	first, _ := run("SELECT n, COUNT(*) FROM e JOIN band ON e.id >= n * 1000 AND e.id < (n + 1) * 1000 GROUP BY n ORDER BY n LIMIT 3")
	assert.NotContains(t, strings.Join(first, "\n"), "BatchedJoin")
}
