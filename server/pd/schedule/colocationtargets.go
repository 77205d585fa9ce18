package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/colocate"
)

// This file chooses the targets of groups. A group starts from its previous target, or from where most of its regions are. It then
// moves only if that clearly improves the balance: its leader by load, and its followers by load and size.
//
// The balance of leaders does not depend on that of followers, and each change lowers a sum of squares, so balancing terminates.

// groupTolerance is the tolerated gap between the loads of two stores, as a fraction of their mean.
const groupTolerance = 0.15

// placedGroup is a group during placeGroups.
type placedGroup struct {
	*target
	regions []*cluster.Region // not empty
	spec    *cluster.Spec
	load    float64
	weight  cluster.Weight
	fresh   bool   // its regions have yet to be brought together, so a change of the target costs little
	user    uint64 // the store of the node whose sessions use most of its regions, or 0
}

// groupStore is a store as it will be when all groups have reached their targets.
type groupStore struct {
	id          uint64
	led, copies float64 // the load of the groups that it leads, and of all of which it has a replica
	held        storeWeight
	arrivals    int // replicas that the groups which do not wait have yet to bring
	mayLead     bool
}

type groupPlacer struct {
	planner
	stats       *clusterStats
	byID        map[uint64]*groupStore
	open        []*groupStore // the stores that accept replicas
	led, copies float64       // the sums over all stores
}

// placeGroups returns the target of each region in groups. interval is the time until the next call.
func (p planner) placeGroups(groups []colocate.Group, usage map[uint64]cluster.Usage, interval time.Duration) map[uint64]*target {
	b := &groupPlacer{planner: p, stats: p.stats(), byID: make(map[uint64]*groupStore)}
	for _, id := range slices.Sorted(slices.Values(b.stats.order)) {
		if s := p.Stores[id]; s != nil && p.Connected(s) && s.Accepts() {
			b.open = append(b.open, b.store(id))
			b.store(id).mayLead = !p.isEvicted(id)
		}
	}
	var placed []*placedGroup
	for _, group := range groups {
		if g := b.locate(group, usage); g != nil {
			placed = append(placed, g)
			b.count(g)
		}
	}
	targets := make(map[uint64]*target, len(p.colocation.targets))
	for _, g := range placed {
		b.chooseLeader(g)
	}
	for _, g := range placed {
		for moved := b.moveFollower(g); moved && g.fresh; {
			moved = b.moveFollower(g)
		}
		if invariants.Enabled && !slices.Contains(g.stores, g.leader) {
			invariants.Failf("store %d is to lead a group on the stores %v", g.leader, g.stores)
		}
		for _, r := range g.regions {
			targets[r.Meta.Id] = g.target
		}
	}
	patrol := time.Duration(min(p.Regions.Len()/patrolMin, patrolRounds)) * time.Second // until it has seen all regions
	b.queueMoves(placed, int((interval+2*patrol)/moveInterval))
	return targets
}

func (b *groupPlacer) store(id uint64) *groupStore {
	s := b.byID[id]
	if s == nil {
		s = &groupStore{id: id, held: storeWeight{b.Regions.Held(id), 1}}
		if b.Stores[id] != nil {
			s.held.share = b.weightOf(b.stats, id).share
		}
		b.byID[id] = s
	}
	return s
}

// locate returns a group with its initial target, or nil if its regions are gone.
func (b *groupPlacer) locate(group colocate.Group, usage map[uint64]cluster.Usage) *placedGroup {
	g, users := &placedGroup{load: group.Load}, map[uint64]int{}
	for _, id := range group.Regions {
		if r := b.Regions.Get(id); r != nil && r.Leader != nil {
			g.regions, g.weight = append(g.regions, r), g.weight.Add(r.Weight(), 1)
		}
		if users[usage[id].Store]++; users[usage[id].Store] > len(group.Regions)/2 {
			g.user = usage[id].Store
		}
	}
	if len(g.regions) == 0 {
		return nil
	}
	g.spec = b.Places.Of(g.regions[0].Meta)
	best := slices.MinFunc(b.candidateTargets(g), func(x, y candidateTarget) int {
		return cmp.Or(cmp.Compare(x.defects, y.defects), cmp.Compare(x.cost, y.cost), cmp.Compare(y.aimed, x.aimed),
			cmp.Compare(y.present, x.present))
	})
	g.target, g.fresh = &best.target, best.aimed == 0 && best.present < len(g.regions)
	return g
}

