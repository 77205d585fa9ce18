package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Search implements read.Session.
func (r readSession) Search() *transaction.Search {
	e := r.e
	for e.owner != nil {
		e = e.owner
	}
	return e.locking.Search
}

// BeforeLock implements read.Session.
func (r readSession) BeforeLock(l *exec.RowLock) {
	for _, t := range l.Tables {
		r.Search().LockClause(t.Table, record.LockOf(l.Clause, r.e.s.vars), logical.Skips(l.Clause))
	}
}

// IsTarget implements transaction.Session.
func (e *execution) IsTarget(table int64) bool {
	if insert, ok := e.syntax().(*ast.InsertStmt); ok {
		g, err := e.planContext().Table(bind.InsertedTable(insert), privilege.Use{Need: account.Insert, Writes: true})
		return err == nil && g.Table.ID == table // the statement reports the error
	}
	return slices.ContainsFunc(e.targets, func(t bind.DMLTable) bool { return t.Table.ID == table })
}

// sources returns which of its reads a statement with the given intent locks beside those of its targets and locking clauses.
func (e *execution) sources(intent transaction.Intent) transaction.Sources {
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
	if intent == transaction.Change || e.locksSubquery || e.s.txn.LocksReads() || e.sharesNestedReads() {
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
	return e.s.txn.Inner() && isQuery(e.node) && (evaluator{e}).subqueryIntent() == transaction.Latest &&
		e.s.txn.SharesNestedReads(e.s.programs.enclosing[0].rerunnable)
}

func (e *execution) takeDeferredLocks() error {
	e.SetWaiting(true)
	defer e.SetWaiting(false)
	return e.s.txn.TakeDeferredLocks(e.ctx)
}
