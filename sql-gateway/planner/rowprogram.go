package planner

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowProgram is a cached expression over the columns of a row, such as a value of an INSERT or an assignment of ON DUPLICATE KEY
// UPDATE. Like Reusable, it records its dependencies and serves every execution for which they are unchanged.
type RowProgram struct {
	program  *scalar.Program
	params   []*scalar.Parameter
	settings planSettings
	planDeps
}

// BuildRow binds an expression over the given columns, as bind.BuildScalar does. It returns the program to cache and a run for
// this execution.
func BuildRow(
	ctx *bind.Context, node ast.ExprNode, columns []logical.Field, values map[string]int,
) (*RowProgram, *scalar.Run, error) {
	p := &RowProgram{settings: settingsOf(ctx)}
	recording := *ctx
	if ctx.Vars != nil {
		recording.Vars = recordingVars{ctx.Vars, &p.planDeps}
	}
	p.recordUses(&recording)
	warningsBefore := warningCount(ctx)
	t, err := bind.TypeScalar(&recording, node, columns, values)
	if err != nil {
		return nil, nil, err
	}
	if p.program, err = scalar.NewProgram(t.Expr, t.Offsets); err != nil {
		return nil, nil, err
	}
	p.params, p.singleUse = t.Params, p.singleUse || ctx.Vars == nil || warningCount(ctx) != warningsBefore
	first := scalar.FirstValues(p.params)
	p.singleUse = p.singleUse || areLarge(first)
	run, err := p.program.Begin(ctx.Expr, first)
	return p, run, err
}

// IsReusable reports whether the program may serve another execution.
func (p *RowProgram) IsReusable() bool { return !p.singleUse }

// Begin returns a run for another execution. It returns nil if the program is not valid for that execution and must be rebuilt.
func (p *RowProgram) Begin(ctx *bind.Context) (*scalar.Run, error) {
	if p.singleUse || p.settings != settingsOf(ctx) || !p.current(ctx) {
		return nil, nil
	}
	var values []datum.Datum
	if len(p.params) > 0 {
		b := scalar.NewBuilder(&scalar.Context{DB: ctx.DB, Vars: ctx.Vars, Expr: ctx.Expr})
		if values = make([]datum.Datum, len(p.params)); !b.BindParameters(values, p.params, ctx.Params, ctx.ParamTypes) {
			return nil, nil
		}
	}
	return p.program.Begin(ctx.Expr, values)
}

// PlanRow plans an expression with subqueries over the given columns. The arguments are those of bind.BuildScalar.
func PlanRow(ctx *bind.Context, node ast.ExprNode, columns []logical.Field, values map[string]int) (*exec.RowQuery, error) {
	return planRow(bind.RowQuery(ctx, node, columns, values))
}

// PlanInView plans bind.InViewQuery.
func PlanInView(ctx *bind.Context, t *bind.Target) (*exec.RowQuery, error) {
	return planRow(bind.InViewQuery(ctx, t))
}

func planRow(b *bind.Bound, given []*scalar.Column, err error) (*exec.RowQuery, error) {
	if err != nil {
		return nil, err
	}
	q, err := plan(b, nil)
	return &exec.RowQuery{Query: q, Given: given}, err
}
