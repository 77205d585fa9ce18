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
//
// Compressed text has only a small part of the budget. It is the bulk of most tables, the page cache holds it at a third of the size,
// and expanding it adds about a tenth to the cost of its operators, where numbers would be several times slower.
type cache struct {
	max, textMax int64
	hits, misses atomic.Uint64
	deltas       atomic.Int64 // memory of deltas, which counts against max
	borrowed     atomic.Int64 // memory of index builds, which does too
	crowded      atomic.Int64 // bytes of the extents that were offered when the budget had no room for them

	mu     sync.Mutex
	budget func() int64 // a further limit for the extents; nil: none
	pools  [extentClasses]pool
}

// extentClass says which pool caches an extent.
type extentClass uint8

const (
	classGeneral extentClass = iota
	classText
	extentClasses
)

// Text may take 1/textShare of the budget, or textBytesMin if that is more.
const (
	textShare    = 32
	textBytesMin = 256 << 20
)

// pool holds the entries of one class.
type pool struct {
	entries []*cached // in no order
	hand    int       // where the next sample of entries starts
	bytes   int64
}

func newCache(budget int64) *cache {
	return &cache{max: budget, textMax: max(budget/textShare, textBytesMin)}
}

// sampledEntries is the number of entries among which a victim is chosen.
const sampledEntries = 8

// slot is an extent's place for its entry. The zero value is empty.
type slot = atomic.Pointer[cached]

type cached struct {
	data []byte
	used atomic.Int64 // cache.clock at the last hit
	slot *slot
	pool *pool
	at   int // in pool.entries
}

func (e *cached) size() int64 { return int64(len(e.data)) }

// get returns what is in a slot; nil if nothing is.
func (c *cache) get(s *slot) []byte {
	e := s.Load()
	if e == nil {
		c.misses.Add(1)
		return nil
	}
	c.hits.Add(1)
	e.used.Store(c.clock())
	return e.data
}

// clock counts all reads. If it counted only misses, unused extents, such as those of a dropped table, would not age while the
// others are hit.
func (c *cache) clock() int64 { return int64(c.hits.Load() + c.misses.Load()) }

// put stores an admitted extent in its slot, unless the slot is taken or the budget has become too small.
func (c *cache) put(x *extent, data []byte) {
	s, p := &x.slot, &c.pools[x.class]
	e := &cached{data: data, slot: s, pool: p}
	e.used.Store(c.clock())
	c.mu.Lock()
	defer c.mu.Unlock()
	limit := c.limit()
	if s.Load() != nil || e.size() > limit {
		return
	}
	for c.isFull(x.class, e.size()) {
		evict(p.victim())
	}
	c.shrink(limit - e.size())
	e.at = len(p.entries)
	p.entries = append(p.entries, e)
	p.bytes += e.size()
	s.Store(e)
}

// isFull reports whether an extent would have to replace one of its own class, even if the cache has room.
func (c *cache) isFull(class extentClass, size int64) bool {
	p := &c.pools[class]
	return class == classText && len(p.entries) > 0 && p.bytes+size > c.textMax
}

func (c *cache) bytes() int64 { return c.pools[classGeneral].bytes + c.pools[classText].bytes }

// cacheLeast is the part of max that extents may use whatever deltas and index builds do.
const cacheLeast = 8

// limit is the budget of now.
func (c *cache) limit() int64 {
	limit := max(c.max-c.deltas.Load()-c.borrowed.Load(), c.max/cacheLeast)
	if c.budget != nil {
		return min(limit, c.budget())
	}
	return limit
}

// shrink evicts entries until there are no more than so many bytes.
func (c *cache) shrink(limit int64) {
	for c.bytes() > max(limit, 0) {
		evict(c.victim())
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
func (c *cache) hasRoom(class extentClass, size int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes()+size <= c.limit() && !c.isFull(class, size)
}

// admits reports whether an extent of the given size should be read for put. previous is the clock at its previous read.
func (c *cache) admits(class extentClass, size, previous int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.clock()
	var victim *cached
	switch limit := c.limit(); {
	case size > limit:
		c.crowded.Add(size)
		return false
	case c.isFull(class, size):
		victim = c.pools[class].victim()
	case c.bytes()+size > limit:
		c.crowded.Add(size)
		victim = c.victim()
	default:
		return true
	}
	// The factor allows for parallel scans, which read their extents in another order each time.
	if now-victim.used.Load() < 2*(now-previous) {
		return false
	}
	victim.pool.hand = victim.at
	return true
}

// victim returns the least recently used entry of the next samples. The cache is not empty.
func (c *cache) victim() (oldest *cached) {
	for i := range c.pools {
		if p := &c.pools[i]; len(p.entries) > 0 {
			oldest = older(oldest, p.victim())
		}
	}
	return oldest
}

// victim returns the least recently used entry of the next sample. The pool is not empty.
func (p *pool) victim() (oldest *cached) {
	for range sampledEntries {
		p.hand %= len(p.entries)
		oldest = older(oldest, p.entries[p.hand])
		p.hand++
	}
	return oldest
}

// older returns the less recently used entry. a may be nil.
func older(a, b *cached) *cached {
	if a == nil || b.used.Load() < a.used.Load() {
		return b
	}
	return a
}

func evict(e *cached) {
	e.slot.Store(nil)
	p := e.pool
	last := p.entries[len(p.entries)-1]
	p.entries[e.at], last.at = last, e.at
	p.entries[len(p.entries)-1] = nil
	p.entries = p.entries[:len(p.entries)-1]
	p.bytes -= e.size()
}

// drop removes extents that nobody will read again.
func (c *cache) drop(extents []extent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range extents {
		if e := extents[i].slot.Load(); e != nil {
			evict(e)
		}
	}
}

func (c *cache) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes()
}
