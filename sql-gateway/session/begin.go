package session

import (
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
)

// begin prepares the transaction for the statement. It opens the transaction for DML, and for a historical read at that read's
// timestamp. Other statements open it lazily when they read their first row, or not at all if they read only one record.
func (e *execution) begin() error {
	txn := e.s.txn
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
	if e.txn, err = e.s.txn.Open(e.ctx, e.reads.Mode); err != nil {
		return err
	}
	e.m.startTS, e.undoTo = e.txn.StartTS(), e.txn.Savepoint()
	e.txn.BeginWrites()
	if e.rerunnable && !e.txn.Pessimistic {
		e.txn.Impatient()
	}
	return nil
}
