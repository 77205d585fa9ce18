package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// Uses lists the names in a program as they are written. Tables include views and CTEs, and Functions the built-in ones.
type Uses struct {
	Tables, Functions, Procedures []Name
	// Targets are the tables and views that the program may change.
	Targets []Name
	// Assigned are the user variables that it may assign, in lower case.
	Assigned []string
	// Locks is set if it has a locking clause or calls GET_LOCK.
	Locks bool
}

// UsesOf returns the names in a statement.
func UsesOf(stmt ast.Node) *Uses {
	u := new(Uses)
	astutil.Each(stmt, u.visit)
	return u
}

func (u *Uses) visit(n ast.Node) {
	switch n := n.(type) {
	case *ast.TableName:
		u.Tables = append(u.Tables, Name{n.Schema.O, n.Name.O})
	case *ast.SelectStmt:
		u.Locks = u.Locks || n.LockInfo != nil && n.LockInfo.LockType != ast.SelectLockNone
	case *ast.InsertStmt:
		u.addTargets(n.Table)
	case *ast.UpdateStmt:
		u.addTargets(n.TableRefs)
	case *ast.DeleteStmt:
		if n.Tables != nil && !astutil.Contains(n.TableRefs, func(t *ast.TableSource) bool { return t.AsName.L != "" }) {
			u.addTargets(n.Tables)
		} else {
			u.addTargets(n.TableRefs)
		}
	case *ast.VariableExpr:
		if n.Value != nil {
			u.Assigned = append(u.Assigned, strings.ToLower(n.Name))
		}
	case *ast.VariableAssignment:
		if !n.IsSystem {
			u.Assigned = append(u.Assigned, strings.ToLower(n.Name))
		}
	case *ast.FuncCallExpr:
		u.Functions = append(u.Functions, Name{n.Schema.O, n.FnName.O})
		u.Locks = u.Locks || n.FnName.L == ast.GetLock
	}
}

// addTargets adds the tables of a clause, except those in subqueries. For a join it may include some that are only read.
func (u *Uses) addTargets(clause ast.Node) {
	astutil.Inspect(clause, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.TableName:
			u.Targets = append(u.Targets, Name{n.Schema.O, n.Name.O})
		case *ast.SelectStmt, *ast.SetOprStmt, *ast.SubqueryExpr:
			return false
		}
		return true
	})
}
