package planner

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// reusedStatements have parameters wherever the planner inspects constants: in keys, ranges, lists, disjunctions, comparisons with
// every type, folded calls, select lists, groups, limits, joins and subqueries.
var reusedStatements = []string{
	"SELECT * FROM t WHERE id = ?",
	"SELECT a FROM t WHERE id BETWEEN ? AND ? ORDER BY id",
	"SELECT id, a FROM t WHERE id IN (?, ?, 3)",
	"SELECT id FROM t WHERE id = ? OR id = ? OR id = 2",
	"SELECT id FROM t WHERE a = ? AND b > ?",
	"SELECT id FROM t WHERE (a = ? AND b = 'x') OR (a = ? AND b = 'y')",
	"SELECT id FROM t WHERE a > ? + 1 AND a > ?",
	"SELECT id FROM t WHERE b = ?",
	"SELECT id FROM t WHERE b LIKE ?",
	"SELECT id FROM t WHERE c = ?",
	"SELECT id FROM t WHERE c >= ? AND c < ?",
	"SELECT id FROM t WHERE d > ?",
	"SELECT id FROM t WHERE e = ? OR ? IS NULL",
	"SELECT id FROM t WHERE u < ? AND u <> ?",
	"SELECT id, a + ?, CONCAT(b, ?) FROM t",
	"SELECT ?, id FROM t WHERE ? > 2",
	"SELECT a + ? AS s, COUNT(*) FROM t GROUP BY a + ?",
	"SELECT a, SUM(id * ?) FROM t GROUP BY a HAVING SUM(id) > ?",
	"SELECT DISTINCT b FROM t WHERE id BETWEEN ? AND ? ORDER BY b",
	"SELECT id FROM t ORDER BY id LIMIT ?",
	"SELECT t.id, k.y FROM t JOIN k ON t.a = k.x WHERE k.x = ?",
	"SELECT t.id FROM t LEFT JOIN k ON t.a = k.x AND k.y > ? WHERE t.id < ?",
	"SELECT id FROM t WHERE a IN (SELECT x FROM k WHERE y = ?)",
	"SELECT id, (SELECT MAX(y) FROM k WHERE x = t.a AND y < ?) FROM t WHERE id <> ?",
	"SELECT id FROM t WHERE id = (SELECT MIN(x) FROM k WHERE y > ?)",
	"SELECT NULLIF(a, ?), COALESCE(?, a), CASE a WHEN ? THEN 'one' ELSE b END FROM t",
	"SELECT id FROM t WHERE d > DATE_SUB(NOW(), INTERVAL ? DAY)",
	"SELECT id FROM t WHERE (a, id) > (?, ?)",
	"SELECT id FROM t WHERE NOT (a = ? OR b = ?)",
	"SELECT id FROM t WHERE a = ? UNION ALL SELECT x FROM k WHERE x = ?",
}

func newPlanCacheFixture(t *testing.T) *world {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b VARCHAR(20), c DECIMAL(10,2), d DATETIME, e DOUBLE, " +
		"u INT UNSIGNED, KEY ia (a, b), KEY ic (c), KEY id (d), KEY iu (u))")
	w.ddl("CREATE TABLE k (x INT, y INT, KEY (x))")
	w.insert("t", "1|1|x|1.50|2024-02-28 00:00:00|1.5|1", "2|1|y|2.00|2024-02-27 10:00:00|2|2",
		"3|2|x|NULL|2024-01-01 00:00:00|NULL|3", "4|NULL|12|12.25|NULL|-1|NULL",
		"5|3|NULL|-3.10|2023-12-31 23:59:59|1e3|4294967295", "12|5|xy|0.00|2024-03-01 00:00:00|0|0")
	w.insert("k", "1|1", "1|5", "2|2", "3|NULL", "NULL|4", "12|12")
	return w
}

func intType(flags uint32) *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagBinary | flags, Charset: "binary", Collate: -63}
}

