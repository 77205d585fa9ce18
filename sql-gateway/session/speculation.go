package session

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// An autocommit UPDATE or DELETE of one row by its primary key reads the row without a new timestamp; see
// kvclient.Txn.ReadSpeculatively. Nothing leaves the statement before that read is validated: by its commit, by confirmFailure, or
// by confirmEnclosing. If the row was outdated, the statement runs again, as after any write conflict.

func (e *execution) updatesOrDeletes() bool {
	switch e.node.(type) {
	case *ast.UpdateStmt, *ast.DeleteStmt:
		return true
	}
	return false
}

func (c *change) readSpeculatively() error {
	if !c.rerunnable || !c.updatesOrDeletes() || c.rows == nil || c.rows.Query == nil {
		return nil
	}
	return c.txn.Speculate(c.ctx, c.rows.Query)
}

// confirmFailure returns the error of a failed statement, or the write conflict if it has read an outdated row speculatively.
func (e *execution) confirmFailure(err error) error {
	if e.txn == nil || !e.txn.Speculates() || e.ctx.Err() != nil {
		return err
	}
	return cmp.Or(e.txn.Confirm(e.ctx), err)
}

// confirmEnclosing validates the speculative read of the statement that has invoked a trigger or function. These may have effects
// that no retry undoes, such as the use of AUTO_INCREMENT values.
func (e *execution) confirmEnclosing() error {
	if txn := e.s.txn.Current(); txn != nil && txn.Speculates() {
		return txn.Confirm(e.ctx)
	}
	return nil
}
