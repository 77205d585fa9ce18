package astutil

import "github.com/pingcap/tidb/pkg/parser/ast"

// Targets returns the tables and views that a DML statement may change. For a join it may include some that are only read.
func Targets(stmt ast.Node) []*ast.TableName {
	names := &fromTables{}
	switch stmt := stmt.(type) {
	case *ast.InsertStmt:
		Inspect(stmt.Table, names.visit)
	case *ast.LoadDataStmt:
		Inspect(stmt.Table, names.visit)
	case *ast.UpdateStmt:
		Inspect(stmt.TableRefs, names.visit)
	case *ast.DeleteStmt:
		if Inspect(stmt.TableRefs, names.visit); stmt.IsMultiTable && stmt.Tables != nil && !names.aliases {
			names = &fromTables{}
			Inspect(stmt.Tables, names.visit)
		}
	}
	return names.list
}

// fromTables collects the tables of a FROM clause, excluding those in subqueries.
type fromTables struct {
	list    []*ast.TableName
	aliases bool
}

func (v *fromTables) visit(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.TableSource:
		v.aliases = v.aliases || n.AsName.L != ""
	case *ast.TableName:
		v.list = append(v.list, n)
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.SubqueryExpr:
		return false
	}
	return true
}
