package bind

import (
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Function inlining compiles a stored function of one deterministic RETURN into the calling expression. The arguments are not
// substituted into the body: the call remains one node (expr.SigInlinedCall), which evaluates each argument once, converts values
// as the interpreter does, and runs the body in the function's own SQL mode. A call that cannot be inlined, for whatever reason, is
// interpreted, and so raises its error only if a row needs it.

const (
	// maxNestedCalls bounds the calls that one call expands to, whose number may grow exponentially with the number of functions.
	maxNestedCalls = 256
	// maxInlinedDepth bounds the depth of a body, and of the call in its statement, so that their sum is below expr.MaxDepth.
	maxInlinedDepth = expr.MaxDepth / 4
)

var errNotInlined = errors.New("function inlining is disabled")

// inlinedCall builds a call of the stored function with the qualified name full. The error says why it cannot be inlined.
func (c *clause) inlinedCall(full string, args []*scalar.Expr) (call *scalar.Expr, err error) {
	inliner, ok := c.b.Ctx.Vars.(StoredFuncs)
	if !ok || c.b.Ctx.Expr == nil || !c.b.Enabled(optimization.FunctionInlining) {
		return nil, errNotInlined
	}
	vars, nested := inliner.(*bodyVars)
	if !nested {
		vars = &bodyVars{StoredFuncs: inliner, session: c.b.Ctx.Vars}
	}
	if vars.calls++; vars.calls > maxNestedCalls || c.b.depth > maxInlinedDepth {
		return nil, notInlinable(full, "is nested too deeply")
	}
	var (
		params []program.Param
		body   *tipb.Expr
		mode   uint64
	)
	err = inliner.EnterFunction(full, func(p *program.Program, m uint64) (err error) {
		if params, mode = p.Params, m; len(args) != len(params) {
			return sqlerr.New(mysql.ErrSpWrongNoOfArgs, "FUNCTION", full, len(params), len(args))
		}
		body, err = bindBody(full, p, vars, c.b.Ctx.Expr.BodyContext(mode))
		return err
	})
	if err != nil {
		return nil, err
	}
	assigned := make([]*scalar.Expr, len(args))
	for i, param := range params {
		if assigned[i], err = c.b.Assign(args[i], param.Name, param.Type); err != nil {
			return nil, err
		}
	}
	if call, err = c.b.InlinedCall(full, mode, body, assigned); err != nil {
		return nil, err
	}
	optimization.FunctionInlining.Applied()
	if c.where == "on clause" && !call.IsConst() { // below the join it might fail for a row that has no match
		call = call.Pinned()
	}
	return call, nil
}

func notInlinable(full, reason string) error {
	return sqlerr.NotSupported("function %s outside a SQL session: it %s", full, reason)
}

// bindBody binds the formula of a function that has been entered.
func bindBody(full string, p *program.Program, vars *bodyVars, x expr.Context) (*tipb.Expr, error) {
	if p.Formula == nil {
		return nil, notInlinable(full, "is not one RETURN that can be inlined")
	}
	fields := make([]logical.Field, len(p.Formula.Reads))
	for i, at := range p.Formula.Reads {
		fields[i] = logical.Field{Name: program.ArgumentName(i), Type: p.Params[at.Index].Type, Variable: true}
	}
	x.Warnings = &expr.Warnings{}
	ctx := &Context{Vars: vars, Expr: &x, InlinesOnly: true}
	typed, err := TypeScalar(ctx, p.Formula.Typed, fields, nil)
	switch {
	case vars.readState || err == nil && typed.Expr.IsVolatile():
		return nil, notInlinable(full, "is not deterministic")
	case err != nil:
		return nil, err
	case x.Warnings.Count > 0: // the interpreter raises them for each row
		return nil, notInlinable(full, "raises a warning when it is compiled")
	}
	for col, i := range typed.Offsets {
		typed.Offsets[col] = p.Formula.Reads[i].Index
	}
	body, err := newBuilder(ctx).FunctionBody(assignedTo(p.Returns.Type, typed.Expr), typed.Offsets, p.Returns.Name, p.Returns.Type)
	if err == nil && isDeeperThan(body, maxInlinedDepth) {
		return nil, notInlinable(full, "is nested too deeply")
	}
	return body, err
}

func isDeeperThan(e *tipb.Expr, levels int) bool {
	return levels == 0 || slices.ContainsFunc(e.Children, func(child *tipb.Expr) bool { return isDeeperThan(child, levels-1) })
}

// bodyVars wraps the session while a body and its nested calls are bound. Built-in functions may read settings, such as
// lc_time_names. Any other access to the session sets readState.
type bodyVars struct {
	StoredFuncs
	session   scalar.Vars
	calls     int
	readState bool
}

func (v *bodyVars) SysVar(name string, global bool) (string, bool) {
	return v.session.SysVar(name, global)
}

func (v *bodyVars) UserVar(name string) (datum.Datum, *tipb.FieldType) {
	v.readState = true
	return v.session.UserVar(name)
}

func (v *bodyVars) Info(string) (d datum.Datum, ok bool) {
	v.readState = true
	return d, false
}

func (v *bodyVars) Now() time.Time {
	v.readState = true
	return v.session.Now()
}
