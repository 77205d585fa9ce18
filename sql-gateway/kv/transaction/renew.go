package transaction

import "context"

// FixSnapshot records that the client depends on the transaction's snapshot, because a query reads it or the client has asked for a
// consistent one. Statements that change or lock rows do not fix the snapshot.
func (t *Transaction) FixSnapshot() { t.fixed.Store(true) }

// ReadsCommitted reports whether each statement reads the data that is committed when it starts.
func (t *Transaction) ReadsCommitted() bool { return t.readCommitted }

// CanRenewSnapshot reports whether the open transaction's snapshot may still move without the client noticing.
func (s *State) CanRenewSnapshot() bool { return !s.txn.fixed.Load() && !s.Inner() }

// RenewSnapshot moves the open transaction's snapshot to the present. The running statement must not have read rows yet.
func (s *State) RenewSnapshot(ctx context.Context) error {
	if err := s.txn.RenewSnapshot(ctx); err != nil {
		return err
	}
	s.startTS.Store(s.txn.StartTS())
	return nil
}
