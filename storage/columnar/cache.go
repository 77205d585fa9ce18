package columnar

import (
	"sync"
	"sync/atomic"
)

// cache keeps extents in their stored form, within a budget. Decoded, they would be three times as large and hardly faster to read.
// Each extent has a slot, which a hit reads without a lock.
//
// Eviction uses the CLOCK algorithm. Repeated scans of a table that is larger than the cache would lose each extent just before they
// need it. A full cache therefore admits only one of admitEvery extents, so that a part of the table stays.
type cache struct {
	max          int64
	hits, misses atomic.Uint64
	deltas       atomic.Int64 // memory of deltas, which counts against max

	mu      sync.Mutex
	others  func() int64 // bytes that others use, to whom the cache gives way; nil: nobody
	entries []*cached    // the clock's face, in no order
	hand    int
	bytes   int64
	refused int // misses since the last that was let in
}

const admitEvery = 4

// slot is an extent's place for its entry. The zero value is empty.
type slot = atomic.Pointer[cached]

type cached struct {
	data []byte
	used atomic.Bool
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
	if !e.used.Load() {
		e.used.Store(true)
	}
	c.hits.Add(1)
	return e.data
}

// put stores an admitted extent in its slot, unless the slot is taken or the budget has become too small.
func (c *cache) put(s *slot, data []byte) {
	e := &cached{data: data, slot: s}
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
	limit := c.max - c.deltas.Load()
	if c.others != nil {
		limit -= c.others()
	}
	return max(limit, c.max/cacheLeast)
}

// shrink evicts entries until there are no more than so many bytes.
func (c *cache) shrink(limit int64) {
	for c.bytes > limit && len(c.entries) > 0 {
		c.evict()
	}
}

// relieve shrinks the cache to the budget of now.
func (c *cache) relieve() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shrink(c.limit())
}

// admits reports whether an extent of the given size should be read for put.
func (c *cache) admits(size int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if limit := c.limit(); size > limit || c.bytes+size <= limit {
		return size <= limit
	}
	c.refused = (c.refused + 1) % admitEvery
	return c.refused == 0
}

// evict takes out one entry; there is one. An entry in use gets a second turn.
func (c *cache) evict() {
	for {
		if c.hand >= len(c.entries) {
			c.hand = 0
		}
		e := c.entries[c.hand]
		if !e.used.Swap(false) {
			c.remove(e)
			return
		}
		c.hand++
	}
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