// drawParam draws a parameter value and its type, as a client would send them.
func drawParam(t *rapid.T) (datum.Datum, *tipb.FieldType) {
	text := &tipb.FieldType{Tp: column.TypeVarString, Charset: "utf8mb4", Collate: -46}
	switch rapid.IntRange(0, 9).Draw(t, "kind") {
	case 0:
		return datum.Datum{}, &tipb.FieldType{Tp: column.TypeNull}
	case 1:
		return datum.NewString(rapid.SampledFrom([]string{
			"1", "2", "12", "x", "y", "x%", "", "1.5", "2024-02-28", "2024-02-27 10:00:00", "1e0", " 3", "99999999999999999999",
		}).Draw(t, "text")), text
	case 2:
		digits := rapid.SampledFrom([]string{"1.50", "2", "12.25", "1.505", "99999999999.5"}).Draw(t, "decimal")
		d, _, _ := value.ParseDecimal([]byte(digits))
		return datum.NewDecimal(d), scalar.DecimalType(20, int(d.Scale))
	case 3:
		return datum.NewFloat64(rapid.SampledFrom([]float64{1, 1.5, 2, -1, 1e30}).Draw(t, "real")), scalar.RealType()
	case 4:
		return datum.NewUint64(rapid.SampledFrom([]uint64{1, 3, 1 << 63}).Draw(t, "unsigned")), intType(column.FlagUnsigned)
	case 5:
		day := rapid.IntRange(26, 29).Draw(t, "day")
		return datum.NewTime(value.MakeTime(2024, 2, day, 0, 0, 0, 0)), scalar.TimeType(column.TypeDatetime, 0)
	default:
		return datum.NewInt64(rapid.SampledFrom([]int64{1, 2, 3, 5, 12, 0, -1, 4294967295, 1 << 62}).Draw(t, "integer")), intType(0)
	}
}

// outcome runs a plan and formats what a client would see: the column types and sorted rows, or an error.
func (w *world) outcome(p *Plan, err error) string {
	if err != nil {
		return errorText(err)
	}
	op, err := p.Open(context.Background(), w)
	if err != nil {
		return errorText(err)
	}
	defer op.Close()
	var types []string
	for _, f := range p.Fields {
		types = append(types, fmt.Sprintf("%s %s", f.Name, f.Type))
	}
	var rows []string
	for {
		b, err := op.Next(context.Background())
		if errors.Is(err, io.EOF) {
			slices.Sort(rows)
			return fmt.Sprint(types, rows)
		}
		if err != nil {
			return errorText(err)
		}
		for i := range b.Len() {
			rows = append(rows, lineOf(b, b.Row(i), op.Fields()))
		}
	}
}

// A cached plan returns the same result as a fresh plan, for any parameter values.
func TestCachedPlansMatchFreshPlans(t *testing.T) {
	w := newPlanCacheFixture(t)
	plans := map[string][]*Reusable{}
	used := map[string]int{}
	execute := func(rt *rapid.T) {
		sql := rapid.SampledFrom(reusedStatements).Draw(rt, "statement")
		stmt := w.parse(sql)
		ctx := w.context()
		for range numberMarkers(stmt) {
			d, ft := drawParam(rt)
			ctx.Params, ctx.ParamTypes = append(ctx.Params, d), append(ctx.ParamTypes, ft)
		}
		want := w.outcome(Optimize(ctx, stmt))
		for _, r := range plans[sql] {
			p, err := r.For(ctx, new(Binding))
			if p != nil || err != nil {
				used[sql]++
				require.Equal(rt, want, w.outcome(p, err), sql)
			}
		}
		p, r, err := OptimizeReusable(ctx, stmt, nil)
		require.Equal(rt, want, w.outcome(p, err), sql)
		if r != nil && len(plans[sql]) < 20 {
			plans[sql] = append(plans[sql], r)
		}
	}
	rapid.Check(t, func(rt *rapid.T) {
		for range 20 {
			execute(rt)
		}
	})
	for _, sql := range reusedStatements {
		if used[sql] == 0 {
			t.Log("plan never reused:", sql)
		}
	}
	require.Greater(t, len(used), len(reusedStatements)/2)
}

