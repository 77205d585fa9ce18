package catalog

import "slices"

// retainedLocks are the metadata locks of a transaction whose commit has an undetermined outcome.
type retainedLocks struct {
	holder *LockHolder
	until  uint64 // the transaction's fence: it cannot commit at a later timestamp
}

// RetainLocks blocks DDL on the tables of h until the current lease has ended, even if h is released. It is for a transaction whose
// commit request may still reach a store, and would then write rows under a definition that DDL has replaced.
func (lm *leaseManager) RetainLocks(h *LockHolder) {
	m := lm.members
	if m == nil {
		return
	}
	holder := lm.locks.duplicate(h)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.retained = append(m.retained, retainedLocks{holder, m.lease.lastCommitTS()})
}

// releaseRetained releases the retained locks of the transactions that cannot commit after now.
func (lm *leaseManager) releaseRetained(now uint64) {
	m := lm.members
	m.mu.Lock()
	defer m.mu.Unlock()
	m.retained = slices.DeleteFunc(m.retained, func(r retainedLocks) bool {
		if r.until > now {
			return false
		}
		lm.locks.Release(r.holder)
		return true
	})
}

// duplicate returns a new holder of the shared locks of h.
func (l *Locks) duplicate(h *LockHolder) *LockHolder {
	dup := l.NewHolder(h.conn)
	dup.stripe.mu.Lock()
	defer dup.stripe.mu.Unlock()
	for id, generation := range h.held {
		dup.stripe.add(dup, id, generation)
	}
	return dup
}
