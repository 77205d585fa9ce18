package sql

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestPlansByStatistics checks that plans chosen after ANALYZE have the expected shape and return the same rows as before it.
func TestPlansByStatistics(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF")
	c.Exec("CREATE TABLE sale (item INT, n INT, day DATE, mode CHAR(4) COLLATE utf8mb4_bin, price DECIMAL(8,2), " +
		"PRIMARY KEY (item, n))")
	c.Exec("CREATE TABLE item (id INT PRIMARY KEY, kind INT, since DATE)")
	date := func(days int) string { return time.Date(2020, 1, 1+days, 0, 0, 0, 0, time.UTC).Format("'2006-01-02'") }
	insertMany(c, "sale", 80_000, func(i int) string {
		day, price := date(i%100), fmt.Sprintf("%d.25", i%50)
		if i%100 == 7 {
			day = "NULL"
		}
		if i%50 == 3 {
			price = "NULL"
		}
		return fmt.Sprintf("(%d, %d, %s, '%s', %s)", i/10, i, day, []string{"air", "AIR", "rail"}[i%3], price)
	})
	insertMany(c, "item", 8000, func(i int) string { return fmt.Sprintf("(%d, %d, %s)", i, i%8, date(i%90)) })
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
		got := answers(t, conn, "DO 1", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		require.Equal(t, want[query], got[:1], query)
		require.Regexp(t, plan, strings.Join(got[1], "\n"), query)
	}
}
