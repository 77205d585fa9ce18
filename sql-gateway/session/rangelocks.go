package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// Search implements read.Session.
func (r readSession) Search() *transaction.Search {
	e := r.e
	for e.owner != nil {
		e = e.owner
	}
	return e.locking.Search
}

// LockOf implements transaction.Session.
func (e *execution) LockOf(clause *ast.SelectLockInfo) record.Lock {
	return record.LockOf(clause, e.s.vars)
}

// sources returns which of its reads a statement with the given purpose locks beside those of its targets and locking clauses.
func (e *execution) sources(purpose transaction.Purpose) transaction.Sources {
	switch stmt := e.syntax().(type) {
	case *ast.InsertStmt:
		if stmt.Select != nil {
			return transaction.InsertSources
		}
	case *ast.UpdateStmt:
		if !dml.Joins(stmt) {
			return transaction.UpdateSources
		}
	}
	if purpose == transaction.Change || e.locksSubquery || e.s.txn.LocksReads() || e.sharesNestedReads() {
		return transaction.AllSources
	}
	return transaction.NoSources
}

// isSemiConsistent reports whether the statement is an UPDATE that tests each row of one table as it reads it. InnoDB waits for all
// rows that it joins or sorts.
func (e *execution) isSemiConsistent() bool {
	stmt, ok := e.syntax().(*ast.UpdateStmt)
	if !ok || !e.txn.KeepsNoRanges() || dml.Joins(stmt) || stmt.Order != nil {
		return false
	}
	throughView := func(t bind.DMLTable) bool { return t.View != nil }
	return !slices.ContainsFunc(e.targets, throughView) && (stmt.Where == nil || !bind.HasSubquery(stmt.Where))
}

// sharesNestedReads reports whether the statement is a query of a trigger or function that has to protect what it reads.
func (e *execution) sharesNestedReads() bool {
	return e.s.txn.Inner() && isQuery(e.node) && (evaluator{e}).subqueryPurpose() == transaction.Latest &&
		e.s.txn.SharesNestedReads(e.s.programs.enclosing[0].rerunnable)
}

func (e *execution) takeDeferredLocks() error {
	e.SetWaiting(true)
	defer e.SetWaiting(false)
	return e.s.txn.TakeDeferredLocks(e.ctx)
}
