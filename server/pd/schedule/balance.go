package schedule

import "github.com/scree-db/scree/server/pd/cluster"

// isHealthy reports whether all replicas are up-to-date voters on stores that are not stopping, and the region is not in a
// flashback. Optional moves, such as balancing, require this.
func (p planner) isHealthy(r *cluster.Region) bool {
	for _, m := range r.Meta.Peers {
		if !p.IsUpToDate(r, m) || p.Stores[m.StoreId].Stats.GetIsStopping() {
			return false
		}
	}
	return !r.Meta.IsInFlashback
}

// relieveLowSpace moves a replica from a nearly full disk to the store with the most free space. After the move, the target must
// still have more free space than the source, or the next move could reverse it.
func (p planner) relieveLowSpace(r *cluster.Region) *operator {
	for _, m := range r.Meta.Peers {
		if r.Size == 0 || !p.isNearlyFull(m.StoreId) || !p.isHealthy(r) {
			continue
		}
		left := p.Stores[m.StoreId].Stats.GetAvailable() + uint64(-min(p.influence[m.StoreId].held.Bytes, 0))
		stats, spec := p.stats(), p.Places.Of(r.Meta)
		var best uint64
		var most float64
		for id, s := range p.Stores {
			free, ok := p.free(id)
			if ok && p.canReceive(id, s, r) && free > left+2*r.Size && better(float64(free), id, most, best) &&
				p.keepsPlacement(stats, spec, r, m.StoreId, id) {
				best, most = id, float64(free)
			}
		}
		if best != 0 && left < lowSpace(p.Stores[m.StoreId]) && p.mayCopy(r, best, copiesMax/2) {
			return p.moveReplica("relieve-store", m.StoreId, best)
		}
	}
	return nil
}

// canReceive reports whether a store can receive a replica of the region in an optional move.
func (p planner) canReceive(id uint64, s *cluster.Store, r *cluster.Region) bool {
	return p.Connected(s) && s.Accepts() && !r.IsOn(id) && p.hasRoom(id, r)
}

// balanceReplica moves a replica to another store if that improves the balance. It tries the emptiest stores first. keepLeader
// excludes the leader's replica.
func (p planner) balanceReplica(r *cluster.Region, keepLeader bool) *operator {
	if len(p.Stores) <= len(r.Meta.Peers) || !p.isHealthy(r) {
		return nil
	}
	stats, spec := p.stats(), p.Places.Of(r.Meta)
	fullest := 0.0
	for _, m := range r.Meta.Peers {
		fullest = max(fullest, stats.score(cluster.Weight{}, p.weightOf(stats, m.StoreId)))
	}
	isBusy := false
	for _, id := range p.candidates(stats, spec).order {
		s := p.Stores[id]
		if s == nil || !p.canReceive(id, s, r) {
			continue
		}
		score := stats.score(cluster.Weight{}, p.weightOf(stats, id))
		if score >= fullest || isBusy && score >= stats.mean { // the target would have to pass the replica on again
			return nil
		}
		from := p.chooseSource(stats, spec, r, id, keepLeader)
		switch {
		case from == 0:
			continue
		case !p.mayMove(r, id):
			isBusy = true
			continue
		}
		return p.moveReplica("balance-replica", from, id)
	}
	return nil
}

// chooseSource returns the store whose replica it is most beneficial to move to the store to, or 0 if no move is beneficial. On a
// tie it prefers a follower's store.
func (p planner) chooseSource(
	stats *clusterStats, spec *cluster.Spec, r *cluster.Region, to uint64, keepLeader bool,
) (from uint64) {
	most, target := 0.0, p.weightOf(stats, to)
	for _, m := range r.Meta.Peers {
		if keepLeader && m.StoreId == r.Leader.StoreId {
			continue
		}
		gain := stats.gain(r.Weight(), p.weightOf(stats, m.StoreId), target)
		isBetter := gain > most || gain == most && from != 0 && from == r.Leader.StoreId
		if gain > 0 && isBetter && p.keepsPlacement(stats, spec, r, m.StoreId, to) {
			from, most = m.StoreId, gain
		}
	}
	return from
}
