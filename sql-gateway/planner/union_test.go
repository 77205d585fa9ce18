package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// drawUnionQuery draws a query with joins to small tables, subqueries and groupings. FACTS is the placeholder for its fact table.
func drawUnionQuery(t *rapid.T) string {
	from, last := "FACTS u", "u.b"
	for _, table := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"d", "e"}), 0, 2, rapid.ID[string]).Draw(t, "tables") {
		kind := rapid.SampledFrom([]string{"JOIN", "JOIN", "LEFT JOIN"}).Draw(t, "kind")
		on := rapid.SampledFrom([]string{
			"u.a = T.x", "u.b = T.y AND u.a = T.x", "u.a + 1 = T.x AND u.b > T.y", "u.a <=> T.y", "u.ty = T.x AND T.y < 4",
		}).Draw(t, "on")
		from += " " + kind + " " + table + " ON " + strings.ReplaceAll(on, "T.", table+".")
		last = table + ".y"
	}
	where := rapid.SampledFrom([]string{
		"TRUE", "u.b IN (SELECT y FROM d)", "u.b NOT IN (SELECT y FROM d)", "u.a > 2 OR u.b IN (SELECT y FROM d)",
		"u.ty = 2", last + " > 1",
		"EXISTS (SELECT 1 FROM d d2 WHERE d2.x = u.a AND d2.y > u.b)", "NOT EXISTS (SELECT 1 FROM d d2 WHERE d2.x = u.a)",
		last + " IS NULL",
	}).Draw(t, "where")
	from += " WHERE " + where
	switch rapid.IntRange(0, 7).Draw(t, "above") {
	case 0:
		return "SELECT COUNT(*), COUNT(" + last + "), SUM(" + last + "), MIN(u.a), AVG(u.b), MAX(u.name) FROM " + from
	case 1:
		return "SELECT u.a, u.ty, COUNT(" + last + "), MAX(u.id), AVG(u.b) FROM " + from + " GROUP BY u.a, u.ty"
	case 2:
		return "SELECT u.name, COUNT(*), SUM(u.id) FROM " + from + " GROUP BY u.name HAVING COUNT(*) > 1"
	case 3:
		return "SELECT " + last + ", COUNT(DISTINCT u.a) FROM " + from + " GROUP BY " + last
	case 4:
		return "SELECT u.a, " + last + ", SUM(u.b), AVG(u.id) FROM " + from + " GROUP BY u.a, " + last + " WITH ROLLUP"
	case 5:
		return "SELECT DISTINCT u.a, " + last + " FROM " + from
	case 6:
		return "SELECT COUNT(*) FROM (SELECT u.id, " + last + " FROM " + from + " LIMIT 3) x"
	default:
		return "SELECT u.id, u.a, u.b, u.ty, u.name, " + last + " FROM " + from
	}
}

// A query returns the same rows over a UNION ALL as over one table with all of its rows, also when joins and aggregations are
// pushed into each operand and run on the stores.
func TestPushdownBelowUnionPreservesResults(t *testing.T) {
	pushed := 0
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		w.ddl("CREATE TABLE f (id INT PRIMARY KEY, a INT, b INT)")
		w.ddl("CREATE TABLE g (id INT PRIMARY KEY, a INT, b INT)")
		w.ddl("CREATE TABLE both_of (id INT, a INT, b INT, ty INT, name VARCHAR(10))")
		w.ddl("CREATE TABLE d (x INT, y INT)")
		w.ddl("CREATE TABLE e (x INT NOT NULL, y INT)")
		var all []string
		for i, table := range []string{"f", "g"} {
			for id, row := range drawRows(rt, table, 2, 15, true) {
				w.insert(table, fmt.Sprintf("%d|%s", id, row))
				b := row
				if a, _, _ := strings.Cut(row, "|"); i == 1 {
					b = a + "|NULL"
				}
				all = append(all, fmt.Sprintf("%d|%s|%d|%s", id, b, i+1, []string{"first", "second"}[i]))
			}
		}
		w.insert("both_of", all...)
		w.insert("d", drawRows(rt, "d", 2, 8, true)...)
		w.insert("e", drawRows(rt, "e", 2, 8, false)...)
		w.rows["f"], w.rows["g"], w.rows["both_of"], w.rows["d"], w.rows["e"] = 1e6, 2e6, 3e6, 1000, 500
		sql := drawUnionQuery(rt)
		run := func(facts string) []string {
			rows, err := w.query(strings.Replace(sql, "FACTS", facts, 1))
			require.NoError(rt, err, sql)
			slices.Sort(rows)
			return rows
		}
		w.given = 0
		got := run("(SELECT id, a, b, 1 ty, 'first' name FROM f UNION ALL SELECT id, a, NULL, 2, 'second' FROM g)")
		pushed += w.given
		require.Equal(rt, run("both_of"), got, sql)
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, pushed, "no join ran on the stores")
	}
}
