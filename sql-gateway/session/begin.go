package session

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// begin prepares the transaction for the statement. It opens the transaction for DML, and for a historical read at that read's
// timestamp. Other statements open it lazily when they read their first row, or not at all if they read only one record.
func (e *execution) begin() error {
	txn := e.s.txn
	e.fresh, e.rerunnable = txn.Current() == nil, e.isRerunnable()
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
	if err := e.renewSnapshot(); err != nil {
		return err
	}
	return (staleRead{e}).open()
}

// open opens the transaction and sets the savepoint to which a failed statement rolls back.
func (e *execution) open() (err error) {
	if e.txn, err = e.s.txn.Open(e.ctx, e.mode); err != nil {
		return err
	}
	e.m.startTS, e.undoTo = e.txn.StartTS(), e.txn.Savepoint()
	e.txn.BeginWrites()
	if e.rerunnable && !e.txn.Pessimistic {
		e.txn.Impatient()
	}
	return nil
}

// writeMode returns the transaction mode for autocommit DML. The first attempt is optimistic or a bulk write. Retries after a
// conflict are pessimistic.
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

// wantsBulk reports whether the statement runs as a bulk write (pipelined DML), as tidb_dml_type requests. The rows of a bulk write
// need not fit in memory; see kvclient.Client.BeginBulk. If the statement is not eligible, wantsBulk adds a warning and the
// statement runs normally.
func (e *execution) wantsBulk() bool {
	if e.s.vars.At(sysvar.TiDBDMLType).Text != "bulk" {
		return false
	}
	why := ""
	switch f := e.footprint(); {
	case e.s.txn.MultiStatement():
		why = "a statement inside a transaction"
	case dml.Joins(e.node):
		why = "an UPDATE or DELETE with several tables" // it holds the keys of all visited rows in memory
	case e.s.vars.At(sysvar.ForeignKeyChecks).On && f.writesAny((*schema.Table).InForeignKey):
		why = "a table with foreign keys" // the checks read rows that the statement itself has written
	case f.writesAny(func(t *schema.Table) bool { return len(t.Triggers) > 0 }):
		why = "a table with triggers"
	case f.changes:
		why = "a stored function that changes tables"
	default:
		return true
	}
	e.s.warn("Warning", mysql.ErrUnknown, "Pipelined DML can not be used for "+why+". Fallback to standard mode")
	return false
}
