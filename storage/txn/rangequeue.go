package txn

import (
	"bytes"
	"slices"
	"sort"
	"time"

	"github.com/pingcap/kvproto/pkg/deadlock"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/storage"
)

// A request for ranges holds none of them while it waits. In a busy range it would starve, so later requests that conflict with it
// yield to it. Yielding could close a cycle that no lock causes. It is therefore hidden from the deadlock detector, and bounded
// instead by the patience of the earlier request. That is short at first, and grows whenever the request has been overtaken.
//
// A transaction never yields for keys that it holds already, or to a request that waits for it.
//
// If clients time out and retry, that order would grant ranges only to those that are about to leave, and none would commit. A
// request therefore goes first if it conflicts with one of many that have just been cancelled. Only those that have waited twice as
// long as these stay ahead of it.

// Clients are in a retry storm while stormWaiters requests are cancelled within stormPeriod.
const stormWaiters, stormPeriod = 8, time.Second

// cancelledWait is a request whose client has left.
type cancelledWait struct {
	waiter *rangeWaiter
	at     time.Time
}

// patienceMin is the first patience of a request. It is enough for the request to wake up and take its locks.
const patienceMin = 10 * time.Millisecond

// blocker is a transaction whose lock is in the way.
type blocker struct {
	txn uint64
	key []byte
	// lock is nil for a range lock, which has a lease instead.
	lock  *kvrpcpb.LockInfo
	lease storage.LeaseID
}

// info describes the blocker to a client. A TiKV client finds no such transaction, and waits for as long as the lock is reported.
func (b blocker) info() *kvrpcpb.LockInfo {
	if b.lock != nil {
		return b.lock
	}
	const ttl = 1 << 40
	key := bytes.Clone(b.key)
	return &kvrpcpb.LockInfo{
		LockType: storage.OpLockRanges, LockVersion: b.txn, Key: key, PrimaryLock: key, LockTtl: ttl,
		DurationToLastUpdateMs: b.lease.Field(),
	}
}

// rangeWaiter is a waiting request. The table's mutex guards it, and its slices are never modified.
type rangeWaiter struct {
	region, txn uint64
	ranges      []storage.ReadRange
	tag         []byte
	woken       chan struct{} // holds a token after an event that may have unblocked it
	blockers    []blocker     // of its last attempt, or the request that it yields to

	since    time.Time // when it entered the queue
	patience time.Duration
	// rivals are the transactions that blocked it at rivalsSince. Once others have taken their place, it has been overtaken.
	rivals      []blocker
	rivalsSince time.Time
	// keptUntil is set while the client has been sent back, and is expected to ask again.
	keptUntil time.Time
}

// enqueue adds a request to the queue, or gives it the place that its transaction has kept.
func (t *rangeTable) enqueue(region, txn uint64, ranges []storage.ReadRange, tag []byte) *rangeWaiter {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropAbandoned()
	for _, w := range t.waiters {
		if w.txn == txn && w.region == region && !w.keptUntil.IsZero() {
			w.ranges, w.keptUntil = ranges, time.Time{}
			return w
		}
	}
	w := &rangeWaiter{region: region, txn: txn, ranges: ranges, tag: tag, woken: make(chan struct{}, 1), patience: patienceMin}
	w.since = t.now()
	t.insert(w)
	t.waiting.Add(1)
	return w
}

// insert gives a new request its place.
func (t *rangeTable) insert(w *rangeWaiter) {
	last := t.cancelled[stormWaiters-1]
	if last.waiter == nil || w.since.Sub(last.at) >= stormPeriod || !slices.ContainsFunc(t.cancelled[:], w.retries) {
		t.waiters = append(t.waiters, w)
		return
	}
	var timeout time.Duration
	for _, c := range t.cancelled {
		timeout = max(timeout, c.at.Sub(c.waiter.since))
	}
	var patient, rest []*rangeWaiter
	for _, other := range t.waiters {
		if w.since.Sub(other.since) >= 2*timeout {
			patient = append(patient, other)
		} else {
			rest = append(rest, other)
		}
	}
	slices.SortStableFunc(patient, func(a, b *rangeWaiter) int { return a.since.Compare(b.since) })
	t.waiters = slices.Concat(patient, []*rangeWaiter{w}, rest)
}

// retries reports whether w asks for some of the same keys as a cancelled request.
func (w *rangeWaiter) retries(c cancelledWait) bool {
	return c.waiter.region == w.region &&
		slices.ContainsFunc(w.ranges, func(r storage.ReadRange) bool { return conflicts(c.waiter.ranges, r) })
}

// noteCancelled records that the client of a waiting request has left.
func (t *rangeTable) noteCancelled(w *rangeWaiter) {
	t.mu.Lock()
	defer t.mu.Unlock()
	copy(t.cancelled[1:], t.cancelled[:])
	t.cancelled[0] = cancelledWait{w, t.now()}
}

// dequeue removes a request. If its client is going to ask again, it keeps its place for comeBackDelay.
func (t *rangeTable) dequeue(w *rangeWaiter, returns bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if returns {
		w.keptUntil = t.now().Add(comeBackDelay)
		return
	}
	t.removeWaiters(func(other *rangeWaiter) bool { return other == w })
	t.wakeBehind(w.txn)
}

func (t *rangeTable) dropAbandoned() {
	now := t.now()
	t.removeWaiters(func(w *rangeWaiter) bool { return !w.keptUntil.IsZero() && now.After(w.keptUntil) })
}

