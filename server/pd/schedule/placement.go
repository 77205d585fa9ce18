package schedule

import (
	"cmp"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// This file chooses the stores for a region's replicas. The checkers decide that a region gains or loses a replica, and this file
// decides on which store. The choice with the lower placement cost wins (see cost), and on a tie the emptier store. Balancing never
// increases the cost.

// location holds a store's values of the location labels, widest first. An empty value is unknown and counts as equal to any other.
type location []string

func locationOf(s *cluster.Store, labels []string) location {
	out := make(location, len(labels))
	for i, key := range labels {
		out[i] = s.Label(key)
	}
	return out
}

func (s location) isKnown() bool {
	return slices.ContainsFunc(s, func(v string) bool { return v != "" })
}

const (
	// unmetCost is the cost of each required replica that no store provides.
	unmetCost = 1_000_000_000
	// levelCost is the factor by which the cost grows with each further shared level, such as the rack in addition to the zone.
	levelCost = 32
)

// Proximity returns 0 for stores that differ in the widest label, and grows with each topology level that they share. Its arguments
// are their values of the location labels. Both replicas and placement drivers are placed so that its sum over their pairs is low.
func Proximity(a, b []string) int {
	n := 0
	for i := range min(len(a), len(b)) {
		if a[i] != "" && b[i] != "" && a[i] != b[i] {
			return n
		}
		n = max(1, n*levelCost)
	}
	return n
}

// cost returns the placement cost of replicas on the given stores. Unsatisfied rules dominate it. The remainder is the pairwise
// proximity of the stores, which measures poor isolation.
func (p planner) cost(stats *clusterStats, spec *cluster.Spec, stores []uint64) (n int) {
	if locations := p.locationsFor(stats, spec); locations != nil {
		for i, a := range stores {
			for _, b := range stores[:i] {
				n += Proximity(locations[a], locations[b])
			}
		}
	}
	if spec != nil {
		n += unmetCost * (spec.Voters() - spec.Met(p.storesOf(stores)))
	}
	return n
}

// locationsFor returns the locations of all stores under the labels that apply to spec, or nil if the stores have none of those
// labels.
func (p planner) locationsFor(stats *clusterStats, spec *cluster.Spec) map[uint64]location {
	if spec == nil || len(spec.LocationLabels) == 0 {
		return stats.locations[nil]
	}
	locations, known := stats.locations[spec]
	if !known {
		locations = p.locations(spec.LocationLabels)
		stats.locations[spec] = locations
	}
	return locations
}

// locations returns the locations of all stores under the given labels, or nil if no serving store has any of them.
func (p planner) locations(labels []string) map[uint64]location {
	locations, isLabeled := make(map[uint64]location, len(p.Stores)), false
	for id, s := range p.Stores {
		locations[id] = locationOf(s, labels)
		isLabeled = isLabeled || s.Serving() && locations[id].isKnown()
	}
	if !isLabeled {
		return nil
	}
	return locations
}

func (p planner) storesOf(ids []uint64) []*cluster.Store {
	out := make([]*cluster.Store, len(ids))
	for i, id := range ids {
		out[i] = p.Stores[id]
	}
	return out
}

// storeIDs returns the stores of a region's replicas, omitting the store except.
func storeIDs(r *cluster.Region, except uint64) []uint64 {
	ids := make([]uint64, 0, len(r.Meta.Peers)+1)
	for _, m := range r.Meta.Peers {
		if m.StoreId != except {
			ids = append(ids, m.StoreId)
		}
	}
	return ids
}

// candidateSet describes the best placement that the current stores offer for a spec.
type candidateSet struct {
	order []uint64 // stores that satisfy one of the spec's rules, emptiest first
	met   int      // how many of the required voters can be placed
	cost  int      // the cost of a greedy choice of stores
}

// candidates returns the candidateSet for spec. The result is cached in stats.
func (p planner) candidates(stats *clusterStats, spec *cluster.Spec) *candidateSet {
	if known := stats.candidates[spec]; known != nil {
		return known
	}
	out := &candidateSet{order: stats.order}
	want := p.cfg.MaxReplicas
	if spec != nil {
		want = spec.Voters()
		out.order = slices.DeleteFunc(slices.Clone(stats.order), func(id uint64) bool { return spec.Met(p.storesOf([]uint64{id})) == 0 })
	}
	var chosen []uint64
	for range min(want, len(out.order)) {
		best, least := uint64(0), 0
		for _, id := range out.order {
			if slices.Contains(chosen, id) {
				continue
			}
			if n := p.cost(stats, spec, append(chosen, id)); best == 0 || n < least {
				best, least = id, n
			}
		}
		chosen, out.cost = append(chosen, best), least
	}
	if out.met = len(chosen); spec != nil {
		out.met = spec.Met(p.storesOf(chosen))
	}
	stats.candidates[spec] = out
	return out
}

// wantedVoters returns how many voters a region should have: the number that its spec requires, as far as suitable stores exist.
// Existing voters are kept until others can replace them.
func (p planner) wantedVoters(r *cluster.Region) int {
	spec := p.Places.Of(r.Meta)
	if spec == nil {
		return max(p.WantedReplicas(p.View), min(p.cfg.MaxReplicas, p.remainingVoters(r)))
	}
	want, voters := spec.Voters(), 0
	for _, m := range r.Meta.Peers {
		if isVoter(m) {
			voters++
		}
	}
	return max(min(want, voters), p.candidates(p.stats(), spec).met, 1)
}

// remainingVoters counts the voters on stores that have not left the cluster. A region keeps them even if too few stores are Up.
func (p planner) remainingVoters(r *cluster.Region) (n int) {
	for _, m := range r.Meta.Peers {
		if s := p.Stores[m.StoreId]; isVoter(m) && s != nil && s.Meta.State != metapb.StoreState_Tombstone {
			n++
		}
	}
	return n
}

// chooseStore returns the store for a new replica that replaces the one on from or, if from is 0, is added. It returns 0 if there
// is none. Placement rules are strict: it never chooses a store that does not help to satisfy them. It chooses a slow store
// only if there is no other.
func (p planner) chooseStore(r *cluster.Region, from uint64) uint64 {
	if to := p.chooseStoreAmong(r, from, (*cluster.Store).Accepts); to != 0 {
		return to
	}
	return p.chooseStoreAmong(r, from, (*cluster.Store).Available)
}

func (p planner) chooseStoreAmong(r *cluster.Region, from uint64, eligible func(*cluster.Store) bool) (best uint64) {
	stats, spec := p.stats(), p.Places.Of(r.Meta)
	others := storeIDs(r, from)
	met := 0
	if spec != nil {
		met = spec.Met(p.storesOf(others))
	}
	var least int
	var fullness float64
	var roomy bool
	for _, id := range p.candidates(stats, spec).order {
		s := p.Stores[id]
		if s == nil || !p.Connected(s) || !eligible(s) || r.IsOn(id) {
			continue
		}
		room := p.hasRoom(id, r)
		if free, ok := p.free(id); !room && ok && r.Size > free/2 {
			continue
		}
		with := append(others, id)
		if spec != nil && spec.Met(p.storesOf(with)) == met {
			continue
		}
		n, f := p.cost(stats, spec, with), -stats.score(r.Weight(), p.weightOf(stats, id))
		isBetter := cmp.Or(cmp.Compare(least, n), CompareBool(room, roomy)) > 0 ||
			n == least && room == roomy && better(f, id, fullness, best)
		if best == 0 || isBetter {
			best, least, fullness, roomy = id, n, f, room
		}
	}
	return best
}

// CompareBool orders false before true.
func CompareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// chooseSurplus returns the voter to remove from a region that has too many. In order, it prefers a lost voter that is not up to
// date, one that has been down for a while, any other lost voter, the source of the region's move, the worst placed, and the one on
// the fullest store.
func (p planner) chooseSurplus(r *cluster.Region) (worst *metapb.Peer) {
	stats, spec := p.stats(), p.Places.Of(r.Meta)
	rank := func(m *metapb.Peer) (urgency, cost int, fullness float64) {
		switch mv := p.moves[r.Meta.Id]; {
		case p.IsLost(r, m) && !p.IsUpToDate(r, m):
			urgency = 4
		case r.DownFor(m) > p.cfg.OperatorTimeout:
			urgency = 3
		case p.IsLost(r, m):
			urgency = 2
		case mv != nil && mv.from == m.StoreId:
			urgency = 1
		}
		if s := p.Stores[m.StoreId]; s != nil {
			fullness = stats.score(cluster.Weight{}, p.weightOf(stats, m.StoreId))
		}
		return urgency, p.cost(stats, spec, storeIDs(r, m.StoreId)), fullness
	}
	voters := slices.DeleteFunc(slices.Clone(r.Meta.Peers), func(m *metapb.Peer) bool { return !isVoter(m) })
	return slices.MaxFunc(voters, func(a, b *metapb.Peer) int {
		ua, ca, fa := rank(a)
		ub, cb, fb := rank(b)
		return cmp.Or(cmp.Compare(ua, ub), cmp.Compare(cb, ca), cmp.Compare(fa, fb), cmp.Compare(b.StoreId, a.StoreId))
	})
}

// keepsPlacement reports whether moving a replica between two stores does not increase the region's placement cost.
func (p planner) keepsPlacement(stats *clusterStats, spec *cluster.Spec, r *cluster.Region, from, to uint64) bool {
	if spec == nil && p.locationsFor(stats, nil) == nil {
		return true
	}
	return p.cost(stats, spec, append(storeIDs(r, from), to)) <= p.cost(stats, spec, storeIDs(r, 0))
}

// placeReplica moves a replica that violates the region's placement rules or is poorly isolated from another replica.
func (p planner) placeReplica(r *cluster.Region) *operator {
	stats, spec := p.stats(), p.Places.Of(r.Meta)
	if spec == nil && p.locationsFor(stats, nil) == nil || !p.isHealthy(r) {
		return nil
	}
	least := p.cost(stats, spec, storeIDs(r, 0))
	if least <= p.candidates(stats, spec).cost {
		return nil
	}
	var from, to uint64
	for _, id := range p.candidates(stats, spec).order {
		s := p.Stores[id]
		if s == nil || !p.canReceive(id, s, r) || !p.mayMove(r, id) {
			continue
		}
		for _, m := range r.Meta.Peers {
			n := p.cost(stats, spec, append(storeIDs(r, m.StoreId), id))
			if n < least || n == least && to == id && from == r.Leader.StoreId {
				from, to, least = m.StoreId, id, n
			}
		}
	}
	if to == 0 {
		return p.promoteForMisplacedVoter(r)
	}
	return p.moveReplica("place-replica", from, to)
}

// mayLeadAt reports whether a leader on the store satisfies the region's placement rules as well as a leader on any other of its
// stores.
func (p planner) mayLeadAt(r *cluster.Region, store uint64) bool {
	return p.mayLeadAmong(r, storeIDs(r, 0), store)
}

// mayLeadAmong is mayLeadAt for a region whose replicas would be on the stores ids.
func (p planner) mayLeadAmong(r *cluster.Region, ids []uint64, store uint64) bool {
	spec := p.Places.Of(r.Meta)
	if spec == nil {
		return true
	}
	stores, most := p.storesOf(ids), 0
	for i := range stores {
		most = max(most, spec.MetWithLeader(stores, i))
	}
	return spec.MetWithLeader(stores, slices.Index(ids, store)) == most
}

// placeLeader transfers leadership to a store that the region's placement rules prefer.
func (p planner) placeLeader(r *cluster.Region) *operator {
	if p.mayLeadAt(r, r.Leader.StoreId) {
		return nil
	}
	if to := p.successor(r); to != nil && p.mayLeadAt(r, to.StoreId) {
		return transferLeader("place-leader", to)
	}
	return nil
}
