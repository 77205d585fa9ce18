package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// allowed refuses statements that programs must not have: some in none, and more of them in functions and triggers, which run inside of another
// statement.
func (p *parser) allowed(node ast.StmtNode, into bool) error {
	switch n := node.(type) {
	case *ast.LockTablesStmt, *ast.UnlockTablesStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "LOCK")
	case *ast.UseStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "USE")
	case *ast.LoadDataStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "LOAD DATA")
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.ShowStmt, *ast.ExplainStmt, *ast.AnalyzeTableStmt, *ast.OptimizeTableStmt:
		if p.isInner() && !into {
			return sqlerr.New(mysql.ErrSpNoRetset, strings.ToLower(string(p.kind)))
		}
	case *ast.PrepareStmt, *ast.ExecuteStmt, *ast.DeallocateStmt:
		if p.isInner() {
			return sqlerr.New(mysql.ErrStmtNotAllowedInSfOrTrg, "Dynamic SQL")
		}
	case *ast.CreateTableStmt:
		return p.commits(n.TemporaryKeyword == ast.TemporaryNone)
	case *ast.DropTableStmt:
		return p.commits(n.TemporaryKeyword == ast.TemporaryNone)
	case *ast.BeginStmt, *ast.CommitStmt:
		return p.commits(true)
	case *ast.RollbackStmt:
		return p.commits(n.SavepointName == "")
	case ast.DDLNode:
		return p.commits(true)
	}
	return nil
}

// isInner reports whether the program runs inside of a statement.
func (p *parser) isInner() bool { return p.kind == Function || p.kind == Trigger }

func (p *parser) commits(does bool) error {
	if does && p.isInner() {
		return sqlerr.New(mysql.ErrCommitNotAllowedInSfOrTrg)
	}
	return nil
}
