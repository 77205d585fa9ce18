package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// aggregateCall is a call of a built-in aggregate function, with the clauses that the parser lacks.
type aggregateCall struct {
	*ast.AggregateFuncExpr
	filter     ast.ExprNode // the condition of FILTER, or nil
	within     ast.ExprNode // the sort key of WITHIN GROUP, or nil
	descending bool
}

// operands returns the call as a node whose arguments are all expressions that it evaluates for each row.
func (a aggregateCall) operands() *ast.AggregateFuncExpr {
	n := *a.AggregateFuncExpr
	n.Args = slices.Clone(n.Args)
	if a.within != nil {
		n.Args = append(n.Args, a.within)
	}
	if a.filter != nil {
		n.Args = append(n.Args, a.filter)
	}
	return &n
}

// aggregateCallOf decodes a call of a built-in aggregate function. ok is false if node is something else. It returns an error if
// node applies a clause of aggregate functions to another function.
func (b *builder) aggregateCallOf(node ast.Node) (call aggregateCall, ok bool, err error) {
	modifier, distinct := "", false
	if n, ok := node.(*dialect.AggregateCall); ok {
		node, distinct, call.filter, call.within, call.descending = n.Call, n.Distinct, n.Filter, n.Within, n.Descending
		switch {
		case n.Distinct:
			modifier = "DISTINCT"
		case n.Within != nil:
			modifier = "WITHIN GROUP"
		case n.Filter != nil:
			modifier = "FILTER"
		default:
			modifier = "OVER"
		}
	}
	switch n := node.(type) {
	case *ast.AggregateFuncExpr:
		own := *n
		own.F, own.Distinct = strings.ToLower(n.F), n.Distinct || distinct
		call.AggregateFuncExpr = &own
		return call, true, nil
	case *ast.FuncCallExpr:
		name := strings.TrimPrefix(n.FnName.L, schema.BuiltinPrefix)
		if _, known := schema.AnalyticalAggregate(name); known && b.callsBuiltin(n, call.within != nil) {
			call.AggregateFuncExpr = &ast.AggregateFuncExpr{F: name, Args: n.Args, Distinct: distinct}
			return call, true, nil
		}
	}
	if modifier != "" {
		return call, false, sqlerr.NotSupported("%s with %s", modifier, calledName(node))
	}
	return call, false, nil
}

// calledName names the function that node calls, for an error message.
func calledName(node ast.Node) string {
	if n, ok := node.(*ast.FuncCallExpr); ok {
		return "the function " + n.FnName.O
	}
	return "this expression"
}

// callsBuiltin reports whether n, which has the name of an analytical function, calls that function. MySQL does not have these, so
// a stored or plug-in function of the same name takes precedence, unless the syntax rules it out.
func (b *builder) callsBuiltin(n *ast.FuncCallExpr, certain bool) bool {
	if n.Schema.L != "" {
		return false
	}
	funcs, ok := b.ctx.Vars.(StoredFuncs)
	if !ok || certain || strings.HasPrefix(n.FnName.L, schema.BuiltinPrefix) {
		return true
	}
	_, _, err := funcs.StoredFunc("", n.FnName.O)
	return IsNoSuchFunction(err)
}

// IsNoSuchFunction reports whether an error of StoredFuncs.StoredFunc means that the function does not exist.
func IsNoSuchFunction(err error) bool {
	return errorCode(err) == mysql.ErrSpDoesNotExist || errorCode(err) == mysql.ErrNoDB
}

// pinBuiltin binds the analytical functions of a view to the built-in ones. The text of a view qualifies the names of stored
// functions, so one that is created later must not capture an unqualified name.
func pinBuiltin(call *ast.FuncCallExpr) {
	if _, known := schema.AnalyticalAggregate(call.FnName.L); call.Schema.L == "" && (known || call.FnName.L == dateTrunc) {
		call.FnName = ast.NewCIStr(schema.BuiltinPrefix + strings.TrimPrefix(call.FnName.L, schema.BuiltinPrefix))
	}
}
