package schedule

import (
	"slices"
	"time"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Scattering spreads a group of related regions, such as those of one table, over all stores. Balancing considers only the totals
// of each store, and may leave a new table where it was created. When a region is scattered, it is assigned the stores and the
// leader where its group has the fewest so far. Its replicas then move there step by step.

// ScatterDesc is the operator description of a region that is being scattered. Clients wait until it changes.
const ScatterDesc = "scatter-region"

const (
	// scatterTimeout is the time after which a region is subject to balancing again, whether or not it has reached its stores.
	scatterTimeout = 5 * time.Minute
	// groupTimeout is how long a group's counts are kept after their last use.
	groupTimeout = 5 * time.Minute
)

// group counts the replicas and leaders of a scatter group that were assigned to each store.
type group struct {
	held, led map[uint64]int
	used      time.Time
}

// scatter is the target placement of a region that is being scattered, or moved because it is hot.
type scatter struct {
	desc       string
	stores     []uint64
	leader     uint64
	since      time.Time
	storeCount int  // number of stores when the target was chosen
	isOver     bool // the target was reached or is unreachable
}

// Scatter schedules a region to be spread over the stores as a member of the named group. ok is false if the region is unhealthy
// and therefore stays in place.
func (s *Scheduler) Scatter(v *cluster.View, r *cluster.Region, name string) (ok bool) {
	p := planner{v, s}
	r = p.votersOf(r)
	if r.Leader == nil || !p.isHealthy(r) {
		return false
	}
	g, t := s.group(name, v.Now), &scatter{desc: ScatterDesc, stores: storeIDs(r, 0), since: v.Now, storeCount: len(v.Stores)}
	for i := range t.stores {
		t.stores[i] = p.scatterReplica(r, t.stores, i, g)
		g.held[t.stores[i]]++
	}
	for _, id := range t.stores {
		isLess := g.led[id] < g.led[t.leader] || g.led[id] == g.led[t.leader] && id == r.Leader.StoreId
		if p.mayLeadAmong(r, t.stores, id) && !p.isEvicted(id) && (t.leader == 0 || isLess) {
			t.leader = id
		}
	}
	g.led[t.leader]++
	t.isOver = t.leader == r.Leader.StoreId && !slices.ContainsFunc(t.stores, func(id uint64) bool { return r.PeerOn(id) == nil })
	s.scatters[r.Meta.Id] = t
	v.Affinities.Drop(r.Meta.Id)
	return true
}

// isScatterRequested reports whether a client is waiting for a region to be scattered.
func (s *Scheduler) isScatterRequested(region uint64) bool {
	return s.isScattering(region) && s.scatters[region].desc == ScatterDesc
}

// isScattering reports whether a region is still moving to its scatter target.
func (s *Scheduler) isScattering(region uint64) bool {
	t := s.scatters[region]
	return t != nil && !t.isOver
}

// group returns the named group, creating it if necessary. Regions that are scattered without a name at about the same time form
// one group.
func (s *Scheduler) group(name string, now time.Time) *group {
	for old, g := range s.groups {
		if now.Sub(g.used) > groupTimeout {
			delete(s.groups, old)
		}
	}
	g := s.groups[name]
	if g == nil {
		g = &group{held: make(map[uint64]int), led: make(map[uint64]int)}
		s.groups[name] = g
	}
	g.used = now
	return g
}

// scatterReplica returns the target for the replica on stores[i]: the store where the group has the fewest replicas, among those
// that do not increase the placement cost.
func (p planner) scatterReplica(r *cluster.Region, stores []uint64, i int, g *group) uint64 {
	stats, spec := p.stats(), p.Places.Of(r.Meta)
	now, best := p.cost(stats, spec, stores), stores[i]
	with := slices.Clone(stores)
	for _, id := range p.candidates(stats, spec).order {
		s := p.Stores[id]
		if s == nil || g.held[id] >= g.held[best] || slices.Contains(stores, id) || !p.canReceive(id, s, r) {
			continue
		}
		if with[i] = id; p.cost(stats, spec, with) <= now {
			best = id
		}
	}
	return best
}

// scatterRegion returns the next step for a region that is being scattered. mayBalance is false while balancing must leave the
// region alone, because it would undo the scattering. That protection ends early if the number of stores changes after the target
// was reached.
func (p planner) scatterRegion(r *cluster.Region) (op *operator, mayBalance bool) {
	t := p.scatters[r.Meta.Id]
	switch {
	case t == nil:
		return nil, true
	case p.Now.Sub(t.since) > scatterTimeout, t.isOver && len(p.Stores) != t.storeCount,
		t.desc == hotDesc && !t.isOver && p.isPaused(BalanceHotRegion):
		delete(p.scatters, r.Meta.Id)
		return nil, true
	case t.isOver:
		return nil, false
	}
	var to uint64
	for _, id := range t.stores {
		if s := p.Stores[id]; r.PeerOn(id) == nil && s != nil && p.canReceive(id, s, r) {
			to = id
		}
	}
	if to != 0 {
		for _, m := range r.Meta.Peers {
			if !slices.Contains(t.stores, m.StoreId) {
				if !p.isHealthy(r) || !p.mayCopy(r, to, copiesMax) {
					return nil, false
				}
				return p.moveReplica(t.desc, m.StoreId, to), false
			}
		}
	}
	if m := r.PeerOn(t.leader); m != nil && m.Id != r.Leader.Id && p.MayLead(r, m) {
		if t.desc == ScatterDesc { // a client waits for it
			return transferLeader(t.desc, m), false
		}
		return transferLeader(t.desc, m), false
	}
	t.isOver = true
	return nil, false
}
