package program

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// checkAllowed rejects statements that are not allowed in a stored program. Some are forbidden in every program. Functions and
// triggers run inside another statement, so they also cannot return a result set, use dynamic SQL or commit. into is true if the
// program consumes the statement's rows (INTO or a cursor).
func (p *parser) checkAllowed(node ast.StmtNode, into bool) error {
	switch n := node.(type) {
	case *ast.LockTablesStmt, *ast.UnlockTablesStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "LOCK")
	case *ast.UseStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "USE")
	case *ast.LoadDataStmt:
		return sqlerr.New(mysql.ErrSpBadstatement, "LOAD DATA")
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.ShowStmt, *ast.ExplainStmt, *ast.AnalyzeTableStmt, *ast.OptimizeTableStmt:
		if p.isSubstatement() && !into {
			return sqlerr.New(mysql.ErrSpNoRetset, strings.ToLower(string(p.header.Kind)))
		}
	case *ast.PrepareStmt, *ast.ExecuteStmt, *ast.DeallocateStmt:
		if p.isSubstatement() {
			return sqlerr.New(mysql.ErrStmtNotAllowedInSfOrTrg, "Dynamic SQL")
		}
	case *ast.CreateTableStmt:
		return p.checkCommit(n.TemporaryKeyword == ast.TemporaryNone)
	case *ast.DropTableStmt:
		return p.checkCommit(n.TemporaryKeyword == ast.TemporaryNone)
	case *ast.CommitStmt:
		return p.checkCommit(true)
	case *ast.RollbackStmt:
		return p.checkCommit(n.SavepointName == "")
	case ast.DDLNode: // including START TRANSACTION
		return p.checkCommit(true)
	}
	return nil
}

// isSubstatement reports whether the program runs inside another statement, that is, whether it is a function or trigger.
func (p *parser) isSubstatement() bool { return p.header.Kind == Function || p.header.Kind == Trigger }

// checkCommit rejects a statement in a function or trigger if it ends the transaction, explicitly or implicitly.
func (p *parser) checkCommit(endsTxn bool) error {
	if endsTxn && p.isSubstatement() {
		return sqlerr.New(mysql.ErrCommitNotAllowedInSfOrTrg)
	}
	return nil
}
