package txn

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/RaduBerinde/axisds/regiontree"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// rangeTable holds the range locks of a store and the requests that wait for them. It is safe for concurrent use.
//
// Range locks belong to one leadership of their region, which hands them over if it ends as planned (rangehandover.go). They are
// lost in a crash, and when their time to live has passed. A full table grants locks without keeping them. All that is safe,
// because a transaction checks its ranges at commit, and only skips those that the table has held throughout. See also
// lostlocks.go.
//
// Invariants:
//   - No transaction holds a lock on a key or range that conflicts with a shared or exclusive range lock of another one.
//   - If a locked range has a cleanTS, no other transaction has committed a change in it above that timestamp.
type rangeTable struct {
	// These let commands see without the mutex that there is nothing to look at.
	holders atomic.Int64 // of all regions
	readers atomic.Int64 // holders with a mode of storage.RangeSearch
	waiting atomic.Int64 // len(waiters)

	now      func() time.Time
	bytesMax int64

	mu        sync.Mutex
	bytes     int64
	regions   map[uint64]*regionRanges
	byTxn     map[uint64][]*rangeHolder
	waiters   []*rangeWaiter              // in the order of their arrival, except in a retry storm
	tenures   map[uint64]*tenure          // by region
	cancelled [stormWaiters]cancelledWait // newest first
	// released is a ring of the last transactions that have released their locks. A request that arrives late gets none.
	released     [256]uint64
	releasedNext int

	// These are for lostlocks.go.
	historyBytes int64                // of the histories in tenures
	incomplete   map[uint64]time.Time // the transactions with a lock that has expired or was not kept
}

// regionRanges are the range locks of one leadership of a region.
type regionRanges struct {
	id, term, version uint64
	holders           []*rangeHolder
}

// rangeHolder has the locks of one transaction in one region.
type rangeHolder struct {
	region     *regionRanges
	txn        uint64
	modes      storage.RangeMode // at least those in tree
	expires    time.Time
	lease      storage.LeaseID
	bytes      int64
	committing bool                             // between beginCommit and endCommit
	tree       regiontree.T[[]byte, rangeState] // by user key
}

type rangeState struct {
	mode    storage.RangeMode
	cleanTS uint64 // 0: not known
}

// rangeLockFixed is the memory of a range lock beside its keys.
const rangeLockFixed = 128

func newRangeTable(bytesMax int64, now func() time.Time) *rangeTable {
	return &rangeTable{
		now: now, bytesMax: bytesMax, regions: make(map[uint64]*regionRanges), byTxn: make(map[uint64][]*rangeHolder),
		tenures: make(map[uint64]*tenure), incomplete: make(map[uint64]time.Time),
	}
}

// of returns the unexpired locks of a leadership, or nil. stale means that the table knows of a later one.
func (t *rangeTable) of(at leadership) (r *regionRanges, stale bool) {
	if r = t.regions[at.region]; r == nil {
		return nil, false
	}
	switch order := cmp.Or(cmp.Compare(at.term, r.term), cmp.Compare(at.version, r.version)); {
	case order < 0:
		return nil, true
	case order > 0:
		t.dropRegion(r)
	default:
		t.dropExpired(r)
	}
	return t.regions[at.region], false
}

func (r *regionRanges) holder(txn uint64) *rangeHolder {
	for _, h := range r.all() {
		if h.txn == txn {
			return h
		}
	}
	return nil
}

// all returns the holders. r may be nil.
func (r *regionRanges) all() []*rangeHolder {
	if r == nil {
		return nil
	}
	return r.holders
}

// enter returns the holder of a transaction, and creates it if necessary. The region must not have another leadership.
func (t *rangeTable) enter(at leadership, txn uint64) *rangeHolder {
	r := t.regions[at.region]
	if r == nil {
		r = &regionRanges{id: at.region, term: at.term, version: at.version}
		t.regions[at.region] = r
	}
	h := r.holder(txn)
	if h == nil {
		h = &rangeHolder{region: r, txn: txn, tree: regiontree.Make[[]byte](bytes.Compare, func(a, b rangeState) bool { return a == b })}
		r.holders, t.byTxn[txn] = append(r.holders, h), append(t.byTxn[txn], h)
		t.holders.Add(1)
	}
	return h
}

// add locks a range whose keys the holder may retain.
func (t *rangeTable) add(h *rangeHolder, start, end []byte, s rangeState) {
	if h.modes&storage.RangeSearch == 0 && s.mode&storage.RangeSearch != 0 {
		t.readers.Add(1)
	}
	size := int64(len(start) + len(end) + rangeLockFixed)
	h.modes, h.bytes, t.bytes = h.modes|s.mode, h.bytes+size, t.bytes+size
	h.tree.Update(start, end, func(old rangeState) rangeState { return rangeState{old.mode | s.mode, cmp.Or(old.cleanTS, s.cleanTS)} })
}

