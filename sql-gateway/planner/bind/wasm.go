package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func (ctx *Context) wasmFunc(n *ast.FuncCallExpr) (*schema.Routine, error) {
	if funcs, ok := ctx.Vars.(StoredFuncs); ok {
		defer ctx.actAsDefiner()()
		return funcs.WasmFunc(n.Schema.O, n.FnName.O)
	}
	return nil, nil
}

// wasmCall builds a call of the WebAssembly function r.
func (c *clause) wasmCall(n *ast.FuncCallExpr, r *schema.Routine) (e *scalar.Expr, err error) {
	if len(n.Args) != len(r.Params) {
		return nil, sqlerr.New(mysql.ErrSpWrongNoOfArgs, r.Kind, r.DB+"."+r.Name, len(r.Params), len(n.Args))
	}
	if c.b.ctx.NewView != nil { // a view is being defined; qualify the name, as it is read under other current databases
		n.Schema, n.Tp = ast.NewCIStr(r.DB), ast.FuncCallExprTypeGeneric
	}
	if r.Aggregate {
		e, err = c.wasmAggregate(n, r)
	} else {
		var args []*scalar.Expr
		if args, err = c.wasmArguments(n, r); err == nil {
			e, err = c.b.WasmCall(r.WasmFunction(), args)
		}
	}
	if err != nil {
		return nil, err
	}
	return c.b.WasmResult(e, r.Returns)
}

func (c *clause) wasmArguments(n *ast.FuncCallExpr, r *schema.Routine) ([]*scalar.Expr, error) {
	args, err := c.buildAll(n.Args)
	for i := 0; i < len(args) && err == nil; i++ {
		args[i], err = c.b.WasmArgument(args[i], r.Params[i].Type)
	}
	return args, err
}

// wasmAggregate builds a user-defined aggregate. The parser takes it for a scalar call, so its query may have been begun without an
// aggregation, and is then built again.
func (c *clause) wasmAggregate(n *ast.FuncCallExpr, r *schema.Routine) (*scalar.Expr, error) {
	home, err := c.aggregationClause(&ast.AggregateFuncExpr{F: r.Name + "()", Args: n.Args})
	switch {
	case err != nil:
		return nil, err
	case home != c && c.b.probe != nil: // a trial binding must not change the enclosing queries
		return c.build(n.Args[0])
	case home.group == nil && home.where == "order clause":
		return nil, aggregateInOrder(home.item)
	case home.group == nil && home.query != nil && home.mayAggregate():
		return nil, groupNeeded{home.query.s}
	case home.group == nil:
		return nil, sqlerr.New(mysql.ErrInvalidGroupFuncUse)
	}
	function := r.WasmFunction()
	f := &logical.AggFunc{Tp: agg.TypeWasm, Name: function.Name}
	if f.Description, err = function.Marshal(); err != nil {
		return nil, err
	}
	if f.Args, err = home.belowAggregation().wasmArguments(n, r); err != nil {
		return nil, err
	}
	return scalar.Ref(home.group.enter(f, f.Key(), scalar.Nullable(function.Returns))), nil
}