// numberMarkers numbers the ? markers of a statement and returns their count.
func numberMarkers(stmt ast.Node) int {
	v := &markerCounter{}
	stmt.Accept(v)
	return v.n
}

type markerCounter struct{ n int }

func (v *markerCounter) Enter(n ast.Node) (ast.Node, bool) {
	if m, ok := n.(*test_driver.ParamMarkerExpr); ok {
		m.SetOrder(v.n)
		v.n++
	}
	return n, false
}

func (v *markerCounter) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// A cached plan is invalidated by a change of a setting, a system variable, a table or the kind of a parameter.
func TestCachedPlanIsInvalidatedByDependencies(t *testing.T) {
	w := newPlanCacheFixture(t)
	stmt := w.parse("SELECT id FROM t WHERE a = ? AND b <> @@version_comment AND id < CONNECTION_ID()")
	numberMarkers(stmt)
	ctx := w.context()
	ctx.Params, ctx.ParamTypes = []datum.Datum{datum.NewInt64(1)}, []*tipb.FieldType{intType(0)}
	_, r, err := OptimizeReusable(ctx, stmt, nil)
	require.NoError(t, err)
	holds := func(change func(c *bind.Context)) bool {
		c := *ctx
		x := *ctx.Expr
		c.Expr = &x
		change(&c)
		p, err := r.For(&c, new(Binding))
		require.NoError(t, err)
		return p != nil
	}
	require.True(t, holds(func(*bind.Context) {}))
	require.True(t, holds(func(c *bind.Context) { c.Params = []datum.Datum{datum.NewInt64(500)} }))
	require.False(t, holds(func(c *bind.Context) { c.DB = "other" }))
	require.False(t, holds(func(c *bind.Context) { c.KeepsLocks = true }))
	require.False(t, holds(func(c *bind.Context) { c.AsOf = true }))
	require.False(t, holds(func(c *bind.Context) { c.Expr.SQLMode = 1 }))
	require.False(t, holds(func(c *bind.Context) { c.Params = []datum.Datum{{}} }))
	w.vars["version_comment"] = "other"
	require.False(t, holds(func(*bind.Context) {}))
	w.vars["version_comment"] = "Scree"
	require.True(t, holds(func(*bind.Context) {}))
	_, err = w.cat.DropTables(context.Background(), w.parse("DROP TABLE test.t").(*ast.DropTableStmt))
	require.NoError(t, err)
	require.False(t, holds(func(*bind.Context) {}))
}

// A cached plan that was made for a narrow range is not reused for a range that covers most of the table.
func TestCachedPlanIsRejectedForOtherSelectivity(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, KEY (a))")
	table, err := w.Table(w.db, "analyzed")
	require.NoError(t, err)
	w.rows["analyzed"] = 100_000
	h := statistics.Histogram{Min: histogramKey(t, 0)}
	for i := range int64(100) { // 1,000 rows in each bucket
		h.Buckets = append(h.Buckets, statistics.Bucket{Upper: histogramKey(t, 1000*i), Rows: 1000, Distinct: 1000})
	}
	w.values[table.ID] = &statistics.Table{Rows: 100_000, Columns: map[int64]*statistics.Column{
		table.Columns[1].ID: {Distinct: 100_000, Histogram: h},
	}}
	stmt := w.parse("SELECT * FROM analyzed WHERE a BETWEEN ? AND ?")
	numberMarkers(stmt)
	between := func(lo, hi int64) *bind.Context {
		ctx := w.context()
		ctx.Params, ctx.ParamTypes = []datum.Datum{datum.NewInt64(lo), datum.NewInt64(hi)}, []*tipb.FieldType{intType(0), intType(0)}
		return ctx
	}
	_, few, err := OptimizeReusable(between(5000, 5010), stmt, nil)
	require.NoError(t, err)
	holds := func(ctx *bind.Context) bool {
		p, err := few.For(ctx, new(Binding))
		require.NoError(t, err)
		return p != nil
	}
	require.True(t, holds(between(70_000, 70_020)))
	require.False(t, holds(between(1000, 90_000)))
}

