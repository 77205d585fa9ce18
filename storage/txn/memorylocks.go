package txn

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/google/btree"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// memoryLocks are the pessimistic locks that are kept here alone, not replicated: what makes taking one as cheap as a
// read. A lock is in memory or in CFLock, never in both.
//
// They belong to one leadership of their region: all commands on their keys pass by here as long as that lasts. They are
// stored before a leader transfer, a split or a merge (handover.go), and lost in a crash. A lost lock only kept others from writing.
// Prewrite finds it missing, and aborts if the key has been written since the transaction began.
//
// Two bounds hold: that of a store is for its memory, that of a region for the time that it takes to store its locks before it
// changes. No transaction can use them up. One that has many locks may keep as much memory as it leaves free, so that there is always some
// for others; a batch of its locks is stored when it has more (see Manager.spillLocks). A write for each lock would take hundreds of times
// as long.
//
// A lock is read and changed under the latch of its key.
//
// Commands on different regions run concurrently: they hold mu shared, and the mutex of their region. Whatever adds or removes a
// region, changes its term, version or seal, or touches several regions holds mu exclusively, and needs no other mutex.
type memoryLocks struct {
	bytes     atomic.Int64 // of all
	bytesMax  int64
	regionMax int64
	batch     int // how many locks are stored at once; a transaction with fewer keeps them

	known   atomic.Int64 // len(regions), for commands to see without the mutex that there is nothing
	mu      sync.RWMutex
	regions map[uint64]*regionLocks
}

// regionLocks are the locks of one region. They stay while there are none, for what version says.
type regionLocks struct {
	term    uint64 // of the leadership in which they were taken, or to which a split gave them
	version uint64 // of the region's epoch: it changes with the bounds
	// No more locks are kept while version is below sealedBelow, because the leadership is being handed over.
	sealedBelow uint64

	mu    sync.Mutex // guards the fields below while memoryLocks.mu is shared
	bytes int64
	held  map[uint64]int64      // bytes by the transaction's start timestamp; shared locks are nobody's
	locks map[string]*mvcc.Lock // by encoded key; never changed in place
	order *btree.BTreeG[string] // the keys of locks; nil until a search of ranges meets many, and again when there are none
}

func (r *regionLocks) isSealed() bool { return r.version < r.sealedBelow }

// regionLocksMax is the memory that the locks of one region may take, by memoryLockBytes: some 45,000 locks, which are stored in a
// fraction of a second.
const regionLocksMax = 16 << 20

func newMemoryLocks(bytesMax int64) *memoryLocks {
	return &memoryLocks{bytesMax: bytesMax, regionMax: regionLocksMax, batch: resolveBatch, regions: make(map[uint64]*regionLocks)}
}

func memoryLockBytes[K string | []byte](key K, l *mvcc.Lock) int64 {
	n := int64(len(key)+len(l.Primary)) + memoryLockFixed
	for i := range l.Holders {
		n += int64(len(l.Holders[i].Primary)) + memoryLockFixed
	}
	return n
}

// memoryLockFixed is what a lock takes beside its keys: itself, and its place in the map.
const memoryLockFixed = 320

// leadership is what locks in memory belong to.
type leadership struct {
	region, term, version uint64
	start, end            []byte // encoded bounds
}

func leadershipOf(snap storage.Snapshot) leadership {
	r := snap.Region()
	return leadership{r.GetId(), snap.Term(), r.GetRegionEpoch().GetVersion(), r.GetStartKey(), r.GetEndKey()}
}

// of returns the locks of a leadership, nil if there are none. Those of an earlier one are dropped. stale says that a
// later one is known, or other bounds: a command that saw the earlier ones must not conclude anything.
func (m *memoryLocks) of(at leadership) (r *regionLocks, stale bool) {
	r = m.regions[at.region]
	switch {
	case r == nil:
		return nil, false
	case at.term < r.term || at.term == r.term && at.version < r.version:
		return nil, true
	case at.term > r.term:
		m.drop(at.region, r)
		return nil, false
	case at.version > r.version:
		m.confine(r, at)
	}
	return r, false
}

// access calls do with the results of of, and with exclusive access to r. do must not add a region.
func (m *memoryLocks) access(at leadership, do func(r *regionLocks, stale bool)) {
	if m.accessCurrent(at, func(r *regionLocks) { do(r, false) }) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	do(m.of(at))
}

// accessCurrent calls do with the locks of a region, or with nil if it has none, without excluding commands on other regions. It
// returns false instead if the locks have another term or version than at.
func (m *memoryLocks) accessCurrent(at leadership, do func(r *regionLocks)) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.regions[at.region]
	if r != nil {
		if r.term != at.term || r.version != at.version {
			return false
		}
		r.mu.Lock()
		defer r.mu.Unlock()
	}
	do(r)
	return true
}

