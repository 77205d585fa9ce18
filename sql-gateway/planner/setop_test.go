package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// INTERSECT and EXCEPT return the same rows as EXISTS and NOT EXISTS with NULL-safe comparisons.
func TestIntersectAndExceptMatchExists(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(t)
		w.ddl("CREATE TABLE l (a INT, b VARCHAR(9), c DECIMAL(5,1))")
		w.ddl("CREATE TABLE r (a INT, b VARCHAR(9) NOT NULL, c DECIMAL(7,3))")
		w.insert("l", drawRows(rt, "l", 3, 15, true)...)
		w.insert("r", drawRows(rt, "r", 3, 15, false)...)
		w.rows["l"], w.rows["r"] = 1e5, rapid.SampledFrom([]float64{10, 1e5, 1e9}).Draw(rt, "rows")
		columns := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "b", "c"}), 1, 3, rapid.ID[string]).Draw(rt, "columns")
		var equal []string
		for _, c := range columns {
			equal = append(equal, fmt.Sprintf("l.%s <=> r.%s", c, c))
		}
		list, filter := strings.Join(columns, ", "), rapid.SampledFrom([]string{"TRUE", "a > 2", "b = '3'"}).Draw(rt, "filter")
		op := rapid.SampledFrom([]string{"INTERSECT", "EXCEPT"}).Draw(rt, "operation")
		exists := map[string]string{"INTERSECT": "EXISTS", "EXCEPT": "NOT EXISTS"}[op]
		sql := fmt.Sprintf("SELECT %s FROM l WHERE %s %s SELECT %s FROM r", list, filter, op, list)
		run := func(sql string) []string {
			rows, err := w.query(sql)
			require.NoError(rt, err, sql)
			for i, row := range rows { // strip zero fractions: the result has the larger scale of the two inputs
				fields := strings.Split(row, "\t")
				for k, f := range fields {
					if before, digits, ok := strings.Cut(f, "."); ok && strings.Trim(digits, "0") == "" {
						fields[k] = before
					}
				}
				rows[i] = strings.Join(fields, "\t")
			}
			slices.Sort(rows)
			return rows
		}
		want := run(fmt.Sprintf("SELECT DISTINCT %s FROM l WHERE (%s) AND %s (SELECT 1 FROM r WHERE %s)",
			list, filter, exists, strings.Join(equal, " AND ")))
		require.Equal(rt, want, run(sql), sql)
	})
}