// A cached plan is not shared between rare and frequent values: not if the sample missed the rare one, not if the statistics are
// too stale to tell, and not if the rare value is in another column.
func TestCachedPlanIsRejectedForSkewedValues(t *testing.T) {
	const common, rare, otherRare = 1, 2, 3
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, c INT, KEY (a), KEY (b))")
	w.analyzeColumns(1_000_000, frequent(t, 1_000_000, common), frequent(t, 1_000_000, common))
	stmt := w.parse("SELECT * FROM analyzed WHERE a = ? AND b = ?")
	numberMarkers(stmt)
	with := func(values [2]int64) *bind.Context {
		ctx := w.context()
		ctx.Params = []datum.Datum{datum.NewInt64(values[0]), datum.NewInt64(values[1])}
		ctx.ParamTypes = []*tipb.FieldType{intType(0), intType(0)}
		return ctx
	}
	shares := func(first, second [2]int64) bool {
		_, r, err := OptimizeReusable(with(first), stmt, nil)
		require.NoError(t, err)
		p, err := r.For(with(second), new(Binding))
		require.NoError(t, err)
		return p != nil
	}
	for _, rows := range []float64{1_000_000, 1_300_000} {
		w.rows["analyzed"] = rows
		require.True(t, shares([2]int64{rare, common}, [2]int64{otherRare, common}), rows)
		require.False(t, shares([2]int64{rare, common}, [2]int64{common, common}), rows)
		require.False(t, shares([2]int64{common, common}, [2]int64{rare, common}), rows)
		require.False(t, shares([2]int64{rare, common}, [2]int64{common, rare}), rows)
	}
}

// A plan is not estimated again for each execution if its index has few entries for every value.
func TestCachedPlanOfSelectiveIndexIsNotEstimatedAgain(t *testing.T) {
	const rows = 1_000_000
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, c INT, KEY (a), KEY (b))")
	uniform := &statistics.Column{Distinct: rows / 400, Histogram: statistics.Histogram{
		Min: histogramKey(t, 0), Buckets: []statistics.Bucket{{Upper: histogramKey(t, rows), Rows: rows, Distinct: rows / 400}},
	}}
	w.analyzeColumns(rows, uniform, frequent(t, rows, 1))
	w.rows["analyzed"] = rows
	for condition, estimated := range map[string]bool{
		"a = ?": false, "a = ? AND b = 1": false, "a IN (?, 5)": false, "a IN (?, 5, 6)": true, "a > ?": true, "b = ?": true,
	} {
		stmt, ctx := w.parse("SELECT * FROM analyzed WHERE "+condition), w.context()
		numberMarkers(stmt)
		ctx.Params, ctx.ParamTypes = []datum.Datum{datum.NewInt64(2)}, []*tipb.FieldType{intType(0)}
		p, _, err := OptimizeReusable(ctx, stmt, nil)
		require.NoError(t, err)
		require.Equal(t, estimated, len(scanSizes(ctx, p.Query)) > 0, condition)
	}
}

// A plan made for many rows that were inserted after ANALYZE is not cached: the next execution may select few of them.
func TestPlanForManyCountedKeysIsNotCached(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, KEY (a))")
	table, err := w.Table(w.db, "analyzed")
	require.NoError(t, err)
	w.rows["analyzed"] = 100_000
	seen := statistics.Histogram{
		Min:     histogramKey(t, 0),
		Buckets: []statistics.Bucket{{Upper: histogramKey(t, 50_000), Rows: 50_000, Distinct: 50_000}},
	}
	w.values[table.ID] = &statistics.Table{Rows: 50_000, Columns: map[int64]*statistics.Column{
		table.Columns[1].ID: {Distinct: 50_000, Histogram: seen},
	}}
	for found, kept := range map[int]bool{10: true, 40_000: false} {
		asked := 0
		ctx := w.context()
		ctx.Keys = keyCounter(func(most int) int { asked++; return min(found, most) })
		p, r, err := OptimizeReusable(ctx, w.parse("SELECT * FROM analyzed WHERE a > 60000"), nil)
		require.NoError(t, err)
		require.Equal(t, 1, asked)
		require.Equal(t, kept, r != nil)
		require.Equal(t, kept, strings.HasPrefix(explainText(p.Query), "IndexLookUp"), "%s", explainText(p.Query))
		_, _, err = OptimizeReusable(ctx, w.parse("SELECT * FROM analyzed WHERE a > 30000 AND a < 40000"), nil)
		require.NoError(t, err)
		require.Equal(t, 1, asked, "a range that the statistics cover must not be counted")
	}
}

