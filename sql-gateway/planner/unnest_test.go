package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// drawCorrelated draws a single-column subquery that is correlated with table f.
func drawCorrelated(t *rapid.T) string {
	pick := func(label string, from ...string) string { return rapid.SampledFrom(from).Draw(t, label) }
	where := func() string {
		return " WHERE " + pick("equality", "d.x = f.a", "d.x <=> f.a", "d.x + 1 = f.a", "f.b = d.y AND d.x = f.a") +
			pick("more", "", " AND d.y < f.b", " AND (d.y >= f.b OR f.b IS NULL)", " AND d.y <> f.a", " AND d.y > 1",
				" AND EXISTS (SELECT 1 FROM e WHERE e.x = d.y AND e.y > f.b)")
	}
	from := " FROM " + pick("from", "d", "d", "d JOIN e ON e.x = d.y", "d LEFT JOIN e ON e.x = d.y")
	value := pick("value", "d.y", "d.y + f.b", "IFNULL(d.y, 9)", "7", "f.b")
	switch pick("shape", "rows", "limit", "total", "having", "groups", "union", "window", "derived") {
	case "limit":
		return "SELECT " + value + " v" + from + where() + " ORDER BY d.y" + pick("direction", "", " DESC") +
			" LIMIT " + pick("limit", "1", "2", "1, 1", "0")
	case "total":
		return "SELECT " + pick("function", "COUNT(*)", "MAX(%s)", "SUM(%s) + f.a", "COUNT(DISTINCT %s)", "AVG(%s)", "BIT_AND(%s)") +
			" v" + from + where()
	case "having":
		return "SELECT COUNT(d.y) v" + from + where() + " HAVING COUNT(*) < " + pick("bound", "2", "f.b")
	case "groups":
		return "SELECT COUNT(*) v" + from + where() + " GROUP BY d.y ORDER BY 1 DESC LIMIT 1"
	case "union":
		return "SELECT " + value + " v" + from + where() + pick("union", " UNION ", " UNION ALL ") + "SELECT e.y FROM e WHERE e.x = f.b"
	case "window":
		return "SELECT SUM(d.y) OVER (" + pick("window", "", "ORDER BY d.y", "PARTITION BY d.y") + ") v" + from + where()
	case "derived":
		return "SELECT SUM(v) v FROM (SELECT d.y v" + from + where() + " ORDER BY d.y DESC LIMIT 2) two"
	}
	return "SELECT " + value + " v" + from + where()
}

// An unnested subquery returns the same result as evaluation for each outer row. The planner chooses the latter when the statistics
// say that the outer table is small.
func TestUnnestedSubqueriesMatchApply(t *testing.T) {
	unnested := 0
	rapid.Check(t, func(rt *rapid.T) {
		facts := drawRows(rt, "f", 2, 12, true)
		for i, r := range facts {
			facts[i] = fmt.Sprintf("%d|%s", i, r)
		}
		w := newStar(t, facts, drawRows(rt, "d", 2, 20, true), drawRows(rt, "e", 2, 6, false))
		for range 5 {
			outer := rapid.SampledFrom([]string{
				"f", "f", "(SELECT id, a + 1 a, b FROM f WHERE id > 1) f", "(SELECT MIN(id) id, a, MAX(b) b FROM f GROUP BY a) f",
				"(SELECT id, y a, b FROM f LEFT JOIN e ON x = a) f",
			}).Draw(rt, "outer")
			sql := rapid.SampledFrom([]string{
				"SELECT id, (@) FROM #", "SELECT id FROM # WHERE b > 0 AND (@) > 1",
				"SELECT id FROM # WHERE EXISTS (@)", "SELECT id, NOT EXISTS (@) FROM #",
				"SELECT id, v FROM #, LATERAL (@) l", "SELECT id, v FROM # LEFT JOIN LATERAL (@) l ON v <> 2",
				"SELECT id FROM # WHERE b NOT IN (SELECT v FROM (@) l)",
				"SELECT id, (@) FROM # WHERE EXISTS (@)",
			}).Draw(rt, "use")
			for sql = strings.Replace(sql, "#", outer, 1); strings.Contains(sql, "@"); {
				sql = strings.Replace(sql, "@", strings.Replace(drawCorrelated(rt), "%s", "d.y * f.b", 1), 1)
			}
			run := func(estimatedRows float64) (plan string, rows []string) {
				w.rows["f"], w.rows["e"] = estimatedRows, min(estimatedRows, 500)
				q, err := w.plan(sql)
				require.NoError(rt, err, sql)
				if rows, err = w.query(sql); err != nil {
					require.Equal(rt, "error 1242: Subquery returns more than 1 row", errorText(err), sql)
					rows = []string{"several"}
				}
				slices.Sort(rows)
				return explainText(q), rows
			}
			before, want := run(2)
			plan, got := run(1e6)
			require.Equal(rt, want, got, "%s\n%s\n%s", sql, plan, before)
			if strings.Contains(before, "Apply") && !strings.Contains(plan, "Apply") {
				unnested++
			}
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Greater(t, unnested, 50)
	}
}
