package planner

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/invariants"
)

// These tests show that the work for a statement grows no faster than its text and its data. They measure allocations.

// withoutInvariants disables the assertions, which copy every batch, until restore is called.
func withoutInvariants() (restore func()) {
	enabled := invariants.Enabled
	invariants.Enabled = false
	return func() { invariants.Enabled = enabled }
}

// allocated returns the bytes that f allocates.
func allocated(f func()) float64 {
	defer withoutInvariants()()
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

const jsonItems = " JSON_TABLE(doc, '$[*]' COLUMNS (i INT PATH '$')) j "

// Functions of a document are evaluated once, whichever operator above JSON_TABLE uses them.
func TestFunctionsBesideJSONTableRunOnce(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, doc TEXT)")
	for _, n := range []int{200, 2000} {
		w.insert("t", fmt.Sprintf("%d|[%s]", n, numbered(n, ",", "%[2]d")))
	}
	const left = "t LEFT JOIN" + jsonItems
	for _, join := range []string{"t JOIN" + jsonItems, left + "ON TRUE", left + "ON i > 0"} {
		for _, query := range []string{
			"SELECT MAX(JSON_LENGTH(doc)) FROM %s WHERE id = %d",
			"SELECT i FROM %s WHERE id = %d AND i = JSON_VALUE(doc, '$[last]' RETURNING SIGNED)",
			"SELECT JSON_LENGTH(doc) FROM %s WHERE id = %d ORDER BY i DESC LIMIT 1",
			"SELECT LEAST(COUNT(*), JSON_LENGTH(doc)) FROM %s WHERE id = %d GROUP BY id",
			"SELECT COUNT(*) FROM %s WHERE id = %d GROUP BY JSON_VALUE(doc, '$.missing')",
			"SELECT DISTINCT MAX(JSON_LENGTH(doc)) OVER (ORDER BY i) FROM %s WHERE id = %d",
			"SELECT MAX(JSON_LENGTH(doc)) FROM %s JOIN (SELECT id AS k FROM t) o ON k = i WHERE id = %d",
			"SELECT SUM(k) FROM %s, JSON_TABLE(doc->'$[0]', '$' COLUMNS (k INT PATH '$')) o WHERE id = %d",
		} {
			work := func(n int) float64 {
				return allocated(func() {
					rows, err := w.query(fmt.Sprintf(query, join, n))
					require.NoError(t, err)
					require.Equal(t, []string{fmt.Sprint(n)}, rows)
				})
			}
			assert.Less(t, work(2000), 20*work(200), "%s: %s", join, query)
		}
	}
}

// A call that uses both a document and a column of its JSON_TABLE does not copy the document for each row.
func TestCallsWithDocumentAndItemDoNotCopy(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, doc TEXT)")
	w.ddl("CREATE TABLE one (k INT PRIMARY KEY)")
	w.insert("one", "0")
	const small, large = 1200, 3600
	for _, n := range []int{small, large} {
		w.insert("t", fmt.Sprintf("%d|[%s]", n, numbered(n, ",", "%[2]d")))
	}
	const item, left = "JSON_EXTRACT(doc, CONCAT('$[', i - 1, ']'))", "t LEFT JOIN" + jsonItems
	for _, join := range []string{"t JOIN" + jsonItems, left + "ON TRUE", left + "ON i > 0"} {
		for _, query := range []string{
			"SELECT MAX(CAST(" + item + " AS SIGNED)) FROM %s WHERE id = %d",
			"SELECT COUNT(*) FROM %s WHERE id = %d AND " + item + " = i",
			"SELECT " + item + " FROM %s WHERE id = %d ORDER BY i DESC LIMIT 1",
			"SELECT MAX(CAST(" + item + " AS SIGNED)) FROM %s JOIN one ON k = i DIV 9999 WHERE id = %d",
			"SELECT COUNT(*) FROM %s JOIN one ON k = " + item + " DIV 9999 WHERE id = %d",
			"SELECT DISTINCT MAX(CAST(" + item + " AS SIGNED)) OVER (ORDER BY i DESC) FROM %s WHERE id = %d",
			"SELECT COUNT(*) FROM %s WHERE id = %d AND SUBSTRING(CAST(doc AS BINARY), i, 1) <> ''",
		} {
			work := func(n int) float64 {
				return allocated(func() {
					rows, err := w.query(fmt.Sprintf(query, join, n))
					require.NoError(t, err)
					require.Equal(t, []string{fmt.Sprint(n)}, rows)
				})
			}
			assert.Less(t, work(large), 4.5*work(small), "%s: %s", join, query)
		}
	}
}

