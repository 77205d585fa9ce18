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
// The same reservation keeps the cache within the limit of its owner; see Engine.LimitCache.
//
// The Engine owns it, and all iterators share it. mu guards the non-atomic fields below it.
type blockCache struct {
	*pebble.Cache
	// measureMemTables returns the bytes that memtables use or are about to use, which Pebble subtracts from the cache's size. It
	// may block on the disk, so it must not be called with mu held.
	measureMemTables func() int64
	memTables        atomic.Int64 // last result of measureMemTables

	limit  atomic.Int64 // for blocks; changed with mu held
	wanted atomic.Int64 // the iterators' part of Memory.Missed

	mu            sync.Mutex
	scans         int
	nonScanBytes  int64        // estimated cache size without the blocks of scans
	sizeAfterScan int64        // cache size when the last scan ended
	missed        atomic.Int64 // bytes loaded by other reads and not yet added to nonScanBytes
	reserved      int64        // capacity that blocks must not use
	release       func()       // of reserved; nil if that is 0
}

// newBlockCache returns a cache of the given size. It calls memTables only after the database is open.
func newBlockCache(bytes int64, memTables func() int64) *blockCache {
	c := &blockCache{Cache: pebble.NewCache(bytes), measureMemTables: memTables}
	c.limit.Store(bytes)
	return c
}

func (c *blockCache) refreshMemTables() { c.memTables.Store(c.measureMemTables()) }

// memTableReserve returns the bytes that memtables use or are about to use. Memtables start small, and each is twice as large as
// the previous one.
func (e *Engine) memTableReserve() int64 { return e.memTableReserveOf(e.db.Metrics()) }

func (e *Engine) memTableReserveOf(m *pebble.Metrics) int64 {
	const (
		usual = 2 // memtables: the active one, and its predecessor or successor
		next  = 4 // multiple of the current size, while memtables are still growing
	)
	size := int64(m.MemTable.Size + m.MemTable.ZombieSize)
	return max(size, min(next*size, usual*int64(e.options.MemTableSize)))
}

const (
	// Scans can always use 1/scanShare of the limit. A small cache lets them have scanBytesMin, but at most a quarter.
	scanShare    = 16
	scanBytesMin = 32 << 20
	// Misses change the reservation in steps of at least 1/resizeStep of the limit, because a change locks the cache.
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
	c.resize()
}

// resize reserves the capacity beyond the limit. While scans run, it leaves the cache only nonScanBytes or the minimum share of
// scans, whichever is larger. It does not leave the current size, which includes blocks of earlier scans: consecutive scans would
// then fill the cache. The caller holds c.mu.
func (c *blockCache) resize() {
	size := c.limit.Load()
	if c.scans > 0 {
		size = min(size, max(c.nonScanBytes, size/scanShare, min(scanBytesMin, size/4)))
	}
	spare := max(c.MaxSize()-c.memTables.Load()-size, 0)
	if spare == c.reserved {
		return
	}
	if c.release != nil {
		c.release()
		c.release = nil
	}
	if c.reserved = spare; spare > 0 {
		c.release = c.Reserve(int(spare))
	}
}

// recordMiss records that an iterator other than a scan has read from files, so that the cache makes room for the blocks.
func (c *blockCache) recordMiss(bytes int64) {
	if c.missed.Add(max(bytes, blockBytes)) < c.limit.Load()/resizeStep {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.missed.Swap(0); c.scans > 0 {
		c.nonScanBytes = min(c.nonScanBytes+n, c.limit.Load())
		c.resize()
	}
}

// updateScanLimit recomputes the limit of running scans for the current size of the memtables.
func (c *blockCache) updateScanLimit() {
	c.refreshMemTables()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.resize()
}

func (c *blockCache) endScan() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.scans--; c.scans > 0 {
		return
	}
	c.nonScanBytes += c.missed.Swap(0)
	c.sizeAfterScan = c.Size()
	c.resize()
}

func (c *blockCache) setLimit(bytes int64) {
	c.refreshMemTables()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit.Store(bytes)
	c.resize()
}

// LimitCache bounds the cached blocks from now on, and evicts those beyond the limit. Call it periodically: until the next call,
// memtables that grow or shrink do so at the expense or in favour of the blocks.
func (e *Engine) LimitCache(bytes int64) { e.cache.setLimit(bytes) }

// Memory describes the memory of an engine, in bytes.
type Memory struct {
	Blocks, Versions int64 // in the two caches
	MemTables        int64 // including those that are about to be allocated
	// Missed counts the reads from files that a larger cache might have saved, since Open. It has all of those by look-ups and short
	// scans, and a part of those by long scans. Compactions and scans that do not fill the cache do not count.
	Missed int64
}

// Memory measures the engine's memory.
func (e *Engine) Memory() Memory {
	p := e.db.Metrics()
	m := Memory{
		Blocks: p.BlockCache.Size, Versions: e.versions.bytes.Load(), MemTables: e.memTableReserveOf(p), Missed: e.cache.wanted.Load(),
	}
	for _, c := range p.CategoryStats {
		if c.Category.String() == "pebble-get" { // Get has no iterator to ask
			m.Missed += int64(c.CategoryStats.BlockBytes - c.CategoryStats.BlockBytesInCache)
		}
	}
	return m
}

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
	loaded := int64(loadedBytes(i.it))
	if loaded > 0 {
		i.cache.wanted.Add(i.wantedBytes(loaded))
	}
	switch {
	case i.scans:
		i.cache.endScan()
	case loaded > 0:
		i.cache.recordMiss(loaded)
	}
}

// sequentialShare divides the misses of a long scan that fills the cache. They cost less than random ones, and one scan must not
// claim room for a whole table.
const sequentialShare = 8

// wantedBytes returns how much of what the iterator has loaded counts for Memory.Missed.
func (i *iterator) wantedBytes(loaded int64) int64 {
	switch {
	case i.scans && i.prefix: // only its first look-ups could fill the cache
		return min(loaded, scanBytes)
	case i.scans:
		return 0
	case i.prefix || loaded < scanBytes:
		return loaded
	}
	return loaded / sequentialShare
}

// loadedBytes returns the number of bytes that an iterator has read from files.
func loadedBytes(it *pebble.Iterator) uint64 {
	s := it.Stats().InternalStats
	return s.BlockBytes - s.BlockBytesInCache
}
