package kvclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/invariants"
)

// A serializable transaction validates its reads, as in FoundationDB and CockroachDB. It behaves as if it ran at one timestamp:
// that of its commit if it writes, and otherwise that of its last read.
//
//   - It tracks the keys and ranges that it reads. A key that it has locked needs no validation.
//   - Its read timestamp advances (ReadNewest) only if all reads are unchanged up to the new one, so it never sees a phantom.
//   - Commit prewrites, takes the commit timestamp, and checks that no other transaction has changed the reads up to it. A
//     store may do all that in one request; see storevalidation.go.
//
// Validation is a snapshot read of changes. It meets the locks of all transactions that may still commit at or below its timestamp,
// and makes later ones commit above it. So it needs no state in the stores, and holds against writers of any kind, through splits
// and changes of leaders.
//
// Readers cannot push the commit timestamp of a transaction that validates, because it would have to start again each time. They
// wait instead. Of two such transactions that meet each other's locks, the younger one fails (wait-die). The holder of a lock
// may also be waiting for this transaction in its prewrite, so a validation at Commit fails after holdingWaitMax.

// SerializationError says that another transaction has changed what a serializable one has read. Nothing is written. The
// transaction must be rolled back, and may succeed if it is run again.
type SerializationError struct{ Key []byte }

func (e *SerializationError) Error() string {
	return fmt.Sprintf("could not serialize the transaction: another one has written key %x in a range that it has read", e.Key)
}

// ErrLockLost accompanies a *SerializationError whose cause is that a store has lost a lock of the transaction, as in a crash, and
// another transaction has changed or locked its keys.
var ErrLockLost = errors.New("a lock was lost")

// SetSerializable makes the transaction serializable: ReadNewest and Commit may then fail with *SerializationError. It must be
// called before the first read or lock. Reads through Snapshot count too; for others, see TrackRead.
func (t *Txn) SetSerializable() {
	t.first.reads = new(readSet)
	t.snap.reads = t.first.reads
}

// Serializable reports whether SetSerializable has been called.
func (t *Txn) Serializable() bool { return t.first.reads != nil }

// TrackRead adds ranges that the caller reads at ReadTS to the reads of a serializable transaction. It may be called concurrently.
func (t InternalTxn) TrackRead(ranges ...KeyRange) {
	if invariants.Enabled && (t.lazy || t.first.deferred) {
		invariants.Failf("a read at ReadTS before the deferred timestamp is fetched could miss commits")
	}
	t.first.reads.addRanges(t.snap.ts, ranges...)
}

// HasUnlockedReads reports whether ReadNewest would have to validate reads, and so might fail.
func (t InternalTxn) HasUnlockedReads() bool {
	return t.Serializable() && t.first.reads.hasUnlocked(&t.buf)
}

// ReadSavepoint marks the reads of a serializable transaction for ForgetReads.
func (t InternalTxn) ReadSavepoint() int {
	if !t.Serializable() {
		return 0
	}
	return t.first.reads.mark()
}

// ForgetReads exempts the reads since a savepoint from validation, for a caller that has discarded all that depends on them. That
// includes the reads of other goroutines.
func (t InternalTxn) ForgetReads(savepoint int) {
	if t.Serializable() {
		t.first.reads.forget(savepoint)
	}
}

// ChangedSince reports whether another transaction has changed a key in ranges between ts and ReadTS. It may also do so if one is
// slow to commit there. The ranges may overlap, and the transaction need not be serializable.
func (t InternalTxn) ChangedSince(ctx context.Context, ranges []KeyRange, ts uint64) (bool, error) {
	reads := make([]*read, len(ranges))
	for i, r := range ranges {
		reads[i] = &read{KeyRange: r, ts: ts}
	}
	err := t.c.newValidation(t.startTS, t.ReadTS()).check(ctx, reads)
	if errors.As(err, new(*SerializationError)) {
		return true, nil
	}
	return false, err
}

// refreshReads moves the snapshot of a serializable transaction to ts.
func (t *Txn) refreshReads(ctx context.Context, ts uint64) error {
	if !t.Serializable() {
		return nil
	}
	set := t.first.reads
	set.mu.Lock()
	defer set.mu.Unlock()
	if err := t.c.newValidation(t.startTS, ts).check(ctx, set.unlocked(&t.buf)); err != nil {
		return err
	}
	t.renewedTS = ts
	return nil
}

