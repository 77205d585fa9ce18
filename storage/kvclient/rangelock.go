package kvclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/RaduBerinde/axisds/regiontree"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// RangeLock names a bounded key range that a transaction has read, and that others must not change until it ends.
// See docs/internals/range-locks.md.
type RangeLock struct {
	KeyRange
	// Exclusive also keeps other transactions from locking keys in the range.
	Exclusive bool
}

// PointRange returns the range that contains only key.
func PointRange(key []byte) KeyRange { return pointRange(key) }

// rangeLocks is the state of a transaction's range locks. mu guards the fields below it.
//
// Invariant: the transaction commits only if no other one has changed a range of protected between its read and the commit. Stores
// may lose locks, so Commit checks each range. That needs no scan where the lock has been held throughout.
type rangeLocks struct {
	t *Txn
	// requested is set before the first request that may leave a lock.
	requested atomic.Bool
	// uninterrupted is set by RelyOnLocks.
	uninterrupted atomic.Bool
	// weighed is 1 more than the most keys that Weigh has counted, or 0.
	weighed atomic.Int64
	lease   rangeLease
	granted rangeGrants

	mu        sync.Mutex
	protected *rangeTree // nil if it is empty
	bytes     int        // of protected
	sites     []lockSite // by ascending region ID
	stopBeat  func()     // nil if sites is empty
	// unreplaced is set if the stores may have locks other than intents on written keys, which a prewrite replaces.
	unreplaced bool
	// stray is set if some of those may be outside of the protected ranges, so that a one-phase commit does not check where they are.
	stray bool
	intents
}

type rangeTree = regiontree.T[[]byte, rangeState]

type rangeState struct {
	mode storage.RangeMode
	ts   uint64 // of the earliest read
}

// rangeBytesMax is the memory of a transaction's range locks, and that of its intents, beyond which further ones are escalated to
// their whole index. It is enough for some 50,000 short keys.
const rangeBytesMax = 8 << 20

func rangeBytes(r KeyRange) int { return len(r.Start) + len(r.End) + 128 }

func newRangeTree() *rangeTree {
	return new(regiontree.Make[[]byte](bytes.Compare, func(a, b rangeState) bool { return a == b }))
}

// addRange retains the keys of r.
func addRange(tree *rangeTree, r storage.ReadRange) {
	tree.Update(r.Start, r.End, func(s rangeState) rangeState {
		return rangeState{max(s.mode, r.Mode), min(cmp.Or(s.ts, r.TS), r.TS)}
	})
}

func listRanges(tree *rangeTree) (list []storage.ReadRange) {
	if tree != nil {
		tree.EnumerateAll(func(start, end []byte, s rangeState) bool {
			list = append(list, storage.ReadRange{Start: start, End: end, Mode: s.mode, TS: s.ts})
			return true
		})
	}
	return list
}

// normalize returns ranges in ascending order and without overlaps, in which the strongest mode holds. It may reorder its argument.
func normalize(ranges []storage.ReadRange) []storage.ReadRange {
	slices.SortFunc(ranges, func(a, b storage.ReadRange) int { return bytes.Compare(a.Start, b.Start) })
	for i := 1; i < len(ranges); i++ {
		if bytes.Compare(ranges[i-1].End, ranges[i].Start) > 0 {
			tree := newRangeTree()
			for _, r := range ranges {
				addRange(tree, r)
			}
			return listRanges(tree)
		}
	}
	return ranges
}

// outside appends the parts of r that lie in no protected range that ok accepts. The caller holds s.mu.
func (s *rangeLocks) outside(list []storage.ReadRange, r storage.ReadRange, ok func(rangeState) bool) []storage.ReadRange {
	if s.protected != nil {
		s.protected.Enumerate(r.Start, r.End, func(start, end []byte, state rangeState) bool {
			if ok(state) {
				if bytes.Compare(r.Start, start) < 0 {
					list = append(list, storage.ReadRange{Start: r.Start, End: start, Mode: r.Mode, TS: r.TS})
				}
				r.Start = end
			}
			return true
		})
	}
	if bytes.Compare(r.Start, r.End) < 0 {
		list = append(list, r)
	}
	return list
}

// protects reports whether a protected range contains key.
func (s *rangeLocks) protects(key []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := pointRange(key)
	return len(s.outside(nil, storage.ReadRange{Start: r.Start, End: r.End}, func(rangeState) bool { return true })) == 0
}

// HoldsSince reports whether the transaction has held the lock of a key since it has read that at ts. It then needs no range lock.
func (t InternalTxn) HoldsSince(key []byte, ts uint64) bool {
	return t.buf.protects(&read{KeyRange: KeyRange{Start: key}, point: true, ts: ts})
}

