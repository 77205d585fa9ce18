package txn

import (
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// wantedLock describes the lock that a transaction wants on a key.
type wantedLock struct {
	txn, forUpdateTS uint64
	shared           bool
	// queues is set if the transaction yields to earlier requests for ranges.
	queues bool
}

// grant decides whether a transaction gets a new lock on a key that no other transaction holds. Every way to such a lock leads
// through it: a request, the early release by a commit, and the prewrite of a key that is not locked yet. It returns
// *mvcc.LockedError if a range lock is in the way. The client then waits with a request for the range of that key.
//
// The caller holds the key's latch, and keeps or stores the lock before it releases that.
func (m *Manager) grant(at leadership, key []byte, want wantedLock) error {
	mode := storage.RangeIntent
	if want.shared {
		mode = storage.RangeShared
	}
	other, err := m.rangeLocks.keyBlocker(at, want.txn, key, mode, want.queues)
	if other.txn != 0 {
		return &mvcc.LockedError{Info: other.info()}
	}
	m.conc.UpdateMaxTS(want.forUpdateTS)
	return err
}
