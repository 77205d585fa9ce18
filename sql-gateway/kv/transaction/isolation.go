package transaction

import (
	"cmp"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// readsCommitted tells the levels whose statements see what is committed when they begin.
func readsCommitted(isolation string) bool {
	return isolation == "READ-COMMITTED" || isolation == "READ-UNCOMMITTED"
}

// LocksReads reports whether the queries of the transaction that a statement runs in lock the rows that they read: that is what makes it
// SERIALIZABLE, as in MySQL.
func (s *State) LocksReads() bool {
	if !s.MultiStatement() || s.vars.At(sysvar.TiDBSkipIsolationLevelCheck).On {
		return false
	}
	isolation := s.isolation
	if s.txn == nil {
		isolation = cmp.Or(s.next.Isolation, s.vars.At(sysvar.TransactionIsolation).Text)
	}
	return isolation == "SERIALIZABLE" && !s.Historical()
}