// unprotected returns normalized copies of the parts of locks that are not protected for a read at ts.
func (s *rangeLocks) unprotected(locks []RangeLock, ts uint64) (ranges []storage.ReadRange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size, escalated := s.bytes, []storage.ReadRange(nil)
	for _, l := range locks {
		if invariants.Enabled && (len(l.End) == 0 || ts == 0) {
			invariants.Failf("the range lock from key %x has no end or no timestamp", l.Start)
		}
		r := storage.ReadRange{Start: bytes.Clone(l.Start), End: bytes.Clone(l.End), Mode: storage.RangeShared, TS: ts}
		if l.Exclusive {
			r.Mode = storage.RangeExclusive
		}
		n := len(ranges)
		if ranges = s.outside(ranges, r, suffices(r)); len(ranges) == n {
			continue
		}
		if size += rangeBytes(l.KeyRange); size > rangeBytesMax {
			r.Start, r.End = storage.EscalateRange(r.Start, r.End)
			ranges, escalated = ranges[:n], append(escalated, r)
		}
	}
	for _, r := range normalize(escalated) { // once for each index, because it visits all ranges there
		ranges = s.outside(ranges, r, suffices(r))
	}
	return normalize(ranges)
}

// suffices returns a test of whether a protected range makes r needless.
func suffices(r storage.ReadRange) func(rangeState) bool {
	return func(held rangeState) bool { return held.mode >= r.Mode && held.ts <= r.TS }
}

// protect has Commit check ranges.
func (s *rangeLocks) protect(ranges []storage.ReadRange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range ranges {
		if s.protected == nil {
			s.protected = newRangeTree()
		}
		addRange(s.protected, r)
		s.bytes += rangeBytes(KeyRange{r.Start, r.End})
	}
}

// ProtectRanges has Commit make sure that ranges could be locked, and have not changed since ts. It makes no request. This is
// for an optimistic transaction that can be run again: Commit fails with *SerializationError instead of waiting long.
func (t InternalTxn) ProtectRanges(locks []RangeLock, ts uint64) {
	t.ranges.protect(t.ranges.unprotected(locks, ts))
}

// RelyOnLocks records that the transaction does something that may be right only while it holds its locks, such as a read without
// one. Commit then fails with *SerializationError if a store has lost a lock, and another transaction may have had a conflicting
// one since. It has no effect before Weigh has been called and the transaction has locks. It is safe for concurrent use.
func (t InternalTxn) RelyOnLocks() {
	if n := t.ranges.weighed.Load(); t.pess != nil && (n > 1 || n == 1 && t.ranges.requested.Load()) {
		t.ranges.uninterrupted.Store(true)
	}
}

// Weigh counts the keys that the transaction has written or locked. Of the transactions in a deadlock that have been weighed, a
// much lighter one fails in place of the one that closes the cycle.
func (t InternalTxn) Weigh() { t.ranges.weighed.Store(max(t.ranges.weighed.Load(), int64(1+t.Len()))) }

// weight returns the weight of a request for so many keys or ranges.
func (s *rangeLocks) weight(requested int) storage.Weight {
	if n := s.weighed.Load(); n > 0 {
		return storage.WeightOf(max(int(n)-1, requested))
	}
	return 0
}

// HasRanges reports whether Commit has ranges to check.
func (t InternalTxn) HasRanges() bool {
	t.ranges.mu.Lock()
	defer t.ranges.mu.Unlock()
	return t.ranges.protected != nil
}

// CheckRanges makes the check of Commit now.
func (t InternalTxn) CheckRanges(ctx context.Context) error {
	return t.ranges.check(ctx, t.ranges.toCheck(), t.ReadTS())
}

func (s *rangeLocks) toCheck() []storage.ReadRange {
	s.mu.Lock()
	defer s.mu.Unlock()
	return listRanges(s.protected)
}

// check returns *SerializationError unless the transaction can be serialized at ts as far as ranges are concerned. It waits only
// for a moment, because the transaction may have prewritten.
func (s *rangeLocks) check(ctx context.Context, ranges []storage.ReadRange, ts uint64) error {
	if len(ranges) == 0 {
		return nil
	}
	wait := holdingWaitMax
	if s.t.impatient {
		wait = ImpatientWait
	}
	call := s.newCall(storage.OpCheckRanges, wait)
	call.ts, call.uninterrupted = ts, s.uninterrupted.Load()
	err := call.all(ctx, s.t.c.newBackoff(s.t.c.opts.WriteBudget), ranges)
	if changed, ok := errors.AsType[*WriteConflictError](err); ok {
		return s.conflictOn(changed.Conflict.GetKey())
	}
	if blocked, ok := errors.AsType[*LockTimeoutError](err); ok {
		return s.conflictOn(blocked.Lock.GetKey())
	}
	return err
}

// conflictOn returns the error of a check that has met another transaction on a key.
func (s *rangeLocks) conflictOn(key []byte) error {
	if len(s.granted.within(pointLocks([][]byte{key}, storage.RangeSearch))) > 0 {
		return fmt.Errorf("%w: %w", ErrLockLost, &SerializationError{Key: key})
	}
	return &SerializationError{Key: key}
}

