package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
)

// begin prepares the transaction for the statement. It opens the transaction for DML, and for a historical read at that read's
// timestamp. Other statements open it lazily when they read their first row, or not at all if they read only one record.
func (e *execution) begin() error {
	txn := e.s.txn
	if err := e.confirmEnclosing(); err != nil {
		return err
	}
	e.fresh, e.rerunnable = txn.Current() == nil, e.isRerunnable()
	switch e.effect {
	case effect.WritesRows:
		if err := txn.CheckWrite(); err != nil {
			return err
		}
		if e.reads.Mode = transaction.Optimistic; e.attempt > 1 { // autocommit DML that has met a conflict
			e.reads.Mode = transaction.Pessimistic
		}
		return e.open()
	case effect.DefinesSchema:
		return txn.CheckSnapshot()
	}
	if err := txn.Current().BeginStatement(e.ctx); err != nil {
		return err
	}
	if err := e.renewSnapshot(); err != nil {
		return err
	}
	return (staleRead{e}).open()
}

// open opens the transaction and sets the savepoint to which a failed statement rolls back.
func (e *execution) open() (err error) {
	open := e.s.txn.Open
	if e.s.txn.MultiStatement() || e.plainInsert() != nil || e.updatesOrDeletes() {
		open = e.s.txn.OpenDeferred
	}
	if e.txn, err = open(e.ctx, e.reads.Mode); err != nil {
		return err
	}
	e.m.startTS, e.undoTo = e.txn.StartTS(), e.txn.Savepoint()
	e.txn.BeginWrites()
	if e.rerunnable && !e.txn.Pessimistic {
		e.txn.Impatient()
	}
	return nil
}

// As in MySQL, REPEATABLE READ takes its snapshot at the first plain query, so that it includes the commits of those whose locks
// the transaction has waited for. A statement that fixes the snapshot has therefore renewed it. Whether a query is plain is known
// only from its plan, but planning may read rows too. So a locking clause postpones the decision.

// renewSnapshot moves the snapshot of an open pessimistic transaction to the present, if the statement may be its first plain
// query.
func (e *execution) renewSnapshot() error {
	state, txn := e.s.txn, e.s.txn.Current()
	if state.Inner() || !state.MultiStatement() || txn != nil && !state.CanRenewSnapshot() {
		return nil
	}
	reads := e.effect == effect.ReadsRows || astutil.Contains(e.node, func(*ast.SubqueryExpr) bool { return true })
	if e.reads.MayLock = reads && e.changesOrLocks(); !reads || e.reads.MayLock {
		return nil
	}
	return e.renewOpenSnapshot()
}

// settleSnapshot treats a query as plain if its locking clause has turned out to lock nothing.
func (e *execution) settleSnapshot(p *plan) error {
	if !e.reads.MayLock || p != nil && p.locks() {
		return nil
	}
	e.reads.MayLock = false
	return e.renewOpenSnapshot()
}

func (e *execution) renewOpenSnapshot() error {
	if txn := e.s.txn.Current(); txn == nil || !txn.Pessimistic || txn.ReadsCommitted() || !e.s.txn.CanRenewSnapshot() {
		return nil
	}
	return e.s.txn.RenewSnapshot(e.ctx)
}
