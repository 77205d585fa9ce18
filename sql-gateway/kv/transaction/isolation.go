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

// UsesRangeLocks reports whether the statement's transaction uses range locks, or will do so unless it is an optimistic one with
// several statements.
func (s *State) UsesRangeLocks() bool {
	if s.txn != nil {
		return s.txn.ranges
	}
	return !s.NoRangeLocks && s.snapshot == nil && !s.ReadsNext()
}

// nextIsolation returns the isolation level of a transaction that starts now. BEGIN may have fixed it already.
func (s *State) nextIsolation() string {
	return cmp.Or(s.isolation, s.next.Isolation, s.vars.At(sysvar.TransactionIsolation).Text)
}

// LocksReads reports whether plain queries in the statement's transaction lock the rows that they read, as MySQL's do under
// SERIALIZABLE. Writers of these rows then wait. Phantoms are prevented by range locks. Without them they are found by validation,
// and so are all conflicts of an optimistic transaction or of an autocommit statement; see kvclient.Txn.SetSerializable.
func (s *State) LocksReads() bool {
	switch {
	case s.autocommits():
		return false
	case s.txn != nil:
		return s.serializable(s.isolation) && s.txn.Pessimistic
	}
	return s.serializable(s.nextIsolation()) && s.nextMode() == Pessimistic && !s.Historical()
}
