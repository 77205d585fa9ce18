package transaction

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// FixSnapshot records that the client depends on the transaction's snapshot, because a query reads it or the client has asked for a
// consistent one. Statements that change or lock rows fix it only in an optimistic transaction; others read the latest rows.
func (t *Transaction) FixSnapshot() { t.fixed.Store(true) }

// ReadsCommitted reports whether each statement reads the data that is committed when it starts.
func (t *Transaction) ReadsCommitted() bool { return t.readCommitted }

// Knows reports whether def is known to have existed under its name when the snapshot was taken. If not, the schema at the
// snapshot's timestamp decides, because the gateway may have lagged behind it. Views and temporary tables need not have existed.
func (t *Transaction) Knows(def *schema.Table) bool {
	if t.Snapshot != nil || def.View != nil || schema.IsTemporary(def.ID) {
		return true
	}
	old := t.known.EntryByID(def.ID)
	return old != nil && old.Name == def.Name && old.DB == def.DB
}

// CanRenewSnapshot reports whether the open transaction's snapshot may still move without the client noticing.
func (s *State) CanRenewSnapshot() bool { return !s.txn.fixed.Load() && !s.Inner() }

// RenewSnapshot moves the open transaction's snapshot to the present. The running statement must not have read rows yet.
func (s *State) RenewSnapshot(ctx context.Context) error {
	known := s.gateway.Catalog.Current()
	if err := s.txn.RenewSnapshot(ctx); err != nil {
		return s.LockError(ctx, err)
	}
	s.txn.known = known
	return nil
}
