package sql

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/testcluster"
)

// TestPlansByStatistics checks that plans chosen after ANALYZE have the expected shape and return the same rows as before it.
func TestPlansByStatistics(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF")
	c.Exec("CREATE TABLE sale (item INT, n INT, day DATE, mode CHAR(4) COLLATE utf8mb4_bin, price DECIMAL(8,2), " +
		"PRIMARY KEY (item, n))")
	c.Exec("CREATE TABLE item (id INT PRIMARY KEY, kind INT, since DATE)")
	insertMany(c, "sale", 80_000, func(i int) string {
		return fmt.Sprintf("(%d, %d, DATE '2020-01-01' + INTERVAL NULLIF(%d, 7) DAY, '%s', NULLIF(%d.25, 3.25))", i/10, i,
			i%100, []string{"air", "AIR", "rail"}[i%3], i%50)
	})
	insertMany(c, "item", 8000, func(i int) string {
		return fmt.Sprintf("(%d, %d, DATE '2020-01-01' + INTERVAL %d DAY)", i, i%8, i%90)
	})
	conn, err := c.DB.Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	plans := map[string]string{
		"SELECT DATE_FORMAT(day, '%Y-%m'), UPPER(mode), COUNT(*), COUNT(price), AVG(price), MAX(n) " +
			"FROM sale GROUP BY 1, 2 ORDER BY 1, 2": `cop\[scree\].*group by:sale.day, sale.mode`,
		// An underestimate selects an index join. It has too many keys, so it scans the inner table with a runtime filter.
		"SELECT COUNT(*), SUM(price) FROM item LEFT JOIN sale ON sale.item = item.id " +
			"WHERE kind + 0 = 1 AND id + kind < 9000 AND id * 2 > kind " +
			"AND id > (SELECT MIN(kind) FROM item)": `IndexHashJoin(?s:.*)Selection_\d+\t[\d.]+\t10000\tcop`,
		"SELECT r, COUNT(*) FROM (SELECT day, RANK() OVER (PARTITION BY day ORDER BY mode) r FROM sale) s " +
			"JOIN item ON day = since WHERE id IN (3, 4) GROUP BY r ORDER BY r": `Sort_\d+\t[\d.]+\t1600\t`,
	}
	want := map[string][][]string{}
	for query := range plans {
		want[query] = answers(t, conn, "DO 1", []string{query})
	}
	c.Exec("ANALYZE TABLE sale, item")
	for query, plan := range plans {
		got := answers(t, conn, "DO 1", []string{query, "EXPLAIN ANALYZE " + query})
		require.Equal(t, want[query], got[:1], query)
		require.Regexp(t, plan, strings.Join(got[1], "\n"), query)
	}
}
