package node

import (
	"cmp"
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage/cachebudget"
)

// storeMemory holds the sizes that a store derives from its budget, in bytes.
type storeMemory struct {
	// blocks and columns are the most that these caches may ever hold. The budget sets their limits within that.
	blocks, columns int64
	fixed           [2]int64 // cachebudget.Options.Fixed
	versions        int64    // the engine's version cache
	deltas          int64    // of columnar replicas; 0: their default
	// The sizes of one memtable. An engine usually has two, and at most maxMemTables.
	dataMemTable, logMemTable int64
}

const (
	// maxMemTables is how many memtables an engine may hold in memory: the active one, those being flushed, and one empty spare.
	maxMemTables     = 5
	minMemTableBytes = 2 << 20
	maxMemTableBytes = 64 << 20 // a crash replays them from the raft log

	// The sizes of the caches of a store without a budget.
	defaultBlockCacheBytes, defaultColumnCacheBytes = 256 << 20, 64 << 20
)

// memory sizes the parts of the store. The memtables of the data are large, because their size divides the cost of compactions.
// Most of the raft log is deleted before any compaction.
func (o *StoreOptions) memory() storeMemory {
	total := o.MemoryBytes
	m := storeMemory{fixed: [2]int64{cachebudget.Rows: o.CacheBytes, cachebudget.Columns: o.Columns.CacheMax}}
	if total == 0 {
		m.fixed = [2]int64{cmp.Or(o.CacheBytes, defaultBlockCacheBytes), cmp.Or(o.Columns.CacheMax, defaultColumnCacheBytes)}
	}
	memTable := func(share int64) int64 {
		return min(max(cmp.Or(total/share, maxMemTableBytes), minMemTableBytes), maxMemTableBytes)
	}
	m.dataMemTable, m.logMemTable = memTable(12), memTable(48)
	// The garbage collector visits each entry of the version cache, so a large store gives it a smaller part.
	m.versions = min(total/32, max(total/96, 32<<20))
	if size := m.fixed[cachebudget.Rows]; size > 0 {
		m.versions = max(size/8, 1)
	}
	if m.deltas = o.Columns.DeltaMax; m.fixed[cachebudget.Columns] == 0 {
		m.deltas = cmp.Or(m.deltas, total/5)
	}
	m.blocks, m.columns = cmp.Or(m.fixed[cachebudget.Rows], total), cmp.Or(m.fixed[cachebudget.Columns], total)
	return m
}

// openBudget puts the caches under the store's budget.
func (s *Store) openBudget(context.Context) error {
	s.budget = cachebudget.New(cachebudget.Options{Total: s.opts.MemoryBytes, Fixed: s.opts.memory().fixed, Borrowed: s.opts.borrowed})
	s.columns.SetCacheLimit(func() int64 { return s.budget.Limit(cachebudget.Columns) })
	s.limitCaches(false)
	return nil
}

// balanceCaches keeps the store's caches within its budget until ctx is done. It applies their limits periodically and whenever
// Cluster.MakeRoom is called.
func (s *Store) balanceCaches(ctx context.Context) {
	ticker := clock.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.limitCaches(true)
		case <-s.crowded:
			s.limitCaches(false)
		}
	}
}

// limitCaches measures the store's memory and applies the limits of its caches.
func (s *Store) limitCaches(rebalance bool) {
	data, log, columns := s.data.Memory(), s.logs.Memory(), s.columns.Memory()
	s.budget.SetHeld(cachebudget.Held{
		Within: [2]int64{cachebudget.Rows: data.Versions, cachebudget.Columns: columns.Held},
		Other:  data.MemTables + log.MemTables + log.Blocks + s.limits.memoryCut.Load(),
	})
	if rebalance {
		s.budget.Rebalance([2]cachebudget.Usage{
			cachebudget.Rows:    {Bytes: data.Blocks, Missed: data.Missed},
			cachebudget.Columns: {Bytes: columns.Blocks, Missed: columns.Missed},
		})
	}
	s.columns.GiveBlocks() // before the block cache may grow
	s.data.LimitCache(s.budget.Limit(cachebudget.Rows))
}

// SetMemoryPressure makes the caches give up cacheCut bytes, in addition to what query operators use, and calls MakeRoom.
func (c *Cluster) SetMemoryPressure(cacheCut int64) {
	c.cacheCut.Store(cacheCut)
	c.MakeRoom()
}

// MakeRoom asks the stores to shrink their caches in favour of query operators now. It does not wait for them. Call it under memory
// pressure.
func (c *Cluster) MakeRoom() {
	for _, s := range c.stores {
		select {
		case s.crowded <- struct{}{}:
		default:
		}
	}
}