func (t *rangeTable) removeWaiters(remove func(*rangeWaiter) bool) {
	t.waiters = slices.DeleteFunc(t.waiters, remove)
	t.waiting.Store(int64(len(t.waiters)))
}

// ahead returns an earlier request that w has to yield to, if it has done so for the given time. w need not be in the queue.
func (t *rangeTable) ahead(region *regionRanges, w *rangeWaiter, yielded time.Duration) *rangeWaiter {
	own, now := region.holder(w.txn), t.now()
	for _, other := range t.waiters {
		switch {
		case other == w:
			return nil
		case other.region != w.region || other.txn == w.txn || other.patience <= yielded || hasBlocker(other.blockers, w.txn):
		case !other.keptUntil.IsZero() && now.After(other.keptUntil):
		case slices.ContainsFunc(w.ranges, func(r storage.ReadRange) bool { return conflicts(other.ranges, r) && !own.has(r) }):
			return other
		}
	}
	return nil
}

func hasBlocker(list []blocker, txn uint64) bool {
	return slices.ContainsFunc(list, func(b blocker) bool { return b.txn == txn })
}

// conflicts reports whether r conflicts with one of ascending and disjoint ranges.
func conflicts(ranges []storage.ReadRange, r storage.ReadRange) bool {
	for _, other := range rangesFrom(ranges, r.Start) {
		if bytes.Compare(other.Start, r.End) >= 0 {
			break
		}
		if other.Mode&r.Mode.Conflicts() != 0 {
			return true
		}
	}
	return false
}

// rangesFrom returns those of ascending, disjoint and bounded ranges that end after key.
func rangesFrom(ranges []storage.ReadRange, key []byte) []storage.ReadRange {
	return ranges[sort.Search(len(ranges), func(i int) bool { return bytes.Compare(ranges[i].End, key) > 0 }):]
}

// rangeOf returns the one of such ranges that contains key, or nil.
func rangeOf(ranges []storage.ReadRange, key []byte) *storage.ReadRange {
	if rest := rangesFrom(ranges, key); len(rest) > 0 && bytes.Compare(rest[0].Start, key) <= 0 {
		return &rest[0]
	}
	return nil
}

// obstacles returns the range locks in the way of w, or else the request that it has to yield to, and for how much longer.
func (t *rangeTable) obstacles(
	at leadership, w *rangeWaiter, yielded time.Duration,
) (list []blocker, yield time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, stale := t.of(at)
	if stale {
		return nil, 0, staleCommand(at.region)
	}
	if list = region.blockers(w.txn, w.ranges); len(list) == 0 {
		if other := t.ahead(region, w, yielded); other != nil {
			list, yield = []blocker{{txn: other.txn, key: w.ranges[0].Start}}, other.patience-yielded
		}
	}
	return list, yield, nil
}

// noteBlockers records the outcome of an attempt. locks is false if the request yields. It returns the length of the queue.
func (t *rangeTable) noteBlockers(w *rangeWaiter, list []blocker, locks bool) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	w.blockers = list
	if locks && !slices.ContainsFunc(w.rivals, func(b blocker) bool { return hasBlocker(list, b.txn) }) {
		now := t.now()
		if w.rivals != nil {
			w.patience += now.Sub(w.rivalsSince)
		}
		w.rivals, w.rivalsSince = list, now
	}
	return len(t.waiters)
}

func (w *rangeWaiter) wake() {
	select {
	case w.woken <- struct{}{}:
	default:
	}
}

// wakeBehind wakes the requests that may wait for a transaction. A request has no blockers while it makes an attempt.
func (t *rangeTable) wakeBehind(txn uint64) {
	for _, w := range t.waiters {
		if len(w.blockers) == 0 || hasBlocker(w.blockers, txn) {
			w.wake()
		}
	}
}

// wakeFor wakes the requests that match.
func (t *rangeTable) wakeFor(match func(*rangeWaiter) bool) {
	if t.waiting.Load() == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.waiters {
		if match(w) {
			w.wake()
		}
	}
}

// wakeKeys wakes the requests that may wait for the locks of keys.
func (t *rangeTable) wakeKeys(keys [][]byte) {
	t.wakeFor(func(w *rangeWaiter) bool {
		return (len(w.blockers) == 0 || w.blockers[0].lock != nil) &&
			slices.ContainsFunc(keys, func(key []byte) bool { return rangeOf(w.ranges, key) != nil })
	})
}

// waitsFor describes the waits of w for blockers, one for each transaction.
func (w *rangeWaiter) waitsFor(blockers []blocker) (list []*deadlock.WaitForEntry) {
	for _, b := range blockers {
		if !slices.ContainsFunc(list, func(e *deadlock.WaitForEntry) bool { return e.WaitForTxn == b.txn }) {
			list = append(list, &deadlock.WaitForEntry{
				Txn: w.txn, WaitForTxn: b.txn, Key: b.key, KeyHash: xxh3.Hash(b.key), ResourceGroupTag: w.tag,
			})
		}
	}
	return list
}

// waits describes all waiting requests.
func (t *rangeTable) waits() (list []*deadlock.WaitForEntry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropAbandoned()
	for _, w := range t.waiters {
		list = append(list, w.waitsFor(w.blockers)...)
	}
	return list
}