// A function of the document fails only if a row evaluates it.
func TestFunctionsBesideJSONTableKeepTheirGuards(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, doc TEXT, other TEXT)")
	w.insert("t", "1|[1]|[7, 7]", "2|[]|bad", "3|[3]|bad")
	rows, err := w.query("SELECT id, IF(i = 1, JSON_LENGTH(other), i) FROM t LEFT JOIN" + jsonItems + "ON TRUE")
	require.NoError(t, err)
	require.Equal(t, []string{"1\t2", "2\t\\N", "3\t3"}, rows)
	_, err = w.query("SELECT JSON_LENGTH(other) FROM t," + jsonItems)
	require.ErrorContains(t, err, "Invalid JSON")
	const joined = "SELECT JSON_LENGTH(other, CONCAT('$[', i, ']')) FROM t," + jsonItems + "JOIN (SELECT id AS k FROM t) o ON k = i "
	rows, err = w.query(joined + "* 2")
	require.NoError(t, err)
	require.Equal(t, []string{"1"}, rows)
	_, err = w.query(joined)
	require.ErrorContains(t, err, "Invalid JSON")
}

// A lateral join that repeats a document returns it in small batches, and can be cancelled between them.
func TestLateralJoinBoundsItsBatches(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, doc TEXT)")
	w.insert("t", "1|["+numbered(5000, ",", "%[2]d")+"]")
	for _, on := range []string{"TRUE", "i > 0"} {
		q, err := w.plan("SELECT doc, i FROM t LEFT JOIN" + jsonItems + "ON " + on)
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		op, err := q.Open(ctx, w)
		require.NoError(t, err)
		b, err := op.Next(ctx)
		require.NoError(t, err)
		require.Less(t, b.Rows, 200)
		cancel()
		_, err = op.Next(ctx)
		require.ErrorIs(t, err, context.Canceled)
		require.NoError(t, op.Close())
	}
}

// Each virtual column doubles the expression of the one before, if it is inlined.
func TestVirtualColumnsDoNotGrowExponentially(t *testing.T) {
	const shallow, deep = 14, 18
	w := newWorld(t)
	for _, n := range []int{shallow, deep} {
		w.ddl(fmt.Sprintf("CREATE TABLE t%d (c0 BIGINT PRIMARY KEY, %s)", n, numbered(n, ", ", "c%[2]d BIGINT AS (c%[1]d + c%[1]d)")))
		w.insert(fmt.Sprint("t", n), "1"+strings.Repeat("|0", n))
	}
	for _, query := range []string{"SELECT c# FROM t#", "SELECT SUM(c#) FROM t# WHERE c# > 0", "SELECT c0 << # FROM t# WHERE c1 = 2"} {
		work := func(n int) float64 {
			return allocated(func() {
				rows, err := w.query(strings.ReplaceAll(query, "#", fmt.Sprint(n)))
				require.NoError(t, err)
				require.Equal(t, []string{fmt.Sprint(1 << n)}, rows, query)
			})
		}
		require.Less(t, work(deep), 2*work(shallow), query)
	}
}

// The pairs of a list share the comparisons of their integers.
func TestPairsInListAllocateLittle(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (a INT, b INT, PRIMARY KEY (a, b))")
	w.insert("t", "3|40", "40|3", "50|3")
	pairs := make([]string, 2000)
	for i := range pairs {
		pairs[i] = fmt.Sprintf("(%d, %d)", i%50, i/50)
	}
	perPair := testing.AllocsPerRun(1, func() {
		rows, err := w.query("SELECT * FROM t WHERE (a, b) IN (" + strings.Join(pairs, ", ") + ")")
		require.NoError(t, err)
		require.Equal(t, []string{"40\t3"}, rows)
	}) / float64(len(pairs))
	require.Less(t, perPair, 25.0)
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
			defer withoutInvariants()()
			return testing.AllocsPerRun(1, func() {
				op, err := q.Open(t.Context(), w)
				require.NoError(t, err)
				_, err = op.Next(t.Context())
				require.NoError(t, err)
				require.NoError(t, op.Close())
			})
		}
		require.Less(t, work(40), 5*work(10), join)
		require.Less(t, work(40)/40, 250.0, "allocations for each join")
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