// The consumer of a long queue is planned once. Another indexed condition could make another plan better, so then it is not.
func TestPlanForFirstCountedKeysIsCached(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, c INT, KEY (a), KEY (b))")
	w.analyzeColumns(1_000_000, frequent(t, 1_000_000, 1))
	w.rows["analyzed"] = 1_300_000
	for rest, cached := range map[string]bool{
		"ORDER BY a LIMIT 1 FOR UPDATE SKIP LOCKED": true, "AND c = 1 ORDER BY a LIMIT 5": true,
		"AND b = 1 ORDER BY a LIMIT 1": false, "ORDER BY b LIMIT 1": false, "ORDER BY a": false,
	} {
		asked, ctx := 0, w.context()
		ctx.Keys = keyCounter(func(most int) int { asked++; return most })
		p, r, err := OptimizeReusable(ctx, w.parse("SELECT * FROM analyzed WHERE a > 1 "+rest), nil)
		require.NoError(t, err)
		require.Positive(t, asked, rest)
		require.Equal(t, cached, r != nil, "%s\n%s", rest, explainText(p.Query))
	}
}

// The first rows with a value that an index dive finds to be rare are not searched in the order of another index.
func TestDiveCorrectsOrderedScan(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, c INT, KEY (a), KEY (b))")
	w.analyzeColumns(1_000_000, frequent(t, 1_000_000, 1))
	w.rows["analyzed"] = 1_300_000
	ctx := w.context()
	ctx.Keys = keyCounter(func(int) int { return 50 })
	p, err := Optimize(ctx, w.parse("SELECT * FROM analyzed WHERE a = 2 ORDER BY b LIMIT 1"))
	require.NoError(t, err)
	require.Contains(t, explainText(p.Query), "index:a(a)")
}

// A full scan that was planned for a tiny table is not reused after the table has grown, even without a new ANALYZE.
func TestCachedPlanIsRejectedAfterTableGrows(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, KEY (a))")
	w.rows["analyzed"] = 2
	_, r, err := OptimizeReusable(w.context(), w.parse("SELECT b FROM analyzed WHERE a = 3"), nil)
	require.NoError(t, err)
	for rows, holds := range map[float64]bool{2: true, 900: true, 200_000: false} {
		w.rows["analyzed"] = rows
		p, err := r.For(w.context(), new(Binding))
		require.NoError(t, err)
		require.Equal(t, holds, p != nil, "%v rows", rows)
	}
}

