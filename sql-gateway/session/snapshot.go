package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// renewSnapshot moves the snapshot of an open pessimistic transaction to the present, if the statement may be its first plain
// query. As in MySQL, the snapshot of REPEATABLE READ then includes the commits of those whose locks the transaction has waited
// for.
func (e *execution) renewSnapshot() error {
	txn := e.s.txn.Current()
	if txn == nil || !txn.Pessimistic || txn.ReadsCommitted() || !e.s.txn.CanRenewSnapshot() {
		return nil
	}
	reads := e.effect == readsRows || astutil.Contains(e.node, func(*ast.SubqueryExpr) bool { return true })
	if !reads || e.changesOrLocks() {
		return nil
	}
	return e.s.txn.RenewSnapshot(e.ctx)
}
