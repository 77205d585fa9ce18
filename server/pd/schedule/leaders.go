package schedule

import (
	"cmp"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// evictLeader transfers leadership away from a slow store.
func (p planner) evictLeader(r *cluster.Region) *operator {
	if s := p.Stores[r.Leader.StoreId]; s == nil || !s.Slow {
		return nil
	}
	return p.transferToSuccessor(r, "evict-slow-store")
}

// transferToSuccessor returns a leader transfer to the region's successor, or nil if it has none.
func (p planner) transferToSuccessor(r *cluster.Region, desc string) *operator {
	if to := p.successor(r); to != nil {
		return transferLeader(desc, to)
	}
	return nil
}

// transferForRemoval returns a leader transfer away from a replica that must be removed, to a slow store if no other may lead.
func (p planner) transferForRemoval(r *cluster.Region, desc string) *operator {
	if to := cmp.Or(p.successor(r), p.successorAmong(r, p.mayLeadAsLastResort)); to != nil {
		return transferLeader(desc, to)
	}
	return nil
}

// balanceLeader transfers leadership to the region's successor if that improves the leader balance.
func (p planner) balanceLeader(r *cluster.Region) *operator {
	to := p.successor(r)
	if to == nil || !p.mayTransfer(r.Leader.StoreId, to.StoreId) || !p.mayLeadAt(r, to.StoreId) {
		return nil
	}
	leaderWeight := func(store uint64) storeWeight { return storeWeight{p.led(store), 1} }
	if p.stats().leaders.gain(r.Weight(), leaderWeight(r.Leader.StoreId), leaderWeight(to.StoreId)) <= 0 {
		return nil
	}
	return transferLeader("balance-leader", to)
}

// successor returns the eligible follower whose store has the lowest leader weight, or nil if there is none. It prefers a follower
// that the placement rules allow to lead, and skips the replica that a running move will remove.
func (p planner) successor(r *cluster.Region) *metapb.Peer { return p.successorAmong(r, p.MayLead) }

func (p planner) successorAmong(r *cluster.Region, eligible func(*cluster.Region, *metapb.Peer) bool) (best *metapb.Peer) {
	leaving := uint64(0)
	if m := p.moves[r.Meta.Id]; m != nil {
		leaving = m.from
	}
	stats, least, isWanted := p.stats(), 0.0, false
	for _, m := range r.Meta.Peers {
		if m.Id == r.Leader.Id || m.StoreId == leaving || !eligible(r, m) {
			continue
		}
		n, wanted := -stats.leaders.score(r.Weight(), storeWeight{p.led(m.StoreId), 1}), p.mayLeadAt(r, m.StoreId)
		if best == nil || wanted && !isWanted || wanted == isWanted && better(n, m.StoreId, least, best.StoreId) {
			best, least, isWanted = m, n, wanted
		}
	}
	return best
}