// A cheap subquery is run during planning, and its result decides between an index and a full scan. The plan still contains the
// subquery, and is not cached.
func TestCheapSubqueryIsRunDuringPlanning(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, KEY (a))")
	w.ddl("CREATE TABLE job (id INT PRIMARY KEY, last INT)")
	table, err := w.Table(w.db, "analyzed")
	require.NoError(t, err)
	w.rows["analyzed"], w.rows["job"] = 100_000, 10
	all := statistics.Histogram{
		Min:     histogramKey(t, 0),
		Buckets: []statistics.Bucket{{Upper: histogramKey(t, 100_000), Rows: 100_000, Distinct: 100_000}},
	}
	w.values[table.ID] = &statistics.Table{Rows: 100_000, Columns: map[int64]*statistics.Column{
		table.Columns[1].ID: {Distinct: 100_000, Histogram: all},
	}}
	const bounded = "SELECT * FROM analyzed WHERE a > (SELECT last FROM job WHERE id = 1) + 5"
	for last, byIndex := range map[int64]bool{99_950: true, 100: false} {
		ran := 0
		p, r, err := OptimizeReusable(w.context(), w.parse(bounded), func(*exec.Query, int) ([][]datum.Datum, error) {
			ran++
			return [][]datum.Datum{{datum.NewInt64(last)}}, nil
		})
		require.NoError(t, err)
		require.Nil(t, r)
		require.Equal(t, 1, ran)
		require.Equal(t, byIndex, strings.HasPrefix(explainText(p.Query), "IndexLookUp"), "%s", explainText(p.Query))
		require.Len(t, p.Scalars, 1)
	}
	ran := 0
	none := func(*exec.Query, int) ([][]datum.Datum, error) { ran++; return nil, nil }
	ctx := w.context()
	ctx.KeepsLocks = true
	for _, sql := range []string{
		"SELECT (SELECT last FROM job WHERE id = 1) FROM analyzed",                        // bounds no scan
		"SELECT * FROM analyzed WHERE b > (SELECT last FROM job WHERE id = 1)",            // no index
		"SELECT * FROM analyzed WHERE a > (SELECT AVG(b) FROM analyzed)",                  // too expensive
		"SELECT * FROM analyzed WHERE a > (SELECT last FROM job WHERE id = 1 FOR UPDATE)", // takes locks
	} {
		_, _, err := OptimizeReusable(ctx, w.parse(sql), none)
		require.NoError(t, err)
		require.Zero(t, ran, sql)
	}
}

// histogramKey encodes an integer as a histogram bound.
func histogramKey(t *testing.T, n int64) []byte {
	key, err := datum.AppendKey(nil, datum.NewInt64(n), intType(0))
	require.NoError(t, err)
	return key
}

// keyCounter is a bind.KeyCounter that ignores the ranges.
type keyCounter func(most int) int

func (f keyCounter) CountKeys(_ []kvclient.KeyRange, most int) (int, bool) { return f(most), true }

// The same holds for a key whose columns are selective only together, unless its statistics show that they are correlated.
func TestCachedPlanOfSelectiveKeyPrefixIsNotEstimatedAgain(t *testing.T) {
	const rows, distinct = 1_000_000, 50
	w := newWorld(t)
	w.ddl("CREATE TABLE analyzed (id BIGINT PRIMARY KEY, a INT, b INT, c INT, KEY (a, b, c))")
	uniform := &statistics.Column{Distinct: distinct, Histogram: statistics.Histogram{
		Min: histogramKey(t, 0), Buckets: []statistics.Bucket{{Upper: histogramKey(t, distinct), Rows: rows, Distinct: distinct}},
	}}
	w.analyzeColumns(rows, uniform, uniform)
	estimated := func(condition string) bool {
		stmt, ctx := w.parse("SELECT * FROM analyzed WHERE "+condition), w.context()
		numberMarkers(stmt)
		ctx.Params, ctx.ParamTypes = []datum.Datum{datum.NewInt64(2)}, []*tipb.FieldType{intType(0)}
		p, _, err := OptimizeReusable(ctx, stmt, nil)
		require.NoError(t, err)
		return len(scanSizes(ctx, p.Query)) > 0
	}
	for condition, want := range map[string]bool{
		"a = ? AND b = 1": false, "(a, b) IN ((?, 1), (3, 4))": false, "a = ?": true, "a = ? AND b > 1": true,
		"(a, b) IN ((?, 1), (3, 4), (5, 6))": true,
	} {
		require.Equal(t, want, estimated(condition), condition)
	}
	table, err := w.Table(w.db, "analyzed")
	require.NoError(t, err)
	index := table.Indexes[len(table.Indexes)-1]
	w.values[table.ID].Keys = map[int64]*statistics.Key{index.ID: {Prefixes: []float64{distinct, distinct}}}
	require.True(t, estimated("a = ? AND b = 1"))
}