// confine drops the locks outside of the bounds that the region has now.
func (m *memoryLocks) confine(r *regionLocks, at leadership) {
	r.version = at.version
	for key, l := range r.locks {
		if !within([]byte(key), at.start, at.end) {
			m.remove(r, key, l)
		}
	}
}

// enter makes the place for the locks of a region.
func (m *memoryLocks) enter(region, term, version uint64) *regionLocks {
	r := &regionLocks{term: term, version: version, locks: make(map[string]*mvcc.Lock), held: make(map[uint64]int64)}
	m.regions[region] = r
	m.known.Store(int64(len(m.regions)))
	return r
}

func (m *memoryLocks) drop(region uint64, r *regionLocks) {
	delete(m.regions, region)
	m.known.Store(int64(len(m.regions)))
	m.bytes.Add(-r.bytes)
}

func (m *memoryLocks) add(r *regionLocks, key string, l *mvcc.Lock) {
	if r.locks[key] = l; r.order != nil {
		r.order.ReplaceOrInsert(key)
	}
	m.account(r, l, memoryLockBytes(key, l))
}

func (m *memoryLocks) remove(r *regionLocks, key string, l *mvcc.Lock) {
	if delete(r.locks, key); len(r.locks) == 0 {
		r.order = nil
	} else if r.order != nil {
		r.order.Delete(key)
	}
	m.account(r, l, -memoryLockBytes(key, l))
}

func (m *memoryLocks) account(r *regionLocks, l *mvcc.Lock, bytes int64) {
	r.bytes += bytes
	m.bytes.Add(bytes)
	if l.Type == mvcc.LockShared {
		return
	}
	if r.held[l.StartTS] += bytes; r.held[l.StartTS] == 0 {
		delete(r.held, l.StartTS)
	}
}

// get returns a copy of the lock of an encoded key, nil if there is none in memory. stale is that of.
func (m *memoryLocks) get(at leadership, key []byte) (l *mvcc.Lock, stale bool) {
	if l, stale = m.find(at, key); l != nil {
		l = new(*l)
	}
	return l, stale
}

// find is get without the copy. The caller must not change the lock.
func (m *memoryLocks) find(at leadership, key []byte) (l *mvcc.Lock, stale bool) {
	if m.known.Load() == 0 {
		return nil, false
	}
	m.access(at, func(r *regionLocks, isStale bool) {
		if stale = isStale; r != nil {
			l = r.locks[string(key)]
		}
	})
	return l, stale
}

