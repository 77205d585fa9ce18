package planner

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

var rowExpressions = []string{
	"a + ?", "? - a", "c * ? + 1", "c / ?", "-?", "?", "? + 1", "e + ?", "u + ?", "a DIV ?",
	"CONCAT(b, ?, ?)", "IF(a > ?, ?, c)", "GREATEST(a, ?)",
	"COALESCE(?, a)", "a IN (?, ?, 3)", "b LIKE ?", "b = ?", "ROUND(c, ?)",
	"DATE_ADD(d, INTERVAL ? DAY)", "NOW() + INTERVAL ? SECOND", "NOW()", "d > ?",
	"SUBSTRING(b, ?, 2)", "CASE WHEN u > ? THEN ? ELSE b END", "RAND(?)",
	"REPLACE(b, ?, ?)", "LPAD(b, ?, 'x')", "x'41' + ?", "b REGEXP ?", "a <=> ?",
	"CAST(? AS DATETIME)", "CAST(? AS JSON)", "a + 1", "UPPER(b)", "VALUES(a) + ?",
}

// drawRow draws a row of table t.
func drawRow(t *rapid.T) []datum.Datum {
	amount, _, _ := value.ParseDecimal([]byte(rapid.SampledFrom([]string{"1.50", "-3.10", "12.25"}).Draw(t, "c")))
	row := []datum.Datum{
		datum.NewInt64(7), datum.NewInt64(rapid.Int64Range(-2, 5).Draw(t, "a")),
		datum.NewString(rapid.SampledFrom([]string{"x", "12", "xyx", ""}).Draw(t, "b")),
		datum.NewDecimal(amount), datum.NewTime(value.MakeTime(2024, 2, rapid.IntRange(26, 29).Draw(t, "d"), 0, 0, 0, 0)),
		datum.NewFloat64(1.5), datum.NewUint64(3),
	}
	if i := rapid.IntRange(1, 20).Draw(t, "null"); i < len(row) {
		row[i] = datum.Datum{}
	}
	return row
}

func batchOf(t require.TestingT, types []*tipb.FieldType, rows ...[]datum.Datum) column.Batch {
	b := column.Batch{Rows: len(rows), Cols: make([]arrow.Array, len(types))}
	for i, ft := range types {
		build := column.NewBuilder(ft, len(rows))
		for _, r := range rows {
			require.NoError(t, r[i].AppendTo(build))
		}
		b.Cols[i] = build.Array()
	}
	return b
}

// In every execution, a cached expression returns the same value, type and warnings as one that is built for that execution.
func TestCachedRowProgramsMatchFreshExpressions(t *testing.T) {
	w := newPlanCacheFixture(t)
	table, err := w.context().Schema.Table(w.context().DB, "t")
	require.NoError(t, err)
	var (
		fields []logical.Field
		types  []*tipb.FieldType
	)
	for i := range 2 * len(table.Columns) {
		c := table.Columns[i%len(table.Columns)]
		name := c.Name
		if i >= len(table.Columns) {
			name = "new " + name
		}
		fields, types = append(fields, logical.Field{Name: name, Type: c.Type}), append(types, c.Type)
	}
	show := func(d datum.Datum, ft *tipb.FieldType, ctx *bind.Context, err error) string {
		warned := ctx.Expr.Warnings.List
		if err != nil {
			return errorText(err)
		}
		if d.IsNull() {
			return fmt.Sprint("NULL ", warned)
		}
		return fmt.Sprint(string(d.AppendText(nil, ft)), " ", ft.Tp, " ", ft.Decimal, " ", ft.Flag, " ", warned)
	}
	cached, used := map[string]*RowProgram{}, map[string]int{}
	evaluate := func(rt *rapid.T) {
		text := rapid.SampledFrom(rowExpressions).Draw(rt, "expression")
		node := w.parse("SELECT " + text).(*ast.SelectStmt).Fields.Fields[0].Expr
		base := w.context()
		for range numberMarkers(node) {
			d, ft := drawParam(rt)
			base.Params, base.ParamTypes = append(base.Params, d), append(base.ParamTypes, ft)
		}
		row := append(drawRow(rt), drawRow(rt)...)
		fresh := func() *bind.Context { // with an empty warning list
			ctx, x := *base, *base.Expr
			x.Warnings = new(expr.Warnings)
			ctx.Expr = &x
			return &ctx
		}
		alone := func() string {
			ctx := fresh()
			e, err := bind.BuildScalar(ctx, node, fields, map[string]int{"a": len(table.Columns) + 1})
			if err != nil {
				return show(datum.Datum{}, nil, ctx, err)
			}
			compiled, err := expr.Compile(e, types, ctx.Expr)
			require.NoError(rt, err)
			out, err := compiled.Eval(batchOf(rt, types, row))
			if err != nil {
				return show(datum.Datum{}, nil, ctx, err)
			}
			return show(datum.FromColumn(out, 0, compiled.Type()), compiled.Type(), ctx, nil)
		}
		want := alone()
		ctx := fresh()
		var run *scalar.Run
		if p := cached[text]; p != nil {
			run, err = p.Begin(ctx)
			require.NoError(rt, err)
		}
		if run != nil {
			used[text]++
		} else if cached[text], run, err = BuildRow(ctx, node, fields, map[string]int{"a": len(table.Columns) + 1}); err != nil {
			require.Equal(rt, want, show(datum.Datum{}, nil, ctx, err), "%s %v", text, base.Params)
			return
		}
		defer run.End()
		if rapid.Bool().Draw(rt, "batch") {
			out, err := run.Batch(batchOf(rt, types, row))
			if err != nil {
				require.Equal(rt, want, show(datum.Datum{}, nil, ctx, err), "%s %v", text, base.Params)
				return
			}
			require.Equal(rt, want, show(datum.FromColumn(out, 0, run.Type()), run.Type(), ctx, nil), "%s %v", text, base.Params)
			return
		}
		d, err := run.Row(func(i int) datum.Datum { return row[i] })
		require.Equal(rt, want, show(d, run.Type(), ctx, err), "%s %v", text, base.Params)
	}
	rapid.Check(t, func(rt *rapid.T) {
		for range 20 { // later draws reuse the cached programs
			evaluate(rt)
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Greater(t, len(used), len(rowExpressions)/2)
	}
}