// RangeLocker takes the range locks of one statement, which reads first and locks afterwards. If a range has changed in between,
// the locks stay and the caller reads again. Its next attempt then meets no change.
//
// Such locks are provisional, because nothing depends on them yet. The statement avoids waiting while it holds any: the transaction
// in its way may be about to change an index entry that they cover. It releases them, waits, and begins again. After backOffsMax
// times it keeps them, so that it cannot starve.
type RangeLocker struct {
	t           *Txn
	provisional []storage.ReadRange
	backOffs    int
	contended   bool // a range has changed between a read and its lock
}

const (
	backOffsMax = 3
	// briefWait is how long a statement waits with provisional locks. It is enough for a commit that is in progress.
	briefWait = 20 * time.Millisecond
)

// RangeLocker returns the locker for a statement. It is not safe for concurrent use, and must be closed.
func (t InternalTxn) RangeLocker() RangeLocker { return RangeLocker{t: t.Txn} }

// Lock locks ranges until the transaction ends. It waits for all transactions that have locked or written keys in them. It returns
// *WriteConflictError if one has changed since its read at ts, and otherwise fails like Txn.Lock.
func (l *RangeLocker) Lock(ctx context.Context, locks []RangeLock, ts uint64, wait time.Duration) error {
	ranges, earlier := l.t.ranges.unprotected(locks, ts), len(l.provisional) > 0
	if err := l.acquire(ctx, ranges, wait); err != nil {
		return err
	}
	l.t.observeRanges(locks)
	if l.t.ranges.protect(ranges); !earlier {
		l.provisional = nil
	}
	return nil
}

// Await waits and fails like Lock, but the ranges are free again after Close, and Commit does not check them.
func (l *RangeLocker) Await(ctx context.Context, locks []RangeLock, ts uint64, wait time.Duration) error {
	s := &l.t.ranges
	ranges := s.unprotected(locks, ts)
	if l.contended || len(ranges) == 0 {
		return l.acquire(ctx, ranges, wait)
	}
	call := s.newCall(storage.OpCheckRanges, wait)
	call.hidden = l.t.holdsNothing()
	err := call.all(ctx, l.t.c.newBackoff(l.t.c.opts.WriteBudget), ranges)
	_, l.contended = errors.AsType[*WriteConflictError](err)
	return err
}

// HoldAwaited has Await lock its ranges until Close, as it does after a conflict.
func (l *RangeLocker) HoldAwaited() { l.contended = true }

// acquire locks ranges region by region, in key order.
func (l *RangeLocker) acquire(ctx context.Context, ranges []storage.ReadRange, wait time.Duration) (conflict error) {
	if len(ranges) == 0 {
		return nil
	}
	t := l.t
	if t.ended { // nothing would release the locks
		return ErrRolledBack
	}
	call, bo := t.ranges.newCall(storage.OpLockRanges, wait), t.c.newBackoff(t.c.opts.WriteBudget)
	batches, err := t.c.cutRanges(ctx, bo, ranges)
	for i := 0; err == nil && i < len(batches); i++ {
		b, request := batches[i], call
		request.first = t.holdsNothing()
		if len(l.provisional) > 0 && l.backOffs < backOffsMax && wait > briefWait {
			request.wait, request.until, request.hidden, request.brief = briefWait, t.c.opts.Now().Add(briefWait), true, true
		}
		l.provisional = append(l.provisional, b.ranges...)
		switch err = request.batch(ctx, bo, b); {
		case errors.As(err, new(*WriteConflictError)):
			conflict, err = err, nil
		case request.brief && errors.As(err, new(*LockTimeoutError)):
			i, err = -1, l.backOff(ctx, bo, call, b)
		}
	}
	return cmp.Or(err, conflict)
}

// backOff releases the provisional locks, and waits until those of a batch could be taken.
func (l *RangeLocker) backOff(ctx context.Context, bo *Backoff, call rangeCall, b rangeBatch) error {
	l.backOffs++
	l.Close()
	call.op, b.ranges = storage.OpCheckRanges, slices.Clone(b.ranges)
	for i := range b.ranges {
		b.ranges[i].TS = 0
	}
	return call.batch(ctx, bo, b)
}

// Close releases the provisional locks.
func (l *RangeLocker) Close() {
	if len(l.provisional) == 0 {
		return
	}
	s := &l.t.ranges
	var unused []storage.ReadRange
	s.mu.Lock()
	for _, r := range normalize(l.provisional) {
		r.Mode = storage.RangeSearch
		unused = s.outside(unused, r, func(rangeState) bool { return true })
	}
	s.mu.Unlock()
	l.provisional = nil
	s.granted.remove(unused)
	if len(unused) > 0 {
		if s.sendByRegion(l.t.c.ctx, storage.OpUnlockRanges, unused, releaseMax) != nil {
			s.noteUnreplaced() // they stay until the transaction ends
		}
	}
}

// holdsNothing reports whether no other transaction can be waiting for this one.
func (t *Txn) holdsNothing() bool {
	return !t.pess.locks() && (t.guard == nil || !t.guard.locks()) && !t.ranges.requested.Load() && !t.Flushed()
}
