package engine

import (
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/scree-db/scree/storage"
)

// blockCache is an engine's block cache, made scan-resistant. Pebble caches every block that it reads, so a scan of a large table
// would fill the cache with blocks that are never read again. While such scans run (storage.IterOptions.NoFillCache), spare
// capacity is reserved so that the cache grows only by what other reads load. The blocks of scans then evict one another, because
// Pebble prefers blocks that were used more than once.
//
// The cache also yields memory to other consumers in the process; see Engine.YieldCache.
//
// The Engine owns it, and all iterators share it. mu guards the non-atomic fields below it. scanReservation is nil while no scan
// runs.
type blockCache struct {
	*pebble.Cache
	// measureMemTables returns the bytes that memtables use or are about to use, which Pebble subtracts from the cache's size. It
	// may block on the disk, so it must not be called with mu held.
	measureMemTables func() int64
	memTables        atomic.Int64 // last result of measureMemTables

	mu               sync.Mutex
	scans            int
	scanReservation  func()       // releases the capacity withheld from scans; nil if there is none
	nonScanBytes     int64        // estimated cache size without the blocks of scans
	sizeAfterScan    int64        // cache size when the last scan ended
	missed           atomic.Int64 // bytes loaded by other reads and not yet added to nonScanBytes
	yielded          int64        // bytes yielded to other consumers
	yieldReservation func()       // releases the yielded capacity; nil if there is none
}

// newBlockCache returns a cache of the given size. It calls memTables only after the database is open.
func newBlockCache(bytes int64, memTables func() int64) *blockCache {
	return &blockCache{Cache: pebble.NewCache(bytes), measureMemTables: memTables}
}

func (c *blockCache) refreshMemTables() { c.memTables.Store(c.measureMemTables()) }

// memTableReserve returns the bytes that memtables use or are about to use. Memtables start small, and each is twice as large as
// the previous one.
func (e *Engine) memTableReserve() int64 {
	const (
		usual = 2 // memtables: the active one, and its predecessor or successor
		next  = 4 // multiple of the current size, while memtables are still growing
	)
	m := e.db.Metrics().MemTable
	return min(next*int64(m.Size+m.ZombieSize), usual*int64(e.options.MemTableSize))
}

const (
	// Scans can always use 1/scanShare of the cache.
	scanShare = 16
	// Reservations are changed in steps of at least 1/resizeStep of the cache, because a change locks the cache.
	resizeStep = 64
)

// beginScan registers a scan. Until the matching endScan, scans cannot grow the cache.
func (c *blockCache) beginScan() {
	c.refreshMemTables()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.scans++; c.scans > 1 {
		return
	}
	now := c.Size()
	c.missed.Store(0) // already included in now
	c.nonScanBytes = max(min(c.nonScanBytes+now-c.sizeAfterScan, now), 0)
	c.limitScans()
}

// limitScans reserves the capacity that scans must not use, which leaves the cache nonScanBytes or the minimum share of scans,
// whichever is larger. The limit is not the current size, which includes blocks of earlier scans: consecutive scans would then fill
// the cache. The caller holds c.mu.
func (c *blockCache) limitScans() {
	if c.scanReservation != nil {
		c.scanReservation()
		c.scanReservation = nil
	}
	size := c.MaxSize()
	if spare := size - c.memTables.Load() - c.yielded - max(c.nonScanBytes, size/scanShare); spare > 0 {
		c.scanReservation = c.Reserve(int(spare))
	}
}

// recordMiss records that an iterator other than a scan has read from a file, so that the cache makes room for the block.
func (c *blockCache) recordMiss() {
	if c.missed.Add(blockBytes) < c.MaxSize()/resizeStep {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.missed.Swap(0); c.scans > 0 {
		c.nonScanBytes = min(c.nonScanBytes+n, c.MaxSize())
		c.limitScans()
	}
}

// updateScanLimit recomputes the limit of running scans for the current size of the memtables.
func (c *blockCache) updateScanLimit() {
	c.refreshMemTables()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limitScans()
}

func (c *blockCache) endScan() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.scans--; c.scans > 0 {
		return
	}
	c.nonScanBytes += c.missed.Swap(0)
	c.sizeAfterScan = c.Size()
	if c.scanReservation != nil {
		c.scanReservation()
		c.scanReservation = nil
	}
}

// yield shrinks the cache by n bytes, but never below the minimum share of scans. It ignores small changes of n.
func (c *blockCache) yield(n int64) {
	c.refreshMemTables()
	c.mu.Lock()
	defer c.mu.Unlock()
	size := c.MaxSize()
	n = max(min(n, size-c.memTables.Load()-size/scanShare), 0)
	if diff := n - c.yielded; diff < size/resizeStep && -diff < size/resizeStep && (n > 0 || diff == 0) {
		return
	}
	if c.yieldReservation != nil {
		c.yieldReservation()
		c.yieldReservation = nil
	}
	if c.yielded = n; n > 0 {
		c.yieldReservation = c.Reserve(int(n))
	}
}

// YieldCache shrinks the block cache to n bytes less than its configured size, for memory that other components currently use. The
// cache always keeps a small part.
func (e *Engine) YieldCache(n int64) { e.cache.yield(n) }

// iterator returns an iterator over r. With NoFillCache, the iterator counts as a scan once it has read scanBytes from files.
func (c *blockCache) iterator(r pebble.Reader, o storage.IterOptions, damaged error) (storage.Iterator, error) {
	it, err := newIterator(r, c, o, damaged)
	if err != nil {
		return nil, err
	}
	return it, nil
}

const (
	// scanBytes is the number of compressed bytes that an iterator reads from files before it counts as a scan. Shorter reads fill
	// the cache, because statements may repeat them.
	scanBytes = 256 << 10
	// checkSteps is the number of iterator steps between checks against scanBytes.
	checkSteps = 64
	// limitSteps is the number of steps of a scan between updates of its cache limit.
	limitSteps = 1 << 16
)

// checkScan registers the iterator as a scan once it has read enough, and from then on updates the cache limit.
func (i *iterator) checkScan() {
	switch {
	case i.scans:
		i.untilCheck = limitSteps
		i.cache.updateScanLimit()
	case loadedBytes(i.it) < scanBytes:
		i.untilCheck = checkSteps
	default:
		i.beginScan()
	}
}

func (i *iterator) beginScan() {
	i.scans, i.untilCheck = true, limitSteps
	i.cache.beginScan()
}

// reportToCache ends the iterator's scan, or records its cache miss. It is called when the iterator closes.
func (i *iterator) reportToCache() {
	switch {
	case i.scans:
		i.cache.endScan()
	case loadedBytes(i.it) > 0:
		i.cache.recordMiss()
	}
}

// loadedBytes returns the number of bytes that an iterator has read from files.
func loadedBytes(it *pebble.Iterator) uint64 {
	s := it.Stats().InternalStats
	return s.BlockBytes - s.BlockBytesInCache
}
