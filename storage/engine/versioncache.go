package engine

import (
	"bytes"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/storage"
)

// versionCache is a direct-mapped row cache for point reads. A hit costs one memory lookup, whereas Pebble searches each memtable
// and a table of each level. An entry is a pair of a versioned column family: the newest version of a key in storage.CFWrite, or
// one of its long values in storage.CFDefault.
//
// An entry is valid for the view that it was read from, and for later views until a batch changes a key of its slot. A batch
// empties its slots before it commits. A slot stays empty during the commit, and only views that include the change can refill it;
// view numbers identify these. A batch that puts a newer version of a cached key refreshes the entry for later views, because
// updated rows are usually read again.
//
// Changes that are not made by a batch must be wrapped in Engine.withInvalidation; see rangeInvalidations.
//
// The Engine owns the cache, which is safe for concurrent use. Entries are immutable and are read without a lock. A slot's
// versionGuard serializes changes to it.
type versionCache struct {
	views *views
	// The number of slots is a power of two. Their pages are allocated on first use, so a process with few point reads has few
	// pages.
	slots []atomic.Pointer[versionPage]
	shift int

	bytes     atomic.Int64
	bytesMax  int64
	evictHand atomic.Uint64 // clock hand: the number of slots visited for eviction

	invalidations rangeInvalidations
}

// versionPage is a page of slots. The pointers come first, so that Go's garbage collector does not scan the rest: a large cache has
// hundreds of thousands of slots.
type versionPage struct {
	entries [versionPageSlots]atomic.Pointer[versionEntry]
	guards  [versionPageSlots]versionGuard
}

type versionSlot struct {
	entry *atomic.Pointer[versionEntry]
	*versionGuard
}

// versionGuard is the writer state of a slot. mu guards the other fields and stores to the slot's entry.
type versionGuard struct {
	mu         sync.Mutex
	changed    uint64 // newest view that may lack the last change
	changing   int32  // number of this slot's keys in batches that are being committed
	overlapped bool   // changes have overlapped since changing was last 0
}

// versionEntry is a cached pair. It is immutable.
type versionEntry struct {
	view   uint64 // number of the first view that the entry is valid for
	prefix int    // length of the prefix that all versions of the key share
	key    []byte // including the column family byte
	value  []byte
}

const (
	// By default, the version cache may use 1/versionCacheShare of the cache memory.
	versionCacheShare = 8
	// versionBytes is the expected size of an entry, and versionBytesMax the maximum.
	versionBytes     = 256
	versionBytesMax  = 8 << 10
	versionOverhead  = 128 // bytes per entry besides key and value
	versionPageSlots = 256 // a power of two
)

func newVersionCache(bytesMax int64, vs *views) *versionCache {
	n := bits.Len64(uint64(max(bytesMax/versionBytes, 2)) - 1)
	pages := max(1<<n/versionPageSlots, 1)
	return &versionCache{views: vs, slots: make([]atomic.Pointer[versionPage], pages), shift: 64 - n, bytesMax: bytesMax}
}

// len returns the number of slots.
func (c *versionCache) len() int { return 1 << (64 - c.shift) }

// at returns a slot, and allocates its page if necessary.
func (c *versionCache) at(slot uint32) versionSlot {
	pagePtr := &c.slots[slot/versionPageSlots]
	if pagePtr.Load() == nil {
		pagePtr.CompareAndSwap(nil, new(versionPage))
	}
	page, i := pagePtr.Load(), slot%versionPageSlots
	return versionSlot{&page.entries[i], &page.guards[i]}
}

// entry returns the entry in a slot, or nil.
func (c *versionCache) entry(slot uint32) *versionEntry {
	page := c.slots[slot/versionPageSlots].Load()
	if page == nil {
		return nil
	}
	return page.entries[slot%versionPageSlots].Load()
}

func (c *versionCache) slot(prefix []byte) uint32 { return uint32(xxh3.Hash(prefix) >> c.shift) }

// find returns the entry of the key with the given prefix, or nil if none is valid for view.
func (c *versionCache) find(view uint64, prefix []byte) *versionEntry {
	e := c.entry(c.slot(prefix))
	if e == nil || e.view > view || !bytes.Equal(e.key[:e.prefix], prefix) {
		return nil
	}
	if c.invalidations.hides(e) {
		return nil
	}
	return e
}

// insert caches a copy of a pair that was read from view, unless the pair is too large or may be stale.
func (c *versionCache) insert(view uint64, prefix int, key, value []byte) {
	if len(key)+len(value) > versionBytesMax {
		return
	}
	s := c.at(c.slot(key[:prefix]))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changing > 0 || view <= s.changed {
		return
	}
	c.replace(s, newVersionEntry(view, prefix, key, value))
	c.evict(s)
}

// newVersionEntry returns an entry with a copy of the pair.
func newVersionEntry(view uint64, prefix int, key, value []byte) *versionEntry {
	data := append(append(make([]byte, 0, len(key)+len(value)), key...), value...)
	return &versionEntry{view: view, prefix: prefix, key: data[:len(key):len(key)], value: data[len(key):]}
}

