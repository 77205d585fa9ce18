package node

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

const (
	// loadSplitInterval is how often regions are checked for load-based splits.
	loadSplitInterval = time.Second
	// A complete sample of commits is examined after alignInterval. An incomplete one is discarded after alignSampleAge, because so
	// light a workload is not colocated either.
	alignInterval, alignSampleAge = 10 * time.Second, 10 * time.Minute
)

// splitHotRegions performs load-based splits until ctx is done. The placement driver then spreads the resulting regions over the
// stores.
func (s *Store) splitHotRegions(ctx context.Context) {
	ticker := clock.NewTicker(loadSplitInterval)
	defer ticker.Stop()
	applying := s.raft.NewApplyMonitor()
	for last, sampled := time.Now(), time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now := time.Now()
		seconds, saturated := now.Sub(last).Seconds(), applying.Bottlenecks(now.Sub(last))
		last = now
		for _, split := range s.load.Splits(seconds, s.opts.demand.rates(seconds), saturated) {
			if split.Saturated {
				s.splitLedRegion(ctx, "split for a saturated apply loop", split.Region, [][]byte{split.Key})
			} else if s.isReplicated(split.Region) {
				s.splitLedRegion(ctx, "load-based split", split.Region, [][]byte{split.Key})
			}
		}
		if d, age := s.opts.demand, now.Sub(sampled); d != nil && (age >= alignSampleAge || age >= alignInterval && d.aligner.IsFull()) {
			s.alignRegions(ctx, &d.aligner)
			sampled = time.Now()
		}
	}
}

// alignRegions splits the regions that keep the node's commits from being colocated in several groups.
func (s *Store) alignRegions(ctx context.Context, a *hotspot.Aligner) {
	for region, keys := range a.Splits(func(id uint64) bool { return s.load.MaySplit() && s.leads(id) }) {
		for i, key := range keys {
			keys[i] = mvcc.EncodeKey(key)
		}
		if s.isReplicated(region) {
			s.splitLedRegion(ctx, "split for colocation", region, keys)
		}
	}
}

// isReplicated reports whether a region has several replicas. Otherwise no other store could serve a part of it.
func (s *Store) isReplicated(regionID uint64) bool {
	r, ok := s.raft.Region(regionID)
	return ok && len(r.Region.GetPeers()) > 1
}

// splitLedRegion splits a region if this store leads it. It fails if the region has lost one of the keys since they were sampled.
func (s *Store) splitLedRegion(ctx context.Context, what string, id uint64, keys [][]byte) {
	r, ok := s.raft.Region(id)
	if !ok || !r.IsLeader {
		return
	}
	if _, err := s.raft.SplitRegion(ctx, storage.Region{ID: id, Epoch: r.Region.RegionEpoch, Term: r.Term}, keys); err != nil {
		s.log.Info(what+" failed", "region", id, "err", err)
		return
	}
	s.log.Info(what+" completed", "region", id)
}

// leads reports whether this store has the leader of a region.
func (s *Store) leads(regionID uint64) bool {
	r, ok := s.raft.Region(regionID)
	return ok && r.IsLeader
}
