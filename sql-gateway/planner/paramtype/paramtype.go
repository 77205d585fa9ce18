// Package paramtype reports the types of a prepared statement's parameters, which the binder takes from their places.
package paramtype

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// Infer binds the queries and changes in stmt, after which c.PlaceType has the types. If that fails, some are missing, and the
// execution reports the error.
func Infer(c *bind.Context, stmt ast.StmtNode) {
	astutil.Inspect(stmt, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.SelectStmt, *ast.SetOprStmt:
			_, _ = bind.Query(c, n.(ast.ResultSetNode))
		case *ast.VariableAssignment:
			if n.Value != nil && astutil.Contains(n.Value, isParameter) {
				fields := &ast.FieldList{Fields: []*ast.SelectField{{Expr: n.Value}}}
				_, _ = bind.Query(c, &ast.SelectStmt{SelectStmtOpts: new(ast.SelectStmtOpts), Fields: fields})
			}
		case *ast.UpdateStmt:
			_, _ = bind.Update(c, n)
		case *ast.DeleteStmt:
			_, _ = bind.Delete(c, n)
		case *ast.InsertStmt:
			insert(c, n)
			return true // to its queries
		default:
			return true
		}
		return false
	})
}

// insert binds the values of an INSERT and of its ON DUPLICATE KEY UPDATE.
func insert(c *bind.Context, stmt *ast.InsertStmt) {
	t, err := bind.InsertTarget(c, stmt)
	if err != nil {
		return
	}
	fields, values := t.Fields(true)
	assign := func(x ast.ExprNode, column int) {
		c.Assigns(x, fields[column].Type)
		if _, isMarker := x.(*driver.ParamMarkerExpr); !isMarker && astutil.Contains(x, isParameter) {
			_, _, _ = bind.RowQuery(c, x, fields, values)
		}
	}
	for _, row := range stmt.Lists {
		for i, x := range row[:min(len(row), len(t.Columns))] {
			assign(x, t.Columns[i])
		}
	}
	for i, a := range stmt.OnDuplicate {
		assign(a.Expr, t.Assigned[i])
	}
}

func isParameter(*driver.ParamMarkerExpr) bool { return true }
