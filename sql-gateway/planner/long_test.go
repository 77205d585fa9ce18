package planner

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Doubling the length of a statement about doubles the planning work, measured in allocations.
func TestPlanningIsLinearInStatementLength(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c VARCHAR(20), KEY (a, b))")
	list := func(n int, separator, format string) string {
		parts := make([]string, n)
		for i := range parts {
			parts[i] = strings.ReplaceAll(format, "?", fmt.Sprint(i+1))
		}
		return strings.Join(parts, separator)
	}
	for name, text := range map[string]func(n int) string{
		"UNION ALL": func(n int) string { return list(n, " UNION ALL ", "SELECT ?, 'x?'") },
		"UNION":     func(n int) string { return list(n, " UNION ", "SELECT id, a FROM t WHERE id = ?") },
		"derived UNION": func(n int) string {
			return "SELECT * FROM (" + list(n, " UNION ALL ", "SELECT ? AS a") + ") u WHERE a > 5"
		},
		"rows IN, by key": func(n int) string { return "SELECT * FROM t WHERE (a, b) IN (" + list(n, ", ", "(?, ?)") + ")" },
		"rows IN":         func(n int) string { return "SELECT * FROM t WHERE (b, c) IN (" + list(n, ", ", "(?, 'x?')") + ")" },
		"AND":             func(n int) string { return "SELECT * FROM t WHERE " + list(n, " AND ", "b <> ?") },
		"OR":              func(n int) string { return "SELECT * FROM t WHERE " + list(n, " OR ", "a > ? AND b < ?") },
		"CASE":            func(n int) string { return "SELECT CASE b " + list(n, " ", "WHEN ? THEN 'x?'") + " END FROM t" },
	} {
		work := func(n int) float64 {
			stmt := text(n)
			_, err := w.plan(stmt)
			require.NoError(t, err)
			return testing.AllocsPerRun(1, func() { _, _ = w.plan(stmt) }) // planning succeeded above
		}
		one, two := work(200), work(400)
		require.Less(t, two, 2.5*one, name)
	}
}