// hasLock tells whether a region has a lock of an encoded key, of whatever leadership.
func (m *memoryLocks) hasLock(region uint64, key []byte) bool {
	if m.known.Load() == 0 {
		return false
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.regions[region]
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.locks[string(key)] != nil
}

// holds tells whether the lock of an encoded key is in memory.
func (m *memoryLocks) holds(at leadership, key []byte) bool {
	l, _ := m.find(at, key)
	return l != nil
}

// hasRoom tells whether a transaction may keep a further lock, of a command that is about to keep so many bytes already.
func (m *memoryLocks) hasRoom(at leadership, startTS uint64, keeping int64) (ok bool) {
	if m.bytes.Load()+keeping >= m.bytesMax {
		return false
	}
	m.access(at, func(r *regionLocks, stale bool) {
		if stale || r != nil && r.isSealed() {
			return
		}
		free, held := m.free(r)-keeping, keeping
		if r != nil {
			held += r.held[startTS]
		}
		ok = free > 0 && held <= free+m.least()
	})
	return ok
}

// free is the memory that is left for locks of a region, nil if it has none yet.
func (m *memoryLocks) free(r *regionLocks) int64 {
	all := m.bytesMax - m.bytes.Load()
	if r == nil {
		return min(all, m.regionMax)
	}
	return min(all, m.regionMax-r.bytes)
}

// least is the memory up to which a transaction is not asked to have its locks stored.
func (m *memoryLocks) least() int64 { return int64(m.batch) * memoryLockFixed }

// excess gives a batch of the locks that a transaction has in a region, in key order, if it has more than it may keep.
func (m *memoryLocks) excess(region, startTS uint64) (list []memoryLock, term uint64) {
	if 2*m.bytes.Load() <= min(m.bytesMax, m.regionMax) {
		return nil, 0 // nobody can have more than is free
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.regions[region]
	if r == nil {
		return nil, 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held[startTS] <= max(m.free(r), m.least()) {
		return nil, 0
	}
	for key, l := range r.locks {
		if l.StartTS != startTS || l.Type == mvcc.LockShared {
			continue
		}
		if list = append(list, memoryLock{[]byte(key), l}); len(list) == m.batch {
			break
		}
	}
	sortLocks(list)
	return list, r.term
}

// apply makes a command's changes. False if there is no place any more for a further lock: the region has changed since the
// command's snapshot, or its leadership is being given away.
func (m *memoryLocks) apply(at leadership, changes []memoryChange) (ok bool) {
	if len(changes) == 0 {
		return true
	}
	applied := false
	m.accessCurrent(at, func(r *regionLocks) {
		if applied = r != nil; applied {
			ok = m.applyHeld(at, changes)
		}
	})
	if applied {
		return ok
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.applyHeld(at, changes)
}

// applyHeld is apply for a caller that holds a mutex. If the region has locks with the term and version of at, it touches no other.
func (m *memoryLocks) applyHeld(at leadership, changes []memoryChange) (ok bool) {
	ok = true
	for _, c := range changes {
		if r := m.holder(at, c.key); r != nil {
			m.replace(r, c)
		} else if c.lock != nil {
			ok = m.keep(at, c) && ok
		}
	}
	return ok
}

// holder finds the lock of a key whose latch the caller holds: it is the one that the caller saw, wherever a split has
// taken it since.
func (m *memoryLocks) holder(at leadership, key []byte) *regionLocks {
	r := m.regions[at.region]
	if r != nil && (r.locks[string(key)] != nil || r.version == at.version) {
		return r.with(key)
	}
	for _, r := range m.regions {
		if r.with(key) != nil {
			return r
		}
	}
	return nil
}

// with is r if it has a lock of the key.
func (r *regionLocks) with(key []byte) *regionLocks {
	if r.locks[string(key)] == nil {
		return nil
	}
	return r
}

func (m *memoryLocks) replace(r *regionLocks, c memoryChange) {
	m.remove(r, string(c.key), r.locks[string(c.key)])
	if c.lock != nil {
		m.add(r, string(c.key), c.lock)
	}
}

// keep takes in a further lock.
func (m *memoryLocks) keep(at leadership, c memoryChange) bool {
	r, stale := m.of(at)
	switch {
	case stale || r != nil && r.isSealed():
		return false
	case r == nil:
		r = m.enter(at.region, at.term, at.version)
	}
	m.add(r, string(c.key), c.lock)
	return true
}

// memoryChange puts a lock into memory, or takes out that of the key if lock is nil.
type memoryChange struct {
	key  []byte // encoded
	lock *mvcc.Lock
}

// memoryLock is a lock and its encoded key.
type memoryLock struct {
	key  []byte
	lock *mvcc.Lock
}

// between lists the locks of a region on encoded keys in [start, end), an empty end being open, in key order, and the term
// of their leadership: whether that lasts is for a snapshot to tell. One that is taken after this call has what went from
// memory into the store meanwhile.
func (m *memoryLocks) between(region uint64, start, end []byte) (list []memoryLock, term uint64) {
	if m.known.Load() == 0 {
		return nil, 0
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.regions[region]
	if r == nil {
		return nil, 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for key, l := range r.locks {
		if k := []byte(key); within(k, start, end) {
			list = append(list, memoryLock{k, l})
		}
	}
	sortLocks(list)
	return list, r.term
}

// unorderedLocksMax is the number of locks in a region up to which a search of ranges looks at all of them.
const unorderedLocksMax = 128

// within lists the locks of a leadership in ascending, bounded ranges of encoded keys, in key order. It may omit those of txn.
func (m *memoryLocks) within(at leadership, txn uint64, ranges []storage.ReadRange) (list []memoryLock) {
	if m.known.Load() == 0 {
		return nil
	}
	m.access(at, func(r *regionLocks, _ bool) {
		if r != nil && r.bytes != r.held[txn] {
			list = r.within(ranges)
		}
	})
	return list
}

// within lists the locks in ascending, bounded ranges of encoded keys, in key order.
func (r *regionLocks) within(ranges []storage.ReadRange) (list []memoryLock) {
	if r.order == nil && len(r.locks) <= unorderedLocksMax {
		for key, l := range r.locks {
			if rangeOf(ranges, []byte(key)) != nil {
				list = append(list, memoryLock{[]byte(key), l})
			}
		}
		sortLocks(list)
		return list
	}
	if r.order == nil {
		r.order = btree.NewOrderedG[string](32)
		for key := range r.locks {
			r.order.ReplaceOrInsert(key)
		}
	}
	for _, in := range ranges {
		r.order.AscendRange(string(in.Start), string(in.End), func(key string) bool {
			list = append(list, memoryLock{[]byte(key), r.locks[key]})
			return true
		})
	}
	return list
}

func sortLocks(list []memoryLock) {
	slices.SortFunc(list, func(a, b memoryLock) int { return bytes.Compare(a.key, b.key) })
}

// within tells whether a key is in [start, end), an empty end being open.
func within(key, start, end []byte) bool {
	return bytes.Compare(key, start) >= 0 && (len(end) == 0 || bytes.Compare(key, end) < 0)
}

// retain drops the locks of leaderships that are over: here tells the present term of a region. A region that has none has no
// place here until it has some again.
func (m *memoryLocks) retain(here func(regionID uint64) (term uint64, ok bool)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, r := range m.regions {
		if term, ok := here(id); !ok || term > r.term || len(r.locks) == 0 && !r.isSealed() {
			m.drop(id, r)
		}
	}
}
