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
	if e.effect >= effect.DefinesSchema && !txn.Inner() && txn.Underway() && effect.CommitsImplicitly(e.node) {
		txn.RecordAction(transaction.NextStatement)
		if err := txn.Commit(e.ctx); err != nil {
			return err
		}
	}
	e.reads.Access, e.rerunnable = txn.NewAccess(e.reads.Purpose), e.isRerunnable()
	if !txn.Inner() || e.effect != effect.WritesRows && !isQuery(e.node) {
		txn.RecordAction(transaction.NextStatement)
	}
	switch e.effect {
	case effect.WritesRows:
		if err := txn.CheckWrite(); err != nil {
			return err
		}
		e.reads.Mode = transaction.Optimistic
		if e.attempt > 1 || e.m.locksFirst || e.rerunnable && e.isContended() { // autocommit DML that has met a conflict, or would
			e.reads.Mode = transaction.Pessimistic
		}
		return e.open()
	case effect.DefinesSchema:
		return txn.CheckSnapshot()
	}
	if e.effect == effect.ReadsRows && txn.HasDeferredLocks() && !e.changesOrLocks() {
		if err := e.takeDeferredLocks(); err != nil {
			return err
		}
	}
	if txn.AwaitsFirstQuery() { // the search of the syntax tree is needless otherwise
		e.reads.Purpose = e.purposeOfSyntax()
	}
	if err := txn.BeginStatement(e.ctx, e.reads.Purpose); err != nil {
		return err
	}
	return (staleRead{e}).open()
}

// expectNestedStatements makes the transaction that an autocommit query is about to open pessimistic. With range locks, an
// optimistic one is right only for DML, which is run again after a conflict.
func (e *execution) expectNestedStatements() {
	if e.reads.Mode == transaction.ModeDefault && e.effect != effect.DefinesSchema && e.s.txn.UsesRangeLocks() {
		e.reads.Mode = transaction.Pessimistic
	}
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
	if e.rerunnable && !e.txn.Pessimistic {
		e.txn.Impatient()
	}
	return nil
}

// purposeOfSyntax returns the purpose of a statement other than DML before it is planned.
func (e *execution) purposeOfSyntax() transaction.Purpose {
	switch {
	case e.effect != effect.ReadsRows && (e.s.txn.Inner() || !astutil.Contains(e.node, func(*ast.SubqueryExpr) bool { return true })):
		return transaction.Incidental
	case e.changesOrLocks():
		return transaction.Unsettled
	}
	return transaction.Query
}
