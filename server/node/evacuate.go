package node

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/scree-db/scree/raftstore"
)

const (
	// evacuationMax bounds how long a stop waits for other stores to take over. Service managers kill after 10 s or more.
	evacuationMax = 8 * time.Second
	// evacuationStep is how long not one leader may move before the store stops with the rest: the other stores may be
	// stopping too.
	evacuationStep = time.Second
)

// evacuate has other stores lead the store's regions, so that nobody waits for elections when it stops, and answers the calls
// that have begun.
func (s *Store) evacuate() {
	regions := s.raft.Regions()
	if len(regions) > 0 && !slices.ContainsFunc(regions, func(r raftstore.RegionStatus) bool { return len(r.Region.GetPeers()) > 1 }) {
		return // nobody can take over
	}
	ctx, cancel := context.WithTimeout(s.ctx, evacuationMax)
	defer cancel()
	s.announceStop(ctx)
	if left := s.moveLeaders(ctx); left > 0 {
		s.log.Warn("stopping before all leaders were transferred", "regions", left)
		return
	}
	if left := s.inFlight.drain(ctx); left > 0 {
		s.log.Warn("stopping with requests in progress", "requests", left)
	}
}

// moveLeaders gives up leadership as long as that makes progress. It returns for how many regions it did not.
func (s *Store) moveLeaders(ctx context.Context) int {
	for before := math.MaxInt; ; {
		step, cancel := context.WithTimeout(ctx, evacuationStep)
		left := s.raft.EvacuateLeaders(step)
		cancel()
		if left == 0 || left >= before || ctx.Err() != nil {
			return left
		}
		before = left
	}
}

// announceStop tells the placement driver, which would order leaders back to the store.
func (s *Store) announceStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, evacuationStep)
	defer cancel()
	health := s.raft.Health()
	health.Leaving = true
	if _, err := s.heartbeat(ctx, health); err != nil {
		s.log.Warn("cannot announce the stop to the placement driver", "err", err)
	}
}
