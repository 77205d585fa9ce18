package schedule

import "github.com/scree-db/scree/server/pd/cluster"

// This file makes leaders follow the workload: a region that one node's sessions use is led by that node's store, which they call
// without a round trip. cluster.Affinities decides which regions these are. The balancers leave their leaders alone.

const affinityDesc = "follow-workload"

// affinityOf returns the store that should lead a region for its workload, or 0 if there is none or the store cannot.
func (p planner) affinityOf(r *cluster.Region) uint64 {
	store := p.Affinities.Of(p.Now, r.Meta.Id)
	if store == 0 || p.isPaused(FollowWorkload) {
		return 0
	}
	if p.canLead(r, store) || p.Stores[store] != nil && p.mayFollowWithReplica(r, store) {
		return store
	}
	return 0
}

// mayFollowWithReplica reports whether a region is worth copying to a store that has no replica of it.
func (p planner) mayFollowWithReplica(r *cluster.Region, store uint64) bool {
	return p.isHeavy(p.Loads.Of(r.Meta.Id)) && !p.isPaused(BalanceRegion) && p.canMoveLeaderReplica(r, store)
}

// followWorkload returns the next step that makes store the region's leader, or nil if there is none to take now.
func (p planner) followWorkload(r *cluster.Region, store uint64) *operator {
	delete(p.scatters, r.Meta.Id)
	switch from, peer := r.Leader.StoreId, r.PeerOn(store); {
	case from == store:
	case peer != nil && p.mayTransfer(from, store):
		return transferLeader(affinityDesc, peer)
	case peer == nil && p.isHealthy(r) && p.mayMove(r, store):
		return p.moveReplica(affinityDesc, from, store)
	}
	return nil
}