func (e *versionEntry) size() int64 {
	if e == nil {
		return 0
	}
	return int64(len(e.key)+len(e.value)) + versionOverhead
}

// replace sets the entry of a slot. The caller holds the slot's mutex.
func (c *versionCache) replace(s versionSlot, e *versionEntry) {
	c.bytes.Add(e.size() - s.entry.Swap(e).size())
}

// evict removes entries in slot order while the cache is over its limit. It skips the slot that the caller holds, and other locked
// slots.
func (c *versionCache) evict(held versionSlot) {
	for range c.len() {
		if c.bytes.Load() <= c.bytesMax {
			return
		}
		slot := uint32(c.evictHand.Add(1) % uint64(c.len()))
		if c.entry(slot) == nil {
			continue
		}
		if s := c.at(slot); s != held && s.mu.TryLock() {
			c.replace(s, nil)
			s.mu.Unlock()
		}
	}
}

// versionChanges lists the slots of the keys that a batch changes.
type versionChanges struct {
	slots         []uint32
	refreshes     []versionRefresh // ordered by at
	all           bool             // too many keys: invalidate the whole cache
	spans         []span           // changed ranges whose keys were not collected
	invalidations []*rangeInvalidation
}

// versionRefresh is a newer version of a cached key.
type versionRefresh struct {
	at         int           // index in versionChanges.slots
	old        *versionEntry // nil if the slot held another entry when the batch emptied it
	key, value []byte        // owned by the batch; key includes the column family byte
}

func (v *versionChanges) reset() {
	clear(v.refreshes)
	v.slots, v.refreshes, v.all, v.spans = v.slots[:0], v.refreshes[:0], false, v.spans[:0]
}

// collect records a change for begin. key includes the column family byte, and value is nil for a delete. Neither may be modified
// before end.
func (c *versionCache) collect(v *versionChanges, key, value []byte) {
	if !versioned(storage.CF(key[0])) || v.all {
		return
	}
	if len(v.slots) >= c.len() {
		v.all = true
		return
	}
	prefix := key[:split(key)]
	slot := c.slot(prefix)
	if e := c.entry(slot); e != nil && value != nil && len(key)+len(value) <= versionBytesMax &&
		bytes.Equal(e.key[:e.prefix], prefix) && bytes.Compare(key, e.key) < 0 {
		v.refreshes = append(v.refreshes, versionRefresh{len(v.slots), e, key, value})
	}
	v.slots = append(v.slots, slot)
}

// begin empties the slots of a batch that is about to commit. The caller must call end, even if the commit fails.
func (c *versionCache) begin(v *versionChanges) {
	if v.all {
		v.slots, v.refreshes, v.spans = v.slots[:0], v.refreshes[:0], []span{allKeys}
	}
	v.invalidations = c.invalidations.begin(v.spans)
	refreshes := v.refreshes
	for i, slot := range v.slots {
		s := c.at(slot)
		s.mu.Lock()
		s.overlapped = s.changing > 0
		s.changing++
		old := s.entry.Load()
		if len(refreshes) > 0 && refreshes[0].at == i {
			if refreshes[0].old != old {
				refreshes[0].old = nil
			}
			refreshes = refreshes[1:]
		}
		if old != nil {
			c.replace(s, nil)
		}
		s.mu.Unlock()
	}
}

// end allows later views to fill the slots again. If the change was committed, it also refreshes entries.
func (c *versionCache) end(v *versionChanges, committed bool) {
	newest := c.views.made.Load()
	c.invalidations.end(v.invalidations, newest+1) // entries may have been refreshed for that view
	v.invalidations = nil
	refreshes := v.refreshes
	for i, slot := range v.slots {
		s := c.at(slot)
		s.mu.Lock()
		s.changing--
		s.changed = max(s.changed, newest)
		if len(refreshes) > 0 && refreshes[0].at == i {
			if committed && !s.overlapped {
				c.refresh(s, &refreshes[0], newest+1)
			}
			refreshes = refreshes[1:]
		}
		s.mu.Unlock()
	}
}

// refresh caches the newer version for view and later views, if the old entry was valid until its slot was emptied. The caller
// holds the slot's mutex.
func (c *versionCache) refresh(s versionSlot, r *versionRefresh, view uint64) {
	if r.old == nil || c.invalidations.hides(r.old) {
		return
	}
	c.replace(s, newVersionEntry(view, r.old.prefix, r.key, r.value))
	c.evict(s)
}

// longValue is Get for storage.CFDefault, through the version cache.
func (s *Snapshot) longValue(key []byte) ([]byte, error) {
	var buf [128]byte
	full := familyKey(buf[:0], storage.CFDefault, key)
	prefix, c := split(full), s.e.versions
	if e := c.find(s.view.number, full[:prefix]); e != nil && bytes.Equal(e.key, full) {
		return append([]byte{}, e.value...), nil
	}
	val, err := get(s.view.snap, storage.CFDefault, key, s.Damaged)
	if val != nil {
		c.insert(s.view.number, prefix, full, val)
	}
	return val, err
}
