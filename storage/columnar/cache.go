package columnar

import (
	"sync"
	"sync/atomic"
)

// cache keeps blocks as they are in files, within a budget: in memory they would be three times as large decoded, and to decode them takes
// about as long as to read what is decoded. Each block has a slot, which a hit reads without a lock.
//
// What goes is chosen by a clock: a hand walks round the entries and takes the first that was not used since it last came
// by. A table larger than the cache, scanned again and again, would so lose each block just before it is wanted. Hence
// only one of admitEvery misses gets in once the cache is full: a part of the table stays, and is hit.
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

// slot is a block's place for its entry. The zero value is empty.
type slot = atomic.Pointer[cached]

type cached struct {
	block []byte
	used  atomic.Bool
	slot  *slot
	at    int // in entries
}

func (e *cached) size() int64 { return int64(len(e.block)) }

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
	return e.block
}

// put offers a block for an empty slot.
func (c *cache) put(s *slot, block []byte) {
	e := &cached{block: block, slot: s}
	c.mu.Lock()
	defer c.mu.Unlock()
	limit := c.limit()
	if s.Load() != nil || e.size() > limit || !c.admits(e, limit) {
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

func (c *cache) admits(e *cached, limit int64) bool {
	if c.bytes+e.size() <= limit {
		return true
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

// drop empties slots that nobody will read again.
func (c *cache) drop(slots []slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range slots {
		if e := slots[i].Load(); e != nil {
			c.remove(e)
		}
	}
}

func (c *cache) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}
