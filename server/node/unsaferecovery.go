package node

import (
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
)

// applyRecoveryPlan carries out the placement driver's unsafe recovery plan for regions that have lost their quorum. It skips a
// region if the placement driver knows of replicas that can elect a leader. Those replicas have moved on, so the local one is stale
// and will be removed.
func (s *Store) applyRecoveryPlan(plan *pdpb.RecoveryPlan) {
	lost := plan.GetForceLeader().GetFailedStores()
	for _, region := range s.raft.Orphans(lost) {
		known, _, err := s.opts.PD.Region(s.ctx, region.StartKey)
		if err != nil {
			s.log.Warn("unsafe recovery: cannot look up a leaderless region; retrying", "region", region.Id, "err", err)
			return
		}
		if known == nil || raftstore.LacksMajority(known, lost) {
			s.raft.Forsake(region.Id, lost)
		}
	}
	for _, region := range plan.GetCreates() {
		if err := s.raft.Create(region); err != nil {
			s.log.Info("unsafe recovery: empty region not created", "region", region.Id, "err", err)
			continue
		}
		s.log.Warn("unsafe recovery: created an empty region to replace one that lost all replicas", "region", region.Id)
	}
}
