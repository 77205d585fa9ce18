package schema

import (
	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
)

// IsUpdatable reports whether each result row of the query maps to one row of each of its tables, so that a view on it is
// updatable.
func IsUpdatable(query *ast.SelectStmt) bool {
	if query.Kind != ast.SelectStmtKindSelect || query.From == nil || query.Distinct || query.GroupBy != nil || query.Having != nil ||
		query.Limit != nil || query.With != nil || len(query.WindowSpecs) > 0 {
		return false
	}
	v := &aggregateFinder{}
	query.Fields.Accept(v)
	return !v.found
}

// aggregateFinder finds aggregate and window functions outside subqueries.
type aggregateFinder struct{ found bool }

// Enter implements ast.Visitor.
func (v *aggregateFinder) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.FuncCallExpr: // a view qualifies the names of stored functions
		if _, ok := AnalyticalAggregate(n.FnName.L); ok && n.Schema.L == "" {
			v.found = true
		}
	case *ast.AggregateFuncExpr, *ast.WindowFuncExpr:
		v.found = true
	case *ast.SubqueryExpr:
		return n, true
	}
	return n, v.found
}

// Leave implements ast.Visitor.
func (v *aggregateFinder) Leave(n ast.Node) (ast.Node, bool) { return n, true }

// IsUpdatable reports whether MySQL considers the view updatable: its query must be updatable and have no outer join.
func (v *View) IsUpdatable() bool {
	stmt, err := parser.New().ParseOneStmt(v.Select, "", "")
	if err != nil {
		return false
	}
	query, ok := stmt.(*ast.SelectStmt)
	return ok && IsUpdatable(query) && !hasOuterJoin(query.From.TableRefs)
}

func hasOuterJoin(node ast.ResultSetNode) bool {
	j, ok := node.(*ast.Join)
	return ok && (j.Right != nil && j.Tp != ast.CrossJoin || hasOuterJoin(j.Left) || hasOuterJoin(j.Right))
}