func (t *rangeTable) drop(h *rangeHolder) {
	is := func(other *rangeHolder) bool { return other == h }
	if h.region.holders = slices.DeleteFunc(h.region.holders, is); len(h.region.holders) == 0 {
		delete(t.regions, h.region.id)
	}
	if t.byTxn[h.txn] = slices.DeleteFunc(t.byTxn[h.txn], is); len(t.byTxn[h.txn]) == 0 {
		delete(t.byTxn, h.txn)
	}
	if h.modes&storage.RangeSearch != 0 {
		t.readers.Add(-1)
	}
	t.holders.Add(-1)
	if t.bytes -= h.bytes; invariants.Enabled && len(t.regions) == 0 && (t.bytes != 0 || t.readers.Load() != 0) {
		invariants.Failf("an empty table of range locks counts %d bytes and %d readers", t.bytes, t.readers.Load())
	}
	t.wakeBehind(h.txn)
}

func (t *rangeTable) dropRegion(r *regionRanges) {
	for len(r.holders) > 0 {
		t.drop(r.holders[0])
	}
}

func (t *rangeTable) dropTxn(txn uint64) {
	for len(t.byTxn[txn]) > 0 {
		t.drop(t.byTxn[txn][0])
	}
}

func (t *rangeTable) dropExpired(r *regionRanges) {
	now := t.now()
	for i := len(r.holders) - 1; i >= 0; i-- {
		if h := r.holders[i]; now.After(h.expires) && !t.isSealed(r.id) {
			t.incomplete[h.txn] = now
			t.drop(h)
		}
	}
}

// overlap returns the first key of r that the holder has in one of modes.
func (h *rangeHolder) overlap(r storage.ReadRange, modes storage.RangeMode) (key []byte, found bool) {
	if h.modes&modes != 0 {
		h.tree.Enumerate(r.Start, r.End, func(start, _ []byte, s rangeState) bool {
			key, found = start, s.mode&modes != 0
			return !found
		})
	}
	return key, found
}

// covers reports whether ok accepts the state of each key of r. h may be nil.
func (h *rangeHolder) covers(r storage.ReadRange, ok func(rangeState) bool) bool {
	next := r.Start
	if h != nil {
		h.tree.Enumerate(r.Start, r.End, func(start, end []byte, s rangeState) bool {
			more := bytes.Equal(start, next) && ok(s)
			if more {
				next = end
			}
			return more
		})
	}
	return bytes.Equal(next, r.End)
}

// has reports whether the holder's locks imply the mode of r.
func (h *rangeHolder) has(r storage.ReadRange) bool {
	return h.covers(r, func(s rangeState) bool { return r.Mode.Conflicts()&^s.mode.Conflicts() == 0 })
}

// unprotected returns the ranges that the transaction does not hold with a cleanTS that covers their timestamp.
func (t *rangeTable) unprotected(at leadership, txn uint64, ranges []storage.ReadRange) []storage.ReadRange {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, _ := t.of(at)
	h := region.holder(txn)
	if h == nil {
		return ranges
	}
	return slices.DeleteFunc(slices.Clone(ranges), func(r storage.ReadRange) bool {
		return h.has(r) && (r.TS == 0 || h.covers(r, func(s rangeState) bool { return s.cleanTS != 0 && s.cleanTS <= r.TS }))
	})
}

// blockers returns the other transactions whose range locks conflict with ranges, each with a key.
func (r *regionRanges) blockers(txn uint64, ranges []storage.ReadRange) (list []blocker) {
	for _, h := range r.all() {
		for i := 0; i < len(ranges) && h.txn != txn; i++ {
			if key, found := h.overlap(ranges[i], ranges[i].Mode.Conflicts()); found {
				list = append(list, blocker{txn: h.txn, key: key, lease: h.lease})
				break
			}
		}
	}
	return list
}

