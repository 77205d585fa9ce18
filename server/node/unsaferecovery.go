package node

import (
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
)

// applyRecoveryPlan carries out the placement driver's unsafe recovery plan for regions that have lost their quorum. It skips a
// region if the placement driver knows of replicas that can elect a leader. Those replicas have moved on, so the local one is stale
// and will be removed.
func (s *Store) applyRecoveryPlan(plan *pdpb.RecoveryPlan) {
	lost := plan.GetForceLeader().GetFailedStores()
	if len(lost) == 0 {
		return
	}
	outdated, err := s.salvageOutdated(lost)
	if err != nil {
		s.log.Warn("unsafe recovery: cannot check for replicas that have missed a split; retrying", "err", err)
		return
	}
	var orphans []*metapb.Region
	for _, region := range s.raft.Orphans(lost) {
		if outdated[region.Id] {
			continue
		}
		known, _, err := s.opts.PD.Region(s.ctx, region.StartKey)
		if err != nil {
			s.log.Warn("unsafe recovery: cannot look up a leaderless region; retrying", "region", region.Id, "err", err)
			return
		}
		if known == nil || raftstore.LacksMajority(known, lost) {
			orphans = append(orphans, region)
		}
	}
	if err := s.forsake(orphans, lost); err != nil {
		s.log.Warn("unsafe recovery: cannot report how complete the replicas are; retrying", "err", err)
	}
	for _, region := range plan.GetCreates() {
		if err := s.raft.Create(region); err != nil {
			s.log.Info("unsafe recovery: empty region not created", "region", region.Id, "err", err)
			continue
		}
		s.log.Warn("unsafe recovery: created an empty region to replace one that lost all replicas", "region", region.Id)
	}
}

// forsake forces regions to go on without the lost stores, once the placement driver has recorded up to when they are complete.
func (s *Store) forsake(regions []*metapb.Region, lost []uint64) error {
	if len(regions) == 0 {
		return nil
	}
	if err := s.reportComplete(regions); err != nil {
		return err
	}
	for _, region := range regions {
		s.raft.Forsake(region.Id, lost)
	}
	return nil
}
