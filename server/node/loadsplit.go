package node

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage"
)

// loadSplitInterval is how often regions are checked for load-based splits.
const loadSplitInterval = time.Second

// splitHotRegions performs load-based splits until ctx is done. The placement driver then spreads the resulting regions over the
// stores. A region with a single replica is not split, because no other store could serve a part of it.
func (s *Store) splitHotRegions(ctx context.Context) {
	ticker := clock.NewTicker(loadSplitInterval)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now := time.Now()
		seconds := now.Sub(last).Seconds()
		splits := s.load.Splits(seconds, s.opts.demand.rates(seconds))
		last = now
		for _, split := range splits {
			r, ok := s.raft.Region(split.Region)
			if !ok || !r.IsLeader || len(r.Region.GetPeers()) < 2 {
				continue
			}
			at := storage.Region{ID: split.Region, Epoch: r.Region.RegionEpoch, Term: r.Term}
			if _, err := s.raft.SplitRegion(ctx, at, [][]byte{split.Key}); err != nil {
				s.log.Info("load-based split failed", "region", split.Region, "err", err)
				continue
			}
			s.log.Info("load-based split completed", "region", split.Region)
		}
	}
}

// leads reports whether this store has the leader of a region.
func (s *Store) leads(regionID uint64) bool {
	r, ok := s.raft.Region(regionID)
	return ok && r.IsLeader
}
