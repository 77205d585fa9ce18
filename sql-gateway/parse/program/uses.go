package program

import "github.com/pingcap/tidb/pkg/parser/ast"

// Uses lists the names in a program as they are written. Tables include views and CTEs, and Functions the built-in ones.
type Uses struct {
	Tables, Functions, Procedures []Name
	// Writes means that the program changes a table or assigns a user variable.
	Writes bool
	// ReadColumns and AssignedColumns are the offsets of the columns of NEW and OLD that a trigger reads and assigns. The
	// latter omit the arguments of CALL.
	ReadColumns, AssignedColumns []int
}

func (u *Uses) visit(n ast.Node) {
	switch n := n.(type) {
	case *ast.TableName:
		u.Tables = append(u.Tables, Name{n.Schema.O, n.Name.O})
	case *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
		u.Writes = true
	case *ast.VariableExpr:
		u.Writes = u.Writes || n.Value != nil
	case *ast.VariableAssignment:
		u.Writes = u.Writes || !n.IsSystem
	case *ast.FuncCallExpr:
		u.Functions = append(u.Functions, Name{n.Schema.O, n.FnName.O})
	}
}
