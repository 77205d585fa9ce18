package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// txnControl runs the statements that begin and end transactions, manage savepoints, and configure later transactions.
type txnControl struct{ *execution }

// run executes BEGIN, COMMIT, ROLLBACK and the savepoint statements.
func (e txnControl) run() error {
	txn := e.s.txn
	switch stmt := e.node.(type) {
	case *dialect.BeginStmt:
		return e.begin(stmt)
	case *ast.CommitStmt:
		err := txn.Commit(e.ctx)
		if err == nil {
			e.complete(stmt.CompletionType)
		}
		return err
	case *ast.RollbackStmt:
		if stmt.SavepointName != "" {
			return txn.RollbackToSavepoint(e.ctx, stmt.SavepointName)
		}
		if err := txn.Confirm(e.ctx); err != nil {
			e.s.warn("Warning", mysql.ErrUnknown, err.Error())
		}
		span := waits.Enter(e.ctx, waits.Commit)
		txn.Rollback()
		span.Leave()
		e.complete(stmt.CompletionType)
		return nil
	case *ast.SavepointStmt:
		if !txn.MultiStatement() {
			return nil
		}
		txn.ReadOnly() // resolves the access mode, in case this statement starts the transaction
		return txn.SetSavepoint(e.ctx, e.reads.Mode, stmt.Name)
	case *ast.ReleaseSavepointStmt:
		return txn.ReleaseSavepoint(stmt.Name)
	default:
		return sqlerr.StatementNotSupported(e.text)
	}
}

// complete applies the completion type of COMMIT or ROLLBACK. AND CHAIN begins a transaction with the same characteristics, and
// RELEASE closes the connection. The variable completion_type provides the default.
func (e txnControl) complete(how ast.CompletionType) {
	setting := e.s.vars.Text("completion_type")
	switch {
	case how == ast.CompletionTypeChain || how == ast.CompletionTypeDefault && setting == "CHAIN":
		e.s.txn.Chain()
	case how == ast.CompletionTypeRelease || how == ast.CompletionTypeDefault && setting == "RELEASE":
		e.s.released = true
	}
}

// begin runs BEGIN and START TRANSACTION. It opens the transaction immediately if a snapshot is requested. Otherwise the next
// statement opens it.
func (e txnControl) begin(stmt *dialect.BeginStmt) error {
	txn := e.s.txn
	if stmt.AsOf != nil {
		ts, err := evaluator(e).timestamp(stmt.AsOf)
		if err == nil {
			err = txn.BeginAt(e.ctx, ts)
		}
		if err == nil {
			e.s.vars.Set("tidb_snapshot", "")
		}
		return err
	}
	mode := transaction.ModeDefault
	switch stmt.Mode {
	case ast.Optimistic:
		mode = transaction.Optimistic
	case ast.Pessimistic:
		mode = transaction.Pessimistic
	}
	access := ""
	switch {
	case stmt.ReadOnly:
		access = "ON"
	case stmt.ReadWrite:
		access = "OFF"
	}
	if err := txn.Begin(e.ctx, mode, access); err != nil {
		return err
	}
	if !txn.ReadsNext() && !stmt.ConsistentSnapshot {
		return nil
	}
	_, err := txn.OpenForRead(e.ctx, mode, transaction.Query) // the client depends on the snapshot, as after a query
	return err
}

// setNextReadTS runs SET TRANSACTION READ ONLY AS OF TIMESTAMP. An empty string clears the timestamp.
func (e txnControl) setNextReadTS(node ast.ExprNode) error {
	var ts uint64
	if v, ok := node.(*driver.ValueExpr); !ok || v.Kind() != driver.KindString || v.GetString() != "" {
		var err error
		if ts, err = evaluator(e).timestamp(node); err != nil {
			return err
		}
	}
	err := e.s.txn.SetNextReadTS(e.ctx, ts)
	if err == nil && ts != 0 {
		e.s.vars.Set("tidb_snapshot", "")
	}
	return err
}

// setSnapshot runs SET tidb_snapshot. val is a datetime, a numeric TSO timestamp, or empty to read current data.
func (e txnControl) setSnapshot(val string) error {
	if val == "" {
		return e.s.txn.SetSnapshot(e.ctx, 0)
	}
	ts, err := parseID(val)
	if err != nil {
		ts, err = evaluator(e).timestamp(ast.NewValueExpr(val, "", ""))
	}
	if err != nil {
		return err
	}
	return e.s.txn.SetSnapshot(e.ctx, ts)
}
