package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Early projection computes an expression over a small table before the join, and does not change the result. The reference plan is
// made with statistics in which all tables are large.
func TestEarlyProjectionPreservesResults(t *testing.T) {
	moved := 0
	rapid.Check(t, func(rt *rapid.T) {
		facts := drawRows(rt, "f", 2, 20, true)
		for i, r := range facts {
			facts[i] = fmt.Sprintf("%d|%s", i, r)
		}
		w := newStar(t, facts, drawRows(rt, "d", 2, 8, true), drawRows(rt, "e", 2, 8, false))
		expr := func() string {
			return rapid.SampledFrom([]string{
				"d.y > 2", "d.x = 1 OR d.y IS NULL", "IFNULL(d.y, 7)", "CASE WHEN d.y > 2 THEN f.b END",
				"CASE d.y WHEN 1 THEN f.b WHEN 2 THEN d.x ELSE e.y END",
				"IF(d.y IN (1, 2, NULL), f.a, 0)", "d.y + e.y", "COALESCE(e.y > 1, d.y = 3)", "f.a > 2", "NOT d.y <=> NULL", "d.y / d.x",
			}).Draw(rt, "expression")
		}
		first := rapid.SampledFrom([]string{"JOIN", "LEFT JOIN"}).Draw(rt, "first")
		second := rapid.SampledFrom([]string{"JOIN", "LEFT JOIN"}).Draw(rt, "second")
		from := fmt.Sprintf(" FROM f %s d ON f.a = d.x %s e ON f.b = e.x", first, second)
		sql := fmt.Sprintf("SELECT SUM(%s), COUNT(%s), MAX(%s)%s", expr(), expr(), expr(), from)
		if rapid.Bool().Draw(rt, "grouped") {
			key := expr()
			sql = fmt.Sprintf("SELECT %s, SUM(%s), COUNT(%s)%s GROUP BY %s", key, expr(), expr(), from, key)
			sql += rapid.SampledFrom([]string{"", " WITH ROLLUP", " HAVING COUNT(*) > 1"}).Draw(rt, "above")
		}
		run := func(small float64) (plan string, rows []string) {
			w.rows["d"], w.rows["e"] = small, small
			q, err := w.plan(sql)
			require.NoError(rt, err, sql)
			rows, err = w.query(sql)
			require.NoError(rt, err, sql)
			slices.Sort(rows)
			return explainText(q), rows
		}
		plan, got := run(1000)
		_, want := run(1e7)
		require.Equal(rt, want, got, "%s\n%s", sql, plan)
		if strings.Contains(plan, "Projection") && strings.Contains(plan, "(Build)") {
			moved++
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, moved)
	}
}

// Sum factoring derives SUM(a + 1), SUM(a - 7) and so on from one sum. Each result equals that of the aggregate queried alone.
func TestSumFactoringPreservesResults(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		w.ddl("CREATE TABLE t (a INT, b SMALLINT, c BIGINT, u INT UNSIGNED)")
		w.insert("t", drawRows(rt, "t", 4, 20, true)...)
		sums := rapid.SliceOfN(rapid.SampledFrom([]string{
			"SUM(a + 1)", "SUM(a - 7)", "SUM(5 + a)", "SUM(a)", "SUM(9 - a)",
			"SUM(b + 100000)", "SUM(b - 1)", "SUM(c + 1)", "SUM(c + 2)",
			"SUM(u + 1)", "SUM(u + 3)", "SUM(DISTINCT a + 1)", "AVG(a + 1)", "COUNT(a)", "SUM(a + NULL)", "SUM(a + 0.5)", "SUM(a + b)",
		}), 2, 6).Draw(rt, "sums")
		from := rapid.SampledFrom([]string{
			"", " WHERE a > 3", " GROUP BY b", " GROUP BY b WITH ROLLUP", " GROUP BY b HAVING SUM(a + 2) > SUM(a + 1)",
		}).Draw(rt, "from")
		run := func(list string) []string {
			rows, err := w.query("SELECT " + list + " FROM t" + from)
			require.NoError(rt, err)
			return rows
		}
		columns := make([][]string, len(sums))
		for i, s := range sums {
			columns[i] = run(s)
		}
		together := run(strings.Join(sums, ", "))
		for i, s := range sums {
			var own []string
			for _, row := range together {
				own = append(own, strings.Split(row, "\t")[i])
			}
			slices.Sort(own)
			slices.Sort(columns[i])
			require.Equal(rt, columns[i], own, "%s of %v%s", s, sums, from)
		}
	})
}

// Semi-join reduction restricts a grouping on the right side of a join to the keys of a small table, and does not change the
// result. The reference plan is made with statistics in which no table is small.
func TestSemiJoinReductionPreservesResults(t *testing.T) {
	reduced := 0
	rapid.Check(t, func(rt *rapid.T) {
		facts := drawRows(rt, "f", 2, 20, true)
		for i, r := range facts {
			facts[i] = fmt.Sprintf("%d|%s", i, r)
		}
		w := newStar(t, facts, drawRows(rt, "d", 2, 8, true), drawRows(rt, "e", 2, 8, false))
		filter := rapid.SampledFrom([]string{"d.y = 1", "d.y > 3", "d.y IS NULL"}).Draw(rt, "filter")
		const grouped = "(SELECT a k, COUNT(*) c, SUM(b) s FROM f GROUP BY a)"
		sql := rapid.SampledFrom([]string{
			"SELECT f.id, d.y, v.c, v.s FROM f JOIN d ON f.a = d.x LEFT JOIN " + grouped + " v ON v.k = f.a WHERE ",
			"SELECT f.id, v.c FROM f JOIN d ON f.a = d.x LEFT JOIN e ON e.x = f.b LEFT JOIN " +
				grouped + " v ON v.k = d.x AND v.c > f.b WHERE ",
			"SELECT f.id, (SELECT COUNT(*) FROM f g WHERE g.a = f.a) FROM f JOIN d ON f.a = d.x WHERE ",
			"SELECT f.id FROM f JOIN d ON f.a = d.x WHERE NOT EXISTS (SELECT 1 FROM " + grouped + " v WHERE v.k = f.a AND v.c > 2) AND ",
			"SELECT f.id FROM f JOIN d ON f.a = d.x WHERE (EXISTS (SELECT 1 FROM " +
				grouped + " v WHERE v.k = f.a AND v.c > 1) OR f.b = 2) AND ",
		}).Draw(rt, "query") + filter
		run := func(small float64) (plan string, rows []string) {
			w.rows["d"] = small
			q, err := w.plan(sql)
			require.NoError(rt, err, sql)
			rows, err = w.query(sql)
			require.NoError(rt, err, sql)
			slices.Sort(rows)
			return explainText(q), rows
		}
		plan, got := run(1000)
		whole, want := run(1e7)
		require.Equal(rt, want, got, "%s\n%s", sql, plan)
		if strings.Count(plan, "table:d ") > strings.Count(whole, "table:d ") {
			reduced++
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, reduced)
	}
}
