package columnar

import (
	"sync"
	"sync/atomic"
)

// cache keeps extents within a budget, expanded to the packed numbers and dictionary codes on which operators compute. Decoded,
// they would be three times as large and hardly faster to read. Each extent has a slot, which a hit reads without a lock.
//
// Eviction removes the least recently used of a few entries. Repeated scans of a table that is larger than the cache would lose
// each extent just before they need it. A full cache therefore admits an extent only in place of one that is used much less often.
// A part of the table then stays, and the scans read the rest without allocating memory.
type cache struct {
	max          int64
	hits, misses atomic.Uint64
	deltas       atomic.Int64 // memory of deltas, which counts against max
	borrowed     atomic.Int64 // memory of index builds, which does too
	clock        atomic.Int64 // counts the calls of admits

	mu      sync.Mutex
	others  func() int64 // bytes that others use, to whom the cache gives way; nil: nobody
	entries []*cached    // in no order
	hand    int          // where the next sample of entries starts
	bytes   int64
}

// sampledEntries is the number of entries among which a victim is chosen.
const sampledEntries = 8

// slot is an extent's place for its entry. The zero value is empty.
type slot = atomic.Pointer[cached]

type cached struct {
	data []byte
	used atomic.Int64 // cache.clock at the last hit
	slot *slot
	at   int // in entries
}

func (e *cached) size() int64 { return int64(len(e.data)) }

// get returns what is in a slot; nil if nothing is.
func (c *cache) get(s *slot) []byte {
	e := s.Load()
	if e == nil {
		c.misses.Add(1)
		return nil
	}
	if now := c.clock.Load(); e.used.Load() != now {
		e.used.Store(now)
	}
	c.hits.Add(1)
	return e.data
}

// put stores an admitted extent in its slot, unless the slot is taken or the budget has become too small.
func (c *cache) put(s *slot, data []byte) {
	e := &cached{data: data, slot: s}
	e.used.Store(c.clock.Load())
	c.mu.Lock()
	defer c.mu.Unlock()
	limit := c.limit()
	if s.Load() != nil || e.size() > limit {
		return
	}
	c.shrink(limit - e.size())
	e.at = len(c.entries)
	c.entries = append(c.entries, e)
	c.bytes += e.size()
	s.Store(e)
}

// cacheLeast is the part of its budget that the cache keeps whatever others use.
const cacheLeast = 8

// limit is the budget of now.
func (c *cache) limit() int64 {
	limit := c.max - c.deltas.Load() - c.borrowed.Load()
	if c.others != nil {
		limit -= c.others()
	}
	return max(limit, c.max/cacheLeast)
}

// shrink evicts entries until there are no more than so many bytes.
func (c *cache) shrink(limit int64) {
	for c.bytes > limit && len(c.entries) > 0 {
		c.remove(c.victim())
	}
}

// relieve shrinks the cache to the budget of now.
func (c *cache) relieve() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shrink(c.limit())
}

// borrow takes memory out of the budget until release is called. ok is false if that would leave less than a quarter.
func (c *cache) borrow(bytes int64) (release func(), ok bool) {
	release = func() { c.borrowed.Add(-bytes) }
	if c.borrowed.Add(bytes) > c.max-c.max/4 {
		release()
		return nil, false
	}
	c.relieve()
	return release, true
}

// hasRoom reports whether an extent fits without evicting another.
func (c *cache) hasRoom(size int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes+size <= c.limit()
}

// admits reports whether an extent of the given size should be read for put. previous is the clock at its previous read.
func (c *cache) admits(size, previous int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.clock.Add(1)
	if limit := c.limit(); size > limit || c.bytes+size <= limit {
		return size <= limit
	}
	// The factor allows for parallel scans, which read their extents in another order each time.
	victim := c.victim()
	if now-victim.used.Load() < 2*(now-previous) {
		return false
	}
	c.hand = victim.at
	return true
}

// victim returns the least recently used entry of the next sample. The cache is not empty.
func (c *cache) victim() (oldest *cached) {
	for range sampledEntries {
		c.hand %= len(c.entries)
		if e := c.entries[c.hand]; oldest == nil || e.used.Load() < oldest.used.Load() {
			oldest = e
		}
		c.hand++
	}
	return oldest
}

func (c *cache) remove(e *cached) {
	e.slot.Store(nil)
	last := c.entries[len(c.entries)-1]
	c.entries[e.at], last.at = last, e.at
	c.entries[len(c.entries)-1] = nil
	c.entries = c.entries[:len(c.entries)-1]
	c.bytes -= e.size()
}

// drop removes extents that nobody will read again.
func (c *cache) drop(extents []extent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range extents {
		if e := extents[i].slot.Load(); e != nil {
			c.remove(e)
		}
	}
}

func (c *cache) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}
