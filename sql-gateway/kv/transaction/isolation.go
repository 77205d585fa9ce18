package transaction

import (
	"cmp"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// readsCommitted reports whether each statement reads the latest committed data at the given isolation level.
func readsCommitted(isolation string) bool {
	return isolation == "READ-COMMITTED" || isolation == "READ-UNCOMMITTED"
}

// serializable reports whether transactions of the given isolation level are serializable.
func (s *State) serializable(isolation string) bool {
	return isolation == "SERIALIZABLE" && !s.vars.At(sysvar.TiDBSkipIsolationLevelCheck).On
}

// nextIsolation returns the isolation level of a transaction that starts now. BEGIN may have fixed it already.
func (s *State) nextIsolation() string {
	return cmp.Or(s.isolation, s.next.Isolation, s.vars.At(sysvar.TransactionIsolation).Text)
}

// LocksReads reports whether plain queries in the statement's transaction lock the rows that they read, as MySQL's do under
// SERIALIZABLE. Writers of these rows then wait. All other conflicts, and all those of an optimistic transaction or of an
// autocommit statement with its triggers and functions, are found by validation; see kvclient.Txn.SetSerializable.
func (s *State) LocksReads() bool {
	switch {
	case s.autocommits():
		return false
	case s.txn != nil:
		return s.serializable(s.isolation) && s.txn.Pessimistic
	}
	return s.serializable(s.nextIsolation()) && s.nextMode() == Pessimistic && !s.Historical()
}
