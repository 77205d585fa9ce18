package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
)

// Deferred snapshots. A start timestamp identifies a transaction, so it has to be unique. It has to be new only if it is also the
// snapshot. A transaction with a deferred snapshot behaves like one that began a moment ago and has been idle since.
//
// Invariants while Txn.first.deferred is set: Txn.snap is that snapshot, and all that the transaction has read came with a lock,
// except for Txn.speculation. So only that read needs validation at a later timestamp, and a write conflict only calls for a new
// one.

// errDeferredSnapshot reports a caller that has not called EnsureSnapshot. Its read would miss acknowledged commits.
var errDeferredSnapshot = errors.New("kvclient: read from a deferred snapshot")

// EnsureSnapshot gets the snapshot, if TxnOptions.DeferSnapshot has deferred it.
func (t InternalTxn) EnsureSnapshot(ctx context.Context) error {
	if !t.first.deferred {
		return nil
	}
	return t.ReadNewest(ctx)
}

// FirstSnapshotTS is StartTS, or the timestamp that a deferred snapshot has got. After EnsureSnapshot, it covers all commits that
// were acknowledged before the transaction began.
func (t InternalTxn) FirstSnapshotTS() uint64 { return max(t.startTS, t.first.ts) }

// setDeferredSnapshot makes a new timestamp the snapshot, also in saved views. It becomes the start timestamp too, unless a store
// may have a lock with the old one.
func (t *Txn) setDeferredSnapshot(ts uint64) {
	if invariants.Enabled && (t.snap != &t.first || t.guard != nil || t.Flushed() || t.Serializable()) {
		invariants.Failf("transaction %d has relied on its deferred snapshot", t.startTS)
	}
	t.first.ts, t.first.deferred, t.renewedTS = ts, false, ts
	if t.pess == nil || t.pess.primary == nil && !t.ranges.requested.Load() {
		t.setStart(issuedTS{ts, t.c.opts.Now()})
	}
}

// retryWithSnapshot calls try, and calls it again if it has met a version that is newer than a deferred snapshot.
func (t *Txn) retryWithSnapshot(ctx context.Context, try func() error) error {
	err := try()
	if _, conflict := errors.AsType[*WriteConflictError](err); !conflict || !t.first.deferred {
		return err
	}
	if err := t.Internal().EnsureSnapshot(ctx); err != nil {
		return err
	}
	return try()
}

// speculation is the one read that an optimistic transaction may make at its deferred snapshot; see InternalTxn.ReadSpeculatively.
type speculation struct {
	key, val []byte
	failure  error // of the validation; final, since the caller may have ignored it
}

// speculationPause is how long a client does not speculate after a conflict.
const speculationPause = time.Second

// ReadSpeculatively announces that an optimistic transaction is about to read key and change it. If the snapshot is deferred, Get
// then returns a value that may be outdated, and the prewrite validates it. If the transaction reads anything else, or does not
// write the key, the value is compared with the current one. An outdated value fails that call, Confirm and Commit with
// *WriteConflictError. The caller must not expose what it has read, or an error that follows from it, before one of these two has
// succeeded.
func (t InternalTxn) ReadSpeculatively(ctx context.Context, key []byte) error {
	t.speculates = t.pess == nil && t.opts.DeferSnapshot && t.opts.LocalReads && !t.c.speculation.active(t.c.opts.Now)
	if !t.speculates || !t.first.deferred || t.speculation != nil {
		return nil
	}
	val, err := t.snapshotAt(t.startTS).Get(ctx, key)
	if err == nil {
		t.speculation = &speculation{key: bytes.Clone(key), val: val}
		t.c.metrics.speculations.Inc()
	}
	return err
}

// validateSpeculation compares the speculative read with the value at a new timestamp.
func (t *Txn) validateSpeculation(ctx context.Context, ts uint64) error {
	s := t.speculation
	if s == nil {
		return nil
	}
	if s.failure != nil {
		return s.failure
	}
	switch val, err := t.snapshotAt(ts).Get(ctx, s.key); {
	case err != nil:
		s.failure = err
	case bytes.Equal(val, s.val):
		t.speculation = nil
	default:
		t.c.speculation.begin(t.c.opts.Now().Add(speculationPause))
		s.failure = &WriteConflictError{Conflict: &kvrpcpb.WriteConflict{
			StartTs: t.startTS, ConflictCommitTs: ts, Key: s.key, Reason: kvrpcpb.WriteConflict_Optimistic,
		}}
	}
	return s.failure
}

// commitBuffer commits a transaction that is all in memory, and whose snapshot may be deferred.
func (t *Txn) commitBuffer(ctx context.Context) error {
	commit := func() error { return t.newCommitter().run(ctx, memorySource{&t.buf}) }
	if t.pess != nil && t.pess.primary != nil { // a failed commit releases the locks
		return commit()
	}
	if s := t.speculation; s != nil && (s.failure != nil || t.buf.get(s.key) == nil) {
		if err := t.Internal().EnsureSnapshot(ctx); err != nil {
			return err
		}
	}
	err := t.retryWithSnapshot(ctx, commit)
	if _, exists := errors.AsType[*KeyExistsError](err); exists && t.speculation != nil { // the key may stem from an outdated value
		return cmp.Or(t.Internal().EnsureSnapshot(ctx), err)
	}
	return err
}

// Speculates reports whether the transaction has a speculative read that is not validated yet.
func (t InternalTxn) Speculates() bool { return t.speculation != nil }
