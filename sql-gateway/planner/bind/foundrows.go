package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// countFoundRows has the outermost LIMIT of a query count rows for FOUND_ROWS(). n is the query's plan.
func countFoundRows(query ast.Node, n logical.Node) {
	first, limited := firstSelect(query)
	if p, ok := n.(*logical.Project); ok { // drops the columns that only ORDER BY needs
		n = p.Child
	}
	switch l, ok := n.(*logical.Limit); {
	case !ok || !limited:
	case first.SelectStmtOpts != nil && first.CalcFoundRows:
		l.Found = logical.FoundAll
	default:
		l.Found = logical.FoundSkipped
	}
}

// firstSelect returns the first SELECT of a query, and whether the query has a LIMIT that applies to all of its operands.
func firstSelect(query ast.Node) (first *ast.SelectStmt, limited bool) {
	switch q := query.(type) {
	case *ast.SelectStmt:
		return q, q.Limit != nil
	case *ast.SubqueryExpr:
		return firstSelect(q.Query)
	case *ast.SetOprStmt:
		first, limited = firstSelect(q.SelectList)
		return first, limited || q.Limit != nil
	case *ast.SetOprSelectList:
		first, limited = firstSelect(q.Selects[0])
		return first, limited && len(q.Selects) == 1 || q.Limit != nil
	}
	return nil, false
}
