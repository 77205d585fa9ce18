package planner

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// A plan costs at least as much as each of its operators, and a selective index read costs less than a full scan.
func TestCostsAreCumulativeAndFavorIndexes(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b INT, KEY (a))")
	w.rows["t"] = 100_000
	costs := func(sql string) (list []float64) {
		q, err := w.plan(sql)
		require.NoError(t, err)
		header, rows := q.ExplainVerbose(nil)
		require.Equal(t, []string{"id", "estRows", "estCost", "task", "access object", "operator info"}, header)
		for _, row := range rows {
			cost, err := strconv.ParseFloat(row[2], 64)
			require.NoError(t, err)
			list = append(list, cost)
		}
		return list
	}
	byIndex, all := costs("SELECT SUM(b) FROM t WHERE a = 7"), costs("SELECT SUM(b) FROM t IGNORE INDEX (a) WHERE a = 7")
	require.Less(t, 10*byIndex[0], all[0])
	for _, plan := range [][]float64{byIndex, all, costs("SELECT * FROM t x JOIN t y ON x.a = y.b ORDER BY x.b")} {
		for _, part := range plan {
			require.Positive(t, part)
			require.LessOrEqual(t, part, plan[0])
		}
	}
}
