package planner

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests show that the work for a statement grows no faster than its text and its data. They measure allocations.

// allocated returns the bytes that f allocates.
func allocated(f func()) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// numbered joins n copies of format, in which %[1]d counts from 0 and %[2]d from 1.
func numbered(n int, separator, format string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.NewReplacer("%[1]d", fmt.Sprint(i), "%[2]d", fmt.Sprint(i+1)).Replace(format)
	}
	return strings.Join(parts, separator)
}

// Each view doubles the expression of the one below, if it is inlined.
func TestNestedViewsDoNotGrowExponentially(t *testing.T) {
	const shallow, deep = 13, 17
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, v BIGINT)")
	w.insert("t", "1|1", "2|0")
	for name, level := range map[string]string{
		"twice":   "SELECT id, v + v AS v, u FROM %s",
		"crossed": "SELECT id, v + u AS v, u + v AS u FROM %s",
		"grouped": "SELECT id, v + v AS v, 0 AS u FROM %s GROUP BY id, v + v",
	} {
		w.ddl("CREATE VIEW " + name + "0 AS SELECT id, v, v AS u FROM t")
		for i := range deep {
			w.ddl(fmt.Sprintf("CREATE VIEW %s%d AS ", name, i+1) + fmt.Sprintf(level, fmt.Sprint(name, i)))
		}
		for _, query := range []string{
			"SELECT v FROM %s WHERE id = 1", "SELECT v FROM %s WHERE v > 0", "SELECT SUM(v) FROM %s",
			"SELECT v FROM %s ORDER BY v DESC LIMIT 1", "SELECT v FROM %s UNION ALL SELECT v FROM t ORDER BY 1 DESC LIMIT 1",
			"SELECT v FROM %s EXCEPT SELECT v FROM t",
			"SELECT MAX(x.v) FROM (SELECT id, v FROM %s UNION ALL TABLE t) x JOIN t USING (id)",
		} {
			work := func(depth int) float64 {
				return allocated(func() {
					rows, err := w.query(fmt.Sprintf(query, fmt.Sprint(name, depth)))
					require.NoError(t, err)
					require.Equal(t, []string{fmt.Sprint(1 << depth)}, rows, "%s: %s", name, query)
				})
			}
			require.Less(t, work(deep), 3*work(shallow), "%s: %s", name, query)
		}
	}
	update := func(depth int) float64 {
		return allocated(func() {
			_, err := w.plan(fmt.Sprintf("UPDATE twice%d SET id = v WHERE id = 1", depth))
			require.NoError(t, err)
		})
	}
	require.Less(t, update(deep), 3*update(shallow))
}

func TestJSONTableDoesNotRepeatItsDocument(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, doc TEXT)")
	for _, n := range []int{1000, 5000} {
		w.insert("t", fmt.Sprintf("%d|[%s]", n, numbered(n, ",", "%[2]d")))
	}
	for _, join := range []string{"JOIN", "LEFT JOIN"} {
		work := func(n int) float64 {
			text := fmt.Sprintf(
				"SELECT SUM(j.i), MIN(id) FROM t %s JSON_TABLE(doc, '$[*]' COLUMNS (i INT PATH '$')) j ON TRUE WHERE id = %d", join, n)
			return allocated(func() {
				rows, err := w.query(text)
				require.NoError(t, err)
				require.Equal(t, []string{fmt.Sprintf("%d\t%d", n*(n+1)/2, n)}, rows)
			})
		}
		require.Less(t, work(5000), 10*work(1000), join)
	}
	beside := func(n int) float64 {
		text := fmt.Sprintf("SELECT d->>'$[1]', i FROM (SELECT CAST(doc AS JSON) AS d FROM t WHERE id = %d) x, "+
			"JSON_TABLE(d, '$[*]' COLUMNS (i INT PATH '$')) j WHERE i > d->'$[2]'", n)
		return allocated(func() {
			rows, err := w.query(text)
			require.NoError(t, err)
			require.Len(t, rows, n-3)
			require.Equal(t, "2\t4", rows[0])
		})
	}
	require.Less(t, beside(5000), 10*beside(1000))
}

// Each join of the chain adds a table's column to one row. The joins before it need not copy that row.
func TestChainOfJoinsPassesItsRowOn(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, next INT, name VARCHAR(9))")
	w.insert("t", strings.Split(numbered(50, ",", "%[1]d|%[2]d|n%[1]d"), ",")...)
	w.rows["t"] = 100_000
	for _, join := range []string{"JOIN", "LEFT JOIN"} {
		text := func(n, first int) string {
			return fmt.Sprintf("SELECT %s FROM t t0 %s WHERE t0.id = %d", numbered(n, ", ", "t%[2]d.name"),
				numbered(n, " ", join+" t t%[2]d ON t%[2]d.id = t%[1]d.next"), first)
		}
		work := func(n int) float64 {
			rows, err := w.query(text(n, 0))
			require.NoError(t, err)
			require.Equal(t, []string{numbered(n, "\t", "n%[2]d")}, rows)
			q, err := w.plan(text(n, 0))
			require.NoError(t, err)
			return testing.AllocsPerRun(1, func() {
				op, err := q.Open(t.Context(), w)
				require.NoError(t, err)
				_, err = op.Next(t.Context())
				require.NoError(t, err)
				require.NoError(t, op.Close())
			})
		}
		require.Less(t, work(40), 5*work(10), join)
		rows, err := w.query(text(3, 48))
		require.NoError(t, err)
		require.Equal(t, map[string][]string{"LEFT JOIN": {"n49\t\\N\t\\N"}}[join], rows)
	}
}

// A scope with many names finds them through an index, which must report the same ambiguities.
func TestNamesInWideScopes(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (" + numbered(40, ", ", "c%[1]d INT") + ")")
	w.insert("t", numbered(40, "|", "%[1]d"))
	list := "SELECT " + numbered(40, ", ", "a.C%[1]d")
	rows, err := w.query(list + ", c7 FROM t a JOIN t b USING (c7)")
	require.NoError(t, err)
	require.Equal(t, []string{numbered(40, "\t", "%[1]d") + "\t7"}, rows)
	_, err = w.plan(list + ", c8 FROM t a JOIN t b USING (c7)")
	require.ErrorContains(t, err, "ambiguous")
	_, err = w.plan(list + ", c40 FROM t a")
	require.ErrorContains(t, err, "Unknown column")
}