// candidateTarget is a placement that regions of a group have, or have had as their target.
type candidateTarget struct {
	target
	defects, cost  int
	aimed, present int // regions
}

// candidateTargets includes the places to which repairs and placement rules have moved single regions. The group follows those.
func (b *groupPlacer) candidateTargets(g *placedGroup) (list []candidateTarget) {
	find := func(stores []uint64, leader uint64) *candidateTarget {
		slices.Sort(stores)
		at := slices.IndexFunc(list, func(c candidateTarget) bool { return c.leader == leader && slices.Equal(c.stores, stores) })
		if at < 0 {
			c := candidateTarget{target: target{stores: stores, leader: leader}}
			c.defects, c.cost = b.defects(g, stores), b.cost(b.stats, g.spec, stores)
			at, list = len(list), append(list, c)
		}
		return &list[at]
	}
	for _, r := range g.regions {
		if t := b.colocation.targets[r.Meta.Id]; t != nil {
			find(slices.Clone(t.stores), t.leader).aimed++
		}
		voters := slices.DeleteFunc(storeIDs(r, r.Leader.StoreId), func(id uint64) bool { return !isVoter(r.PeerOn(id)) })
		find(append(voters, r.Leader.StoreId), r.Leader.StoreId).present++
	}
	return list
}

// defects counts the stores that are missing or surplus, or that other checkers are emptying.
func (b *groupPlacer) defects(g *placedGroup, stores []uint64) int {
	wanted := b.wantedVoters(g.regions[0])
	n := max(wanted-len(stores), len(stores)-wanted)
	for _, id := range stores {
		if s := b.Stores[id]; s == nil || !s.Serving() || b.DownTooLong(s) || b.isNearlyFull(id) {
			n++
		}
	}
	return n
}

// count adds a group at its initial target to the stores.
func (b *groupPlacer) count(g *placedGroup) {
	for _, r := range g.regions {
		for _, m := range r.Meta.Peers {
			s := b.store(m.StoreId)
			s.held.Weight = s.held.Add(r.Weight(), -1)
		}
	}
	for _, id := range g.stores {
		b.addReplica(g, id, 1)
	}
	b.store(g.leader).led += g.load
	b.led += g.load
}

// addReplica counts the replicas of a group on a store n times.
func (b *groupPlacer) addReplica(g *placedGroup, id uint64, n int) {
	s, load := b.store(id), float64(n)*g.load
	s.held.Weight, s.copies, b.copies = s.held.Add(g.weight, int64(n)), s.copies+load, b.copies+load
}

// queueMoves lets only as many groups move as the stores can receive soon, because a group commits in two phases while it moves.
// Those that have come furthest go first.
func (b *groupPlacer) queueMoves(groups []*placedGroup, arrivalsMax int) {
	missing := func(g *placedGroup, id uint64) (n int) {
		for _, r := range g.regions {
			if !r.IsOn(id) {
				n++
			}
		}
		return n
	}
	rest := make(map[*placedGroup]float64, len(groups))
	for _, g := range groups {
		for _, id := range g.stores {
			rest[g] += float64(missing(g, id)) / float64(len(g.regions))
		}
	}
	slices.SortStableFunc(groups, func(x, y *placedGroup) int { return cmp.Compare(rest[x], rest[y]) })
	for _, g := range groups {
		g.waits = slices.ContainsFunc(g.stores, func(id uint64) bool { return b.store(id).arrivals >= arrivalsMax && missing(g, id) > 0 })
		for _, id := range g.stores {
			if s := b.Stores[id]; !g.waits && s != nil && b.Connected(s) && s.Accepts() {
				b.store(id).arrivals += missing(g, id)
			}
		}
	}
}