// keyBlocker returns a transaction that has a conflicting range lock on a key, if any. If queues is set, so that the request for
// the key must not overtake others, it may also be one that waits for such a lock.
func (t *rangeTable) keyBlocker(
	at leadership, txn uint64, key []byte, mode storage.RangeMode, queues bool,
) (other blocker, err error) {
	if t.readers.Load() == 0 && t.waiting.Load() == 0 {
		return blocker{}, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	region, stale := t.of(at)
	if stale {
		return blocker{}, staleCommand(at.region)
	}
	if region == nil && len(t.waiters) == 0 {
		return blocker{}, nil
	}
	point := []storage.ReadRange{{Start: key, End: append(slices.Clip(key), 0), Mode: mode}}
	for _, h := range region.all() { // an intent does not keep others from locking the key first
		if _, found := h.overlap(point[0], mode.Conflicts()&storage.RangeSearch); found && h.txn != txn {
			return blocker{txn: h.txn, key: key, lease: h.lease}, nil
		}
	}
	if queues && t.bytes < t.bytesMax {
		if w := t.ahead(region, &rangeWaiter{region: at.region, txn: txn, ranges: point}, 0); w != nil {
			return blocker{txn: w.txn, key: key}, nil
		}
	}
	return blocker{}, nil
}

// grant locks ranges unless a range lock is in the way. The caller has made sure that no lock on a key is. It returns the holder,
// or nil if the locks are not kept.
func (t *rangeTable) grant(
	at leadership, txn uint64, ranges []storage.ReadRange, ttl time.Duration, lease storage.LeaseID,
) (h *rangeHolder, blockers []blocker, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, stale := t.of(at)
	if stale || !t.isOpen(at) {
		return nil, nil, staleCommand(at.region)
	}
	if blockers = region.blockers(txn, ranges); len(blockers) > 0 || slices.Contains(t.released[:], txn) {
		return nil, blockers, nil
	}
	if t.bytes >= t.bytesMax {
		t.incomplete[txn] = t.now()
		return nil, nil, nil
	}
	h = t.enter(at, txn)
	h.expires, h.lease = t.now().Add(ttl), lease
	for _, r := range ranges {
		t.add(h, bytes.Clone(r.Start), bytes.Clone(r.End), rangeState{mode: r.Mode})
	}
	return h, nil, nil
}

// markClean records that ranges, which grant has given to h, had no change above their timestamps then.
func (t *rangeTable) markClean(h *rangeHolder, ranges []storage.ReadRange) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range ranges {
		h.tree.Update(bytes.Clone(r.Start), bytes.Clone(r.End), func(s rangeState) rangeState {
			if s.mode&storage.RangeSearch != 0 && r.TS != 0 {
				s.cleanTS = min(cmp.Or(s.cleanTS, r.TS), r.TS)
			}
			return s
		})
	}
}

// unlock removes the modes of ranges from a transaction's locks. It returns false if it had to leave some in a sealed region.
func (t *rangeTable) unlock(txn uint64, ranges []storage.ReadRange) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unlockHeld(txn, ranges)
}

// unlockHeld is unlock for a caller that holds t.mu.
func (t *rangeTable) unlockHeld(txn uint64, ranges []storage.ReadRange) (complete bool) {
	complete = true
	for _, h := range slices.Clone(t.byTxn[txn]) {
		for _, r := range ranges {
			if _, found := h.overlap(r, r.Mode); found && t.isSealed(h.region.id) {
				complete = false
			} else if found {
				h.tree.Update(bytes.Clone(r.Start), bytes.Clone(r.End), func(s rangeState) rangeState { return s.without(r.Mode) })
			}
		}
		if h.tree.IsEmpty() {
			t.drop(h)
		}
	}
	t.wakeBehind(txn)
	return complete
}

func (s rangeState) without(modes storage.RangeMode) rangeState {
	if s.mode &^= modes; s.mode&storage.RangeSearch == 0 {
		s.cleanTS = 0
	}
	return s
}

// release removes all locks of a transaction, which gets no further ones.
func (t *rangeTable) release(txn uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.incomplete, txn)
	t.released[t.releasedNext], t.releasedNext = txn, (t.releasedNext+1)%len(t.released)
	t.dropTxn(txn)
}

// renew extends the life of a transaction's locks, and the histories that it may need in the leaderships of its request.
func (t *rangeTable) renew(txn uint64, ttl time.Duration, named []leadership) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	for _, h := range t.byTxn[txn] {
		h.expires = now.Add(ttl)
	}
	for _, at := range named {
		if known := t.current(at); known != nil {
			known.history.noteRenewal(now, txn)
		}
	}
}

// checkOpen returns an error unless all leaderships are open.
func (t *rangeTable) checkOpen(list []leadership) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, at := range list {
		if !t.isOpen(at) {
			return staleCommand(at.region)
		}
	}
	return nil
}

// forget drops the locks of a region whose keys are about to change without regard to them.
func (t *rangeTable) forget(region uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.regions[region]; r != nil {
		t.dropRegion(r)
	}
}

// retain is Manager.Retain. It also drops what has expired.
func (t *rangeTable) retain(here func(regionID uint64) (term uint64, ok bool)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropAbandoned()
	t.retainHistories(here)
	for id, r := range t.regions {
		if term, ok := here(id); !ok || term > r.term {
			t.dropRegion(r)
		} else {
			t.dropExpired(r)
		}
	}
}
