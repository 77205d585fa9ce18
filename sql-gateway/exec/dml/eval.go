package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// evaluator computes expressions over one row of a target, or over two: the row that is there and, behind it, the
// one that VALUES() names.
type evaluator struct {
	ctx    context.Context // of the statement
	tg     *target
	both   bool // VALUES() is allowed
	more   []logical.Field
	fields []logical.Field // see describe
	values map[string]int
	runs   []*scalar.Run
}

func newEvaluator(ctx context.Context, tg *target, withValues bool) *evaluator {
	return &evaluator{ctx: ctx, tg: tg, both: withValues}
}

// add puts a column behind the others, before the first expression is compiled.
func (ev *evaluator) add(f logical.Field) { ev.more = append(ev.more, f) }

// describe lists the columns by which expressions are translated.
func (ev *evaluator) describe() {
	if ev.fields != nil {
		return
	}
	ev.fields, ev.values = ev.tg.bound.Fields(ev.both)
	for i := range ev.fields {
		ev.fields[i].Type = ev.tg.fields[i%len(ev.tg.fields)].ft
	}
	ev.fields = append(ev.fields, ev.more...)
}

// rowExpr is an expression over the columns of a row, compiled.
type rowExpr struct {
	ft    *tipb.FieldType
	plain *scalar.Run        // nil: query computes it
	query *exec.RowEvaluator // of an expression with subqueries
	width int                // of the row that query reads
}

// compile translates an expression, unless an earlier execution has. Subqueries that no column decides run now, and see nothing of what the
// statement writes later. to is the type of the column that it is assigned to, or nil.
func (ev *evaluator) compile(node ast.ExprNode, to *tipb.FieldType) (*rowExpr, error) {
	env := ev.tg.env
	kept := env.Kept
	if len(ev.more) > 0 { // columns that are not the table's may be others next time
		kept = nil
	}
	run, err := kept.begin(env.Plan, ev.tg.table, node)
	if run == nil && err == nil {
		if to != nil {
			env.Plan.Assigns(node, to)
		}
		if bind.HasSubquery(node) {
			return ev.compileQuery(node)
		}
		ev.describe()
		var program *planner.RowProgram
		if program, run, err = planner.BuildRow(env.Plan, node, ev.fields, ev.values); err == nil {
			kept.keep(ev.tg.table, node, program)
		} else if ev.tg.bound.HasComputedColumns() { // it may name one
			return ev.compileQuery(node)
		}
	}
	if err != nil {
		return nil, err
	}
	ev.runs = append(ev.runs, run)
	return &rowExpr{ft: run.Type(), plain: run}, nil
}

// rebinder returns a function that compiles node, which has no subquery, with the values that variables have at each call. The
// result is valid until the next call.
func (ev *evaluator) rebinder(node ast.ExprNode, to *tipb.FieldType) func() (*rowExpr, error) {
	ev.tg.env.Plan.Assigns(node, to)
	var program *planner.RowProgram
	var run *scalar.Run
	return func() (_ *rowExpr, err error) {
		if run != nil {
			run.End()
			run, err = program.Begin(ev.tg.env.Plan)
		}
		if run == nil && err == nil {
			ev.describe()
			program, run, err = planner.BuildRow(ev.tg.env.Plan, node, ev.fields, ev.values)
		}
		if err != nil {
			return nil, err
		}
		return &rowExpr{ft: run.Type(), plain: run}, nil
	}
}

func (ev *evaluator) compileQuery(node ast.ExprNode) (*rowExpr, error) {
	ev.describe()
	q, err := planner.PlanRow(ev.tg.env.Plan, node, ev.fields, ev.values)
	if err != nil {
		return nil, err
	}
	run, err := q.Evaluator(ev.ctx, ev.tg.env.Runtime)
	return &rowExpr{ft: q.Fields[0].Type, query: run, width: len(ev.fields)}, err
}

// columnsOf reads rows, one behind the other.
func columnsOf(rows ...[]datum.Datum) columnReader {
	return func(place int) datum.Datum {
		i := 0
		for place >= len(rows[i]) {
			place -= len(rows[i])
			i++
		}
		return rows[i][place]
	}
}

// callsStoredFunction reports whether each row has to be written before e is evaluated for the next. e may be nil.
func (e *rowExpr) callsStoredFunction() bool {
	return e != nil && e.plain != nil && e.plain.CallsStoredFunction()
}

// eval computes the value for one row. It aliases nothing that changes.
func (e *rowExpr) eval(columns columnReader) (datum.Datum, error) {
	if e.query == nil {
		return e.plain.Row(columns)
	}
	row := make([]datum.Datum, e.width)
	for i := range row {
		row[i] = columns(i)
	}
	return e.query.Eval(row)
}

// end lets later executions have what was compiled. ev is nil where no expression was.
func (ev *evaluator) end() {
	if ev == nil {
		return
	}
	for _, r := range ev.runs {
		r.End()
	}
	ev.runs = nil
}

// KeptExprs are the expressions of a prepared INSERT as earlier executions have translated them, by their places in its syntax tree. One
// goroutine; nil keeps nothing.
type KeptExprs struct {
	table  *schema.Table // whose columns they read
	byNode map[ast.ExprNode]*planner.RowProgram
}

// keptMost bounds the expressions that are kept: an INSERT may have thousands of rows.
const keptMost = 256

// begin gives a kept expression for an execution, nil if there is none that holds.
func (k *KeptExprs) begin(ctx *bind.Context, t *schema.Table, node ast.ExprNode) (*scalar.Run, error) {
	if k == nil || k.table != t || k.byNode[node] == nil {
		return nil, nil
	}
	return k.byNode[node].Begin(ctx)
}

func (k *KeptExprs) keep(t *schema.Table, node ast.ExprNode, p *planner.RowProgram) {
	if k == nil || !p.IsReusable() {
		return
	}
	if k.table != t || k.byNode == nil {
		k.table, k.byNode = t, make(map[ast.ExprNode]*planner.RowProgram)
	}
	if _, known := k.byNode[node]; known || len(k.byNode) < keptMost {
		k.byNode[node] = p
	}
}
