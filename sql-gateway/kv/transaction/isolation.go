package transaction

import (
	"cmp"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// readsCommitted reports whether each statement reads the latest committed data at the given isolation level.
func readsCommitted(isolation string) bool {
	return isolation == "READ-COMMITTED" || isolation == "READ-UNCOMMITTED"
}

// LocksReads reports whether plain queries in the statement's transaction lock the rows that they read. As in MySQL, these locks
// implement SERIALIZABLE.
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
