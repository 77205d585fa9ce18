package transaction

import (
	"context"

	"github.com/scree-db/scree/storage/kvclient"
)

// A session works under one epoch of its gateway's lease, State.epoch. When that ends, other gateways disregard the session's
// locks of all kinds, and change the schema without this gateway. So:
//
//   - The session moves to a later epoch only while it holds nothing.
//   - It commits only at timestamps that its epoch covers, and returns only rows that it has read at such timestamps.

// AwaitLease waits until the session has a valid epoch. It precedes the taking of any lock. The error is liveness.ErrEnded if the
// session has lost locks.
func (s *State) AwaitLease(ctx context.Context) error {
	if s.HasValidLease() {
		return nil
	}
	if s.epoch != nil && (s.txn != nil && s.txn.Snapshot == nil || s.tables.Len() > 0 || s.hasSessionLocks()) {
		return s.epoch.Confirm(ctx)
	}
	epoch, err := s.gateway.Catalog.AwaitEpoch(ctx)
	if err == nil {
		s.epoch = epoch
	}
	return err
}

// HasValidLease reports whether AwaitLease has nothing to do.
func (s *State) HasValidLease() bool { return s.epoch != nil && s.epoch.Valid() }

// needsLease reports whether a metadata lock has to wait for AwaitLease. Only the first one does; ConfirmLease covers the others.
func (s *State) needsLease() bool { return s.tables.Len() == 0 && !s.HasValidLease() }

func (s *State) hasSessionLocks() bool { return s.HasSessionLocks != nil && s.HasSessionLocks() }

// ConfirmLease returns an error unless the session has held its locks while the running statement has read. A snapshot that the
// epoch has covered stays readable after its end.
func (s *State) ConfirmLease(ctx context.Context) error {
	if s.epoch == nil {
		return nil
	}
	if s.txn != nil && s.tables.Len() > 0 && s.txn.ReadTS() > s.epoch.Expiry() {
		if _, err := s.epoch.Cover(ctx, s.txn.ReadTS()); err != nil {
			return err
		}
	}
	if s.epoch.Valid() || !s.dependsOnPresent() {
		return nil
	}
	return s.epoch.Confirm(ctx)
}

// dependsOnPresent reports whether the session needs its epoch now, and not only at its read timestamp. Without a transaction, it
// reads the latest version of a record.
func (s *State) dependsOnPresent() bool {
	if s.txn == nil {
		return s.tables.Len() > 0 || s.hasSessionLocks()
	}
	return s.txn.HoldsLocks() || s.txn.HasRanges() || s.hasSessionLocks()
}

// fence lets a transaction commit only while the session's locks are in force.
func (s *State) fence(txn *kvclient.Txn) {
	txn.Internal().SetFence(s.gateway.Catalog.Fence(s.tables))
	if s.epoch != nil {
		txn.Internal().SetLease(s.epoch)
	}
}
