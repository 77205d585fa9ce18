package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// A plan with exchanges between stores returns the same rows when the gateway has to run it.
func TestExchangePlansRunInGateway(t *testing.T) {
	exchanges := 0
	rapid.Check(t, func(rt *rapid.T) {
		facts := drawRows(rt, "f", 2, 20, true)
		for i, r := range facts {
			facts[i] = fmt.Sprintf("%d|%s", i, r)
		}
		w := newStar(t, facts, drawRows(rt, "d", 2, 8, true), drawRows(rt, "e", 2, 8, false))
		query := drawStarQuery(rt)
		w.vars[physical.VarBroadcast] = rapid.SampledFrom([]string{"OFF", "ON"}).Draw(rt, "broadcast")
		want, err := w.query(query)
		require.NoError(rt, err, query)
		w.vars["tidb_allow_mpp"], w.vars["tidb_enforce_mpp"], w.vars[sysvar.ExchangeStores] = "ON", "ON", "3"
		q, err := w.plan(query)
		require.NoError(rt, err, query)
		exchanges += strings.Count(explainText(q), "ExchangeSender")
		got, err := w.query(query)
		require.NoError(rt, err, query)
		slices.Sort(want)
		slices.Sort(got)
		require.Equal(rt, want, got, query)
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, exchanges)
	}
}

// The planner chooses an exchange join if both inputs are large and more than one store can take part.
func TestExchangeJoinNeedsLargeInputsAndSeveralStores(t *testing.T) {
	w := newStar(t, nil, nil, nil)
	w.vars["tidb_allow_mpp"] = "ON"
	for _, c := range []struct {
		f, d   float64
		stores string
		want   bool
	}{
		{1e7, 5e6, "3", true}, {1e7, 5e6, "0", false}, {1e7, 5e6, "1", false}, {1e7, 1e4, "3", false}, {1000, 1000, "3", false},
	} {
		w.rows["f"], w.rows["d"], w.vars[sysvar.ExchangeStores] = c.f, c.d, c.stores
		q, err := w.plan("SELECT COUNT(*) FROM f JOIN d ON f.a = d.x")
		require.NoError(t, err)
		require.Equal(t, c.want, strings.Contains(explainText(q), "ExchangeSender"), "%+v\n%s", c, explainText(q))
	}
}

// HAVING and TopN are pushed to the stores when an exchange makes their groups complete.
func TestOperatorsAboveExchangeAggregationArePushedDown(t *testing.T) {
	w := newStar(t, nil, nil, nil)
	w.vars["tidb_allow_mpp"], w.vars["tidb_enforce_mpp"], w.vars[sysvar.ExchangeStores] = "ON", "ON", "3"
	q, err := w.plan("SELECT a, COUNT(*) c FROM f GROUP BY a HAVING c > 2 ORDER BY c DESC LIMIT 3")
	require.NoError(t, err)
	require.Regexp(t, `(?s)TopN.*TableReader.*TopN\S+ +\S+  cop.*Selection\S+ +\S+  cop.*HashAgg\S+ +\S+  cop.*ExchangeSender`,
		explainText(q))
}

// The cost model chooses an exchange where it saves the gateway more than it adds, and sends as little as it can.
func TestExchangePlanShapes(t *testing.T) {
	w := newStar(t, nil, nil, nil)
	w.ddl("CREATE TABLE line (o INT, n INT, v INT, PRIMARY KEY (o, n))")
	w.rows["f"], w.rows["d"], w.rows["e"], w.rows["line"] = 1e7, 1e7, 20, 4e7
	w.vars["tidb_allow_mpp"], w.vars[sysvar.ExchangeStores] = "ON", "3"
	for _, c := range []struct {
		why, query string
		exchanges  int
		shape      string
	}{
		{"few groups are merged in the gateway", "SELECT COUNT(*) FROM f JOIN e ON f.a = e.x GROUP BY e.y", 0, ""},
		{"a runtime filter leaves few rows",
			"SELECT SUM(s) FROM e JOIN (SELECT a, SUM(b) s FROM f GROUP BY a) g ON g.a = e.x", 0, `in\(\S*f\.a, `},
		{"a limit stops a join early", "SELECT f.id FROM f JOIN d ON f.a = d.x LIMIT 5", 0, ""},
		{"groups by the first key column stay on their stores", "SELECT SUM(v) s FROM line GROUP BY o ORDER BY s LIMIT 3", 1,
			`(?s)TopN\S+ +\S+  cop.*RangePartition, Range Col: \S*line\.o.*HashAgg\S+ +\S+  cop`},
		{"groups by a join key need no further exchange",
			"SELECT COUNT(DISTINCT f.b, d.y) s, MAX(d.y) FROM f JOIN d ON f.a = d.x GROUP BY f.a ORDER BY s LIMIT 3", 2,
			`(?s)TopN\S+ +\S+  cop.*HashAgg\S+ +\S+  cop.*HashJoin\S+ +\S+  cop`},
	} {
		q, err := w.plan(c.query)
		require.NoError(t, err, c.why)
		text := explainText(q)
		assert.Equal(t, c.exchanges, strings.Count(text, "ExchangeSender"), "%s\n%s", c.why, text)
		assert.Regexp(t, c.shape, text, c.why)
	}
}

// Without any setting, large windows, sorts and percentiles run in the stores, and the gateway keeps an order that is needed.
func TestAnalyticalStageShapes(t *testing.T) {
	w := newStar(t, nil, nil, nil)
	w.rows["f"], w.rows["e"] = 1e7, 20
	w.vars["tidb_allow_mpp"], w.vars[sysvar.ExchangeStores] = "ON", "3"
	const inStores = `\S+ +\S+  cop`
	for _, c := range []struct {
		why, query string
		exchanges  int
		shape      string
	}{
		{"windows with one sort share an exchange by their common keys",
			"SELECT SUM(x + y) FROM (SELECT RANK() OVER (PARTITION BY a, b ORDER BY id) x, " +
				"RANK() OVER (PARTITION BY a ORDER BY b) y FROM f) w",
			1, `(?s)Window` + inStores + `.*Window` + inStores + `.*Sort` + inStores + `.*Hash Cols: \[\S*f\.a\]`},
		{"ORDER BY relies on the sort of a window", "SELECT RANK() OVER (PARTITION BY a ORDER BY b) FROM f ORDER BY a, b", 1,
			`(?s)merge of sorted tasks.*Window` + inStores},
		{"a large limit", "SELECT id FROM f ORDER BY a LIMIT 1000000", 1, `(?s)merge of sorted tasks.*TopN` + inStores},
		{"a small limit needs no exchange", "SELECT id FROM f ORDER BY a LIMIT 10", 0, ""},
		{"a percentile without keys has one task", "SELECT MEDIAN(a) FROM f", 1, `(?s)HashAgg` + inStores + `.*PassThrough`},
		{"stores do not evaluate volatile functions", "SELECT id FROM f ORDER BY a + RAND()", 0, ""},
		{"an exchange would repeat an assignment",
			"SELECT MEDIAN(f.b) FROM f JOIN (SELECT x, @n := @n + 1 n FROM e) e ON f.a = e.x AND f.b > e.n", 0, ""},
	} {
		q, err := w.plan(c.query)
		require.NoError(t, err, c.why)
		text := explainText(q)
		assert.Equal(t, c.exchanges, strings.Count(text, "ExchangeSender"), "%s\n%s", c.why, text)
		assert.Regexp(t, c.shape, text, c.why)
	}
}
