package schedule

import "github.com/scree-db/scree/server/pd/cluster"

// mayMove reports whether nothing is wrong with the region: only then it is moved without need.
func (p plan) mayMove(r *cluster.Region) bool {
	for _, m := range r.Meta.Peers {
		if !p.IsUpToDate(r, m) || p.Stores[m.StoreId].Stats.GetIsStopping() {
			return false
		}
	}
	return !r.Meta.IsInFlashback
}

// relieveStore moves a replica off a disk that is nearly full, to the store where the most is free. That must be more than will be on the
// disk that it leaves, or the next move could go back.
func (p plan) relieveStore(r *cluster.Region) *operator {
	for _, m := range r.Meta.Peers {
		if r.Size == 0 || !p.isNearlyFull(m.StoreId) || !p.mayMove(r) {
			continue
		}
		left := p.Stores[m.StoreId].Stats.GetAvailable() + uint64(-min(p.traffic[m.StoreId].held.Bytes, 0))
		all, spec := p.survey(), p.Places.Of(r.Meta)
		var best uint64
		var most float64
		for id, s := range p.Stores {
			free, ok := p.free(id)
			if ok && p.takes(id, s, r) && free > left+2*r.Size && better(float64(free), id, most, best) && p.suits(all, spec, r, m.StoreId, id) {
				best, most = id, float64(free)
			}
		}
		if best != 0 && left < lowSpace(p.Stores[m.StoreId]) && p.mayCopy(r, best, copiesMax/2) {
			return p.moveReplica("relieve-store", m.StoreId, best)
		}
	}
	return nil
}

// takes reports whether a store can get a replica of the region that it does not need to have.
func (p plan) takes(id uint64, s *cluster.Store, r *cluster.Region) bool {
	return p.Connected(s) && s.Accepts() && !r.IsOn(id) && p.hasRoom(id, r)
}

// balanceReplica moves a replica to another store where that makes the cluster more even. It looks at the emptiest stores first.
func (p plan) balanceReplica(r *cluster.Region, keepLeader bool) *operator {
	if len(p.Stores) <= len(r.Meta.Peers) || !p.mayMove(r) {
		return nil
	}
	all, spec := p.survey(), p.Places.Of(r.Meta)
	fullest := 0.0
	for _, m := range r.Meta.Peers {
		fullest = max(fullest, all.fill(cluster.Weight{}, p.heap(all, m.StoreId)))
	}
	isBusy := false
	for _, id := range p.prospect(all, spec).order {
		s := p.Stores[id]
		if s == nil || !p.takes(id, s, r) {
			continue
		}
		fill := all.fill(cluster.Weight{}, p.heap(all, id))
		if fill >= fullest || isBusy && fill >= all.mean { // then it would have to give to others what it gets
			return nil
		}
		from := p.chooseGiver(all, spec, r, id, keepLeader)
		switch {
		case from == 0:
			continue
		case !p.mayCopy(r, id, copiesMax/2):
			isBusy = true
			continue
		}
		return p.moveReplica("balance-replica", from, id)
	}
	return nil
}

// chooseGiver is the store that gains the most by giving its replica to another one, 0 if none does. Of equals it is one that does not lead.
func (p plan) chooseGiver(all *survey, spec *cluster.Spec, r *cluster.Region, to uint64, keepLeader bool) (from uint64) {
	most, taker := 0.0, p.heap(all, to)
	for _, m := range r.Meta.Peers {
		if keepLeader && m.StoreId == r.Leader.StoreId {
			continue
		}
		gain := all.gain(r.Weight(), p.heap(all, m.StoreId), taker)
		isBetter := gain > most || gain == most && from != 0 && from == r.Leader.StoreId
		if gain > 0 && isBetter && p.suits(all, spec, r, m.StoreId, to) {
			from, most = m.StoreId, gain
		}
	}
	return from
}
