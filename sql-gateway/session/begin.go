package session

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// begin prepares the transaction for the statement. One that writes rows gets it opened. For others that happens when the first row
// is read, and not at all where one record is all that they read; but if they read the past, it is opened at that time.
func (e *execution) begin() error {
	txn := e.s.txn
	e.fresh, e.repeatable = txn.Current() == nil, e.isRepeatable()
	switch e.effect {
	case writesRows:
		if err := txn.CheckWrite(); err != nil {
			return err
		}
		e.mode = e.writeMode()
		return e.open()
	case definesSchema:
		return txn.CheckSnapshot()
	}
	if err := txn.Current().BeginStatement(e.ctx); err != nil {
		return err
	}
	return (staleRead{e}).open()
}

// open opens the transaction and marks where the statement begins in it.
func (e *execution) open() (err error) {
	if e.txn, err = e.transaction(e.ctx); err != nil {
		return err
	}
	e.undoTo = e.txn.Savepoint()
	if e.repeatable && !e.txn.Pessimistic {
		e.txn.Impatient()
	}
	return nil
}

// writeMode is how a change runs that is a transaction by itself: optimistically at first, and with locks once it has met others.
func (e *execution) writeMode() transaction.Mode {
	switch {
	case e.attempt > 1:
		return transaction.Pessimistic
	case e.wantsBulk():
		return transaction.Bulk
	default:
		return transaction.Optimistic
	}
}

// wantsBulk reports whether a change is to be a bulk write, as tidb_dml_type says: one whose rows do not have to fit in
// memory, see kvclient.Client.BeginBulk. One that cannot be says so with a warning, and runs as usual.
func (e *execution) wantsBulk() bool {
	if e.s.vars.At(sysvar.TiDBDMLType).Text != "bulk" {
		return false
	}
	why := ""
	switch {
	case e.s.txn.MultiStatement():
		why = "a statement of a transaction"
	case dml.Joins(e.node):
		why = "an UPDATE or DELETE with several tables" // it keeps the keys of all rows that it has met
	case e.obeysForeignKeys():
		why = "a table with foreign keys" // rows are looked up that the statement itself has written
	case e.hasTriggers():
		why = "a table with triggers"
	default:
		return true
	}
	e.s.warn("Warning", mysql.ErrUnknown, "Pipelined DML can not be used for "+why+". Fallback to standard mode")
	return false
}
