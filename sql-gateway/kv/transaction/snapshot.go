package transaction

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// snapshotState says how far the client depends on a transaction's snapshot.
type snapshotState uint32

const (
	// snapshotNone means that no result depends on the snapshot, so it may move.
	snapshotNone snapshotState = iota
	// snapshotProvisional follows a locking read whose unlocked tables InnoDB may not have read at all: if it finds no row, or if they
	// are in a branch that no row takes. InnoDB then takes no snapshot. Keeping ours could hide the commits that the transaction waits
	// for later, and giving it up could make the read unrepeatable. So the next snapshot replaces it if the ranges that were read have
	// not changed, which is right in both cases. Otherwise the transaction fails with an error that applications retry.
	snapshotProvisional
	// snapshotFixed means that the client depends on the snapshot, so it must not move.
	snapshotFixed
)

// txnSnapshot is the state machine of a transaction's snapshot. Nothing else moves the snapshot or the read timestamp, and other
// files use only its methods. policy.go decides when.
//
//	transition       from               to                 the snapshot moves to
//	---------------  -----------------  -----------------  ---------------------
//	renew            none, provisional  the same           the present
//	advance          none, provisional  the same           the read timestamp
//	establish        none, provisional  fixed              the read timestamp
//	fix              any                fixed
//	release          any                none, provisional
//	makeProvisional  any                provisional
//	revert           any                an earlier one
//
// Invariants: the state is snapshotProvisional only with provisional reads, and snapshotNone only without them. A fixed
// snapshot never moves, unless it belongs to one statement. A serializable transaction is an exception: kvclient moves its
// snapshot with the read timestamp, after it has validated all reads.
//
// The operators of a plan may call fix and isFixed concurrently. All else belongs to the session's goroutine.
type txnSnapshot struct {
	kv kvclient.InternalTxn
	// perStatement is set under READ COMMITTED, where no statement depends on the snapshot of an earlier one.
	perStatement bool
	state        atomic.Uint32    // a snapshotState
	knownSchema  *schema.Snapshot // not newer than the snapshot
	// provisionalReads has the ranges of all snapshots that were provisional, by their bounds, because a loop repeats them. They are
	// known to be unchanged at provisionalTS. They outlast a fixed state, which release may end.
	provisionalReads map[[2]string]kvclient.KeyRange
	provisionalTS    uint64
}

// newSnapshot returns the snapshot of kv in snapshotNone. known is a schema that is not newer than kv.
func newSnapshot(kv *kvclient.Txn, known *schema.Snapshot, perStatement bool) txnSnapshot {
	return txnSnapshot{kv: kv.Internal(), perStatement: perStatement, knownSchema: known}
}

func (s *txnSnapshot) current() snapshotState { return snapshotState(s.state.Load()) }

func (s *txnSnapshot) isFixed() bool { return s.current() == snapshotFixed }

// schema returns a schema that is not newer than the snapshot, or nil in a historical transaction.
func (s *txnSnapshot) schema() *schema.Snapshot { return s.knownSchema }

// renew moves the snapshot to the present, which is not older than known. It fails with *kvclient.SerializationError if the
// provisional reads have changed.
func (s *txnSnapshot) renew(ctx context.Context, known *schema.Snapshot) error {
	s.assertMovable()
	if err := s.kv.RenewSnapshot(ctx); err != nil {
		return err
	}
	s.knownSchema = known
	return s.validateProvisionalReads(ctx)
}

// advance moves the snapshot to the read timestamp. It makes no request, and leaves the provisional reads to renew and establish.
func (s *txnSnapshot) advance() {
	s.assertMovable()
	s.kv.AdvanceSnapshot()
}

// establish fixes the snapshot at the read timestamp and reports true, unless it is fixed already. It fails like renew. The caller
// then releases it.
func (s *txnSnapshot) establish(ctx context.Context) (took bool, err error) {
	if s.isFixed() {
		return false, nil
	}
	s.advance()
	s.fix()
	return true, s.validateProvisionalReads(ctx)
}

// fix keeps the snapshot where it is.
func (s *txnSnapshot) fix() { s.state.Store(uint32(snapshotFixed)) }

// release lets the snapshot move again, because what has fixed it is undone or over.
func (s *txnSnapshot) release() {
	next := snapshotNone
	if len(s.provisionalReads) > 0 {
		next = snapshotProvisional
	}
	s.state.Store(uint32(next))
}

// revert returns to the state before an attempt that is undone. The provisional reads of its nested statements stay.
func (s *txnSnapshot) revert(before snapshotState) {
	if before == snapshotFixed {
		s.fix()
	} else {
		s.release()
	}
}

// makeProvisional releases the snapshot on condition that ranges, which were read in it, stay unchanged. The caller has established
// the snapshot, which has validated the earlier provisional reads.
func (s *txnSnapshot) makeProvisional(ranges []kvclient.KeyRange) {
	if s.provisionalTS = s.kv.SnapshotTS(); s.provisionalReads == nil && len(ranges) > 0 {
		s.provisionalReads = map[[2]string]kvclient.KeyRange{}
	}
	for _, r := range ranges {
		bounds := [2]string{string(r.Start), string(r.End)}
		s.provisionalReads[bounds] = kvclient.KeyRange{Start: slices.Clone(r.Start), End: slices.Clone(r.End)}
	}
	s.release()
}

func (s *txnSnapshot) assertMovable() {
	if invariants.Enabled && s.isFixed() && !s.perStatement {
		invariants.Failf("transaction %d moves its fixed snapshot", s.kv.StartTS())
	}
}

func (s *txnSnapshot) validateProvisionalReads(ctx context.Context) error {
	if len(s.provisionalReads) == 0 {
		return nil
	}
	changed, err := s.kv.ChangedSince(ctx, slices.Collect(maps.Values(s.provisionalReads)), s.provisionalTS)
	if changed {
		return &kvclient.SerializationError{}
	}
	return err
}

// The other methods set the read timestamp, and leave the state as it is.

// readAt sets the read timestamp. renewedSnapshot means snapshot here; the caller goes on to renew it.
func (s *txnSnapshot) readAt(ctx context.Context, ts timestamp) error {
	switch ts {
	case unchanged:
	case snapshot, renewedSnapshot:
		s.read()
	case known:
		s.kv.ReadKnown()
	case lazilyNewest:
		s.kv.ReadNewestLazily()
	case newest:
		return s.kv.ReadNewest(ctx)
	}
	return nil
}

// read makes the snapshot the read timestamp.
func (s *txnSnapshot) read() { s.kv.ReadSnapshot() }

// resume returns to the read timestamp of a view.
func (s *txnSnapshot) resume(view kvclient.View) { s.kv.SetView(view) }

// speculate reads key without a new timestamp; see kvclient.InternalTxn.ReadSpeculatively.
func (s *txnSnapshot) speculate(ctx context.Context, key []byte) error {
	return s.kv.ReadSpeculatively(ctx, key)
}

// ensure gets the first timestamp if that has been deferred.
func (s *txnSnapshot) ensure(ctx context.Context) error { return s.kv.EnsureSnapshot(ctx) }

// SnapshotOf returns what txn reads, without its own writes. Unlike txn.Snapshot, it is never a deferred snapshot.
func SnapshotOf(ctx context.Context, txn *kvclient.Txn) (*kvclient.Snapshot, error) {
	if err := txn.Internal().EnsureSnapshot(ctx); err != nil {
		return nil, err
	}
	return txn.Snapshot(), nil
}
