package node

import (
	"context"
	"time"
)

// shrinkCaches shrinks the store's caches by the memory that query operators use. It does so periodically and whenever
// Cluster.MakeRoom is called, until ctx is done.
func (s *Store) shrinkCaches(ctx context.Context) {
	if s.operators == nil {
		return
	}
	ticker := time.NewTicker(healthEvery)
	defer ticker.Stop()
	for {
		s.columns.GiveBlocks()
		s.data.YieldCache(s.operators() + s.limits.blockCacheCut.Load())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-s.crowded:
		}
	}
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