// replace gives the replicas on g.stores[i] another store.
func (b *groupPlacer) replace(g *placedGroup, i int, to uint64) {
	b.addReplica(g, g.stores[i], -1)
	b.addReplica(g, to, 1)
	g.stores[i] = to
}

// mayReplace reports whether replace is allowed, for a group that then has the given leader.
func (b *groupPlacer) mayReplace(g *placedGroup, i int, to *groupStore, leader uint64) bool {
	if slices.Contains(g.stores, to.id) || b.isPaused(BalanceRegion) {
		return false
	}
	expected := max(to.held.Bytes-b.Regions.Held(to.id).Bytes, 0) + g.weight.Bytes
	with := slices.Clone(g.stores)
	with[i] = to.id
	return b.hasRoom(to.id, &cluster.Region{Size: uint64(expected)}) && b.mayLeadAmong(g.regions[0], with, leader) &&
		b.cost(b.stats, g.spec, with) <= b.cost(b.stats, g.spec, g.stores)
}

// chooseLeader prefers the node that uses the group. Next, the bulk of all commits saves round trips beside the timestamps.
// Otherwise it balances the load, if possible without copying replicas.
func (b *groupPlacer) chooseLeader(g *placedGroup) {
	if b.lead(g, g.user, true) || g.load > b.led*2/3 && b.lead(g, b.colocation.timestampStore, g.fresh) {
		return
	}
	limit := b.store(g.leader).led - max(1.5*g.load, groupTolerance*b.led/float64(max(len(b.open), 1)))
	mustLeave := !b.lead(g, g.leader, false)
	var lighter []*groupStore
	for _, s := range b.open {
		if s.led < limit || mustLeave {
			lighter = append(lighter, s)
		}
	}
	slices.SortStableFunc(lighter, func(x, y *groupStore) int { return cmp.Compare(x.led, y.led) })
	for _, mayCopy := range []bool{false, true} {
		for _, s := range lighter {
			if b.lead(g, s.id, mayCopy && !mustLeave) {
				return
			}
		}
	}
}

// lead makes a store the leader of a group, and reports whether it can be. With mayCopy it may replace the busiest other store.
func (b *groupPlacer) lead(g *placedGroup, id uint64, mayCopy bool) bool {
	to := b.byID[id]
	if to == nil || !to.mayLead {
		return false
	}
	if mayCopy {
		slices.SortStableFunc(g.stores, func(x, y uint64) int { return cmp.Compare(b.store(y).copies, b.store(x).copies) })
		for i := range g.stores {
			if b.mayReplace(g, i, to, id) {
				b.replace(g, i, id)
			}
		}
	}
	if !slices.Contains(g.stores, id) || !b.mayLeadAmong(g.regions[0], g.stores, id) {
		return false
	}
	b.store(g.leader).led -= g.load
	to.led, g.leader = to.led+g.load, id
	return true
}

// moveFollower makes the most beneficial move of the followers on one store, and reports whether there is one.
func (b *groupPlacer) moveFollower(g *placedGroup) bool {
	mean := b.copies / float64(max(len(b.open), 1))
	var at int
	var best *groupStore
	var most float64
	for i, id := range g.stores {
		if id == g.leader {
			continue
		}
		from := b.store(id)
		for _, to := range b.open {
			gap := from.copies - to.copies - 1.5*g.load - 2*groupTolerance*mean
			gain := g.load*gap/(mean*mean) + b.stats.gain(g.weight, from.held, to.held)
			if gain > most && b.mayReplace(g, i, to, g.leader) {
				at, best, most = i, to, gain
			}
		}
	}
	if best != nil {
		b.replace(g, at, best.id)
	}
	return best != nil
}
