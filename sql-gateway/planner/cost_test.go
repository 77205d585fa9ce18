package planner

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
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

// A covering index range is preferred to a scan of all rows, even if the statistics say that it contains all of them.
func TestCoveringRangeIsPreferredToFullScan(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, KEY (a))")
	w.analyzeColumns(1000, frequent(t, 1000, 0))
	for list, want := range map[string]string{"COUNT(*)": "IndexRangeScan", "SUM(b)": "TableFullScan"} {
		q, err := w.plan("SELECT " + list + " FROM analyzed WHERE a <= 200")
		require.NoError(t, err)
		require.Contains(t, explainText(q), want)
	}
}

// frequent returns the statistics of a column whose partial sample had only the given ascending values, each in as many rows.
func frequent(t *testing.T, rows float64, values ...int64) *statistics.Column {
	c := &statistics.Column{Distinct: float64(len(values) + 1), Histogram: statistics.Histogram{Min: histogramKey(t, values[0])}}
	for _, v := range values {
		c.Buckets = append(c.Buckets,
			statistics.Bucket{Upper: histogramKey(t, v), Rows: rows / float64(len(values)), Distinct: 1, Single: true})
	}
	return c
}

// analyzeColumns sets the statistics of the table "analyzed", from its second column on.
func (w *world) analyzeColumns(rows int64, columns ...*statistics.Column) {
	table, err := w.Table(w.db, "analyzed")
	require.NoError(w.t, err)
	w.rows["analyzed"] = float64(rows)
	w.values[table.ID] = &statistics.Table{Rows: rows, Columns: map[int64]*statistics.Column{}}
	for i, c := range columns {
		w.values[table.ID].Columns[table.Columns[i+1].ID] = c
	}
}
