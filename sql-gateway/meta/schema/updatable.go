package schema

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// IsUpdatable reports whether MySQL considers the view updatable: each of its rows must come from one row of each of its tables,
// and it must have no outer join or JSON_TABLE.
func (v *View) IsUpdatable() bool {
	stmt, err := dialect.ParseStored(v.Select)
	query, ok := stmt.(*ast.SelectStmt)
	if err != nil || !ok || v.Materialized != nil {
		return false
	}
	if query.Kind != ast.SelectStmtKindSelect || query.From == nil || query.Distinct || query.GroupBy != nil || query.Having != nil ||
		query.Limit != nil || query.With != nil || len(query.WindowSpecs) > 0 {
		return false
	}
	aggregates := false
	astutil.Inspect(query.Fields, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncCallExpr: // a view qualifies the names of stored functions
			_, builtin := AnalyticalAggregate(n.FnName.L)
			aggregates = aggregates || builtin && n.Schema.L == ""
		case *ast.AggregateFuncExpr, *ast.WindowFuncExpr, *dialect.AggregateCall:
			aggregates = true
		case *ast.SubqueryExpr:
			return false
		}
		return !aggregates
	})
	return !aggregates && !hasOuterJoin(query.From.TableRefs) &&
		!astutil.Contains(query.From, func(*dialect.JSONTable) bool { return true }) &&
		!astutil.Contains(query.From, func(*dialect.FileTable) bool { return true })
}

func hasOuterJoin(node ast.ResultSetNode) bool {
	j, ok := node.(*ast.Join)
	return ok && (j.Right != nil && j.Tp != ast.CrossJoin || hasOuterJoin(j.Left) || hasOuterJoin(j.Right))
}