// confirmReads is the validation of a serializable transaction without writes. It has no prewrite that would find a lock lost in a
// store's crash, so the locked keys are validated too.
func (t *Txn) confirmReads(ctx context.Context) error {
	if !t.Serializable() {
		return nil
	}
	set, v := t.first.reads, t.c.newValidation(t.startTS, t.Internal().SnapshotTS())
	if err := v.check(ctx, set.unlocked(&t.buf)); err != nil {
		return err
	}
	if err := v.checkLocked(ctx, &t.buf); err != nil || t.buf.spill == nil {
		return err
	}
	spilled := t.buf.spill.entries.seek(KeyRange{}, false, false)
	return spilled.eachChunk(t.buf.spill.chunkBytes(), nil, func(buf *buffer) error { return v.checkLocked(ctx, buf) })
}

// checkLocked validates that the locked keys of buf have not changed since they were locked.
func (v *validation) checkLocked(ctx context.Context, buf *buffer) error {
	var ranges []KeyRange
	from := v.to
	for _, i := range buf.order() {
		if e := &buf.entries[i]; e.lockedSince != 0 && e.lockedSince < v.to {
			ranges, from = append(ranges, pointRange(e.key)), min(from, e.lockedSince)
		}
	}
	return v.scan(ctx, ranges, from, func(c *cdcpb.Event_Row) bool { return c.CommitTs > buf.peek(c.Key).lockedSince })
}

// readsToValidate returns the reads that Commit has to validate. The prewrite of an optimistic transaction does that for its keys.
func (t *Txn) readsToValidate() []*read {
	if !t.Serializable() {
		return nil
	}
	return slices.DeleteFunc(t.first.reads.unlocked(&t.buf), func(r *read) bool {
		i, buffered := t.buf.find(r.Start)
		if t.pess != nil || !r.point || !buffered {
			return false
		}
		op := t.buf.entries[i].mutation()
		return op != absent && op != kvrpcpb.Op_CheckNotExists
	})
}

// validateReads checks that the transaction can be serialized at ts.
func (cm *committer) validateReads(ctx context.Context, ts uint64) error {
	if len(cm.reads) == 0 {
		return nil
	}
	v := cm.c.newValidation(cm.startTS, ts)
	v.committing = true
	return v.check(ctx, cm.reads)
}

// validation looks for changes by other transactions up to a timestamp.
type validation struct {
	c           *Client
	startTS, to uint64
	committing  bool // the transaction has prewritten, so others may be waiting for it
}

func (c *Client) newValidation(startTS, to uint64) *validation {
	return &validation{c: c, startTS: startTS, to: to}
}

// check validates reads, and records that they are unchanged up to v.to.
func (v *validation) check(ctx context.Context, reads []*read) error {
	slices.SortFunc(reads, func(a, b *read) int { return cmp.Compare(a.ts, b.ts) })
	for len(reads) > 0 && reads[0].ts < v.to {
		from, n := reads[0].ts, 1
		for n < len(reads) && reads[n].ts == from {
			n++
		}
		if err := v.scan(ctx, union(reads[:n]), from, func(*cdcpb.Event_Row) bool { return true }); err != nil {
			return err
		}
		for _, r := range reads[:n] {
			r.ts = v.to
		}
		reads = reads[n:]
	}
	return nil
}

// scan fails at the first change in ranges after from that conflicts.
func (v *validation) scan(ctx context.Context, ranges []KeyRange, from uint64, conflicts func(*cdcpb.Event_Row) bool) error {
	if len(ranges) == 0 {
		return nil
	}
	q := v.c.newChangesQuery(v.to, func(changes []*cdcpb.Event_Row) error {
		if i := slices.IndexFunc(changes, conflicts); i >= 0 {
			return &SerializationError{Key: changes[i].Key}
		}
		return nil
	})
	q.snap.seen.ignore = []uint64{v.startTS}
	deadline := v.c.opts.Now().Add(holdingWaitMax)
	q.resolve = func(ctx context.Context, bo *Backoff, lock *kvrpcpb.LockInfo) error {
		if v.committing && (lock.MinCommitTs == 0 && lock.LockVersion < v.startTS || v.c.opts.Now().After(deadline)) {
			if st, err := v.c.resolver.status(ctx, bo, v.to, lock); err != nil || st.alive && !st.pushed {
				return cmp.Or(err, error(&SerializationError{Key: lock.Key}))
			}
		}
		return q.passLock(ctx, bo, lock)
	}
	err := q.run(ctx, ranges, cdcpb.ChangeDataRequest_TxnKV, from)
	if blocked := new(LockTimeoutError); errors.As(err, &blocked) {
		return &SerializationError{Key: blocked.Lock.GetKey()}
	}
	return err
}
