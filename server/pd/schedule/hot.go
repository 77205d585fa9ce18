package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Stores are also to have like parts of the load: of what requests do in the regions that they lead. Every few seconds the busiest stores
// give some regions to less busy ones. The leader changes, or if none of the other replicas is on such a store, the leader's replica moves.
//
// Loads rise and fall, and are known some seconds late. So that regions do not go back and forth, a difference between stores has to be
// large for both the region and the stores, what is on its way counts as arrived, and a region that has moved rests. Balance by number and
// size, which knows nothing of loads, leaves the leaders of busy regions where they are.

const (
	// hotInterval is the time between reports of loads, and so between looks at them.
	hotInterval = 10 * time.Second
	// hotRest is how long a region stays where it is after it has moved.
	hotRest = time.Minute
	// hotMoves is how many regions a store gives, and how many it gets, at a time.
	hotMoves = 4
	// hotSlack is how uneven stores may be, as a part of the mean load.
	hotSlack = 0.2
	// heavyShare is the part of the mean load of stores from which on a region's replicas are placed by its load.
	heavyShare = 0.05
	// hotDesc is how such changes are described.
	hotDesc = "balance-hot-region"
)

// hotStore is what a store leads.
type hotStore struct {
	id          uint64
	load        float64
	busy        []*cluster.Busy // the busiest first
	gives, gets int
}

// balanceLoad chooses regions to be led elsewhere. They get there like regions that are scattered.
func (p plan) balanceLoad() {
	if p.Loads == nil || p.Now.Sub(p.hotAt) < hotInterval || !p.isInformed() {
		return
	}
	p.hotAt = p.Now
	stores := p.hotStores()
	total := 0.0
	for _, s := range stores {
		total += s.load
	}
	p.meanLoad = total / float64(max(len(stores), 1))
	slices.SortFunc(stores, func(a, b *hotStore) int { return cmp.Or(cmp.Compare(b.load, a.load), cmp.Compare(a.id, b.id)) })
	for _, from := range stores {
		for _, b := range from.busy {
			if from.load <= p.meanLoad || from.gives == hotMoves {
				break
			}
			p.giveAway(from, b, stores)
		}
	}
}

// hotStores are the stores that can take part, with their loads once regions under way have arrived.
func (p plan) hotStores() []*hotStore {
	byID := make(map[uint64]*hotStore)
	var out []*hotStore
	for id, s := range p.Stores {
		if p.Connected(s) {
			byID[id] = &hotStore{id: id}
			out = append(out, byID[id])
		}
	}
	for _, b := range p.Loads.All() {
		r := p.Regions.Get(b.Region)
		if r == nil || r.Leader == nil {
			continue
		}
		leader := r.Leader.StoreId
		if p.isScattering(b.Region) {
			leader = p.scatters[b.Region].leader
		}
		if s := byID[leader]; s != nil {
			s.load += b.Cost()
			s.busy = append(s.busy, b)
		}
	}
	for _, s := range out {
		slices.SortStableFunc(s.busy, func(a, b *cluster.Busy) int { return cmp.Compare(b.Cost(), a.Cost()) })
	}
	return out
}

// giveAway has a busy region led by another store, if that makes the two more even.
func (p plan) giveAway(from *hotStore, b *cluster.Busy, stores []*hotStore) {
	r := p.votersOf(p.Regions.Get(b.Region))
	t := p.scatters[b.Region]
	if b.Reports < 2 || r.Leader.StoreId != from.id || t != nil && p.Now.Sub(t.since) < hotRest || !p.mayMove(r) {
		return
	}
	var best *hotStore
	for _, isThere := range []bool{true, false} {
		for _, to := range slices.Backward(stores) {
			gap := from.load - to.load
			if to.gets == hotMoves || gap <= max(1.5*b.Cost(), hotSlack*p.meanLoad) || best != nil && to.load >= best.load {
				continue
			}
			if isThere && p.canLead(r, to.id) || !isThere && p.isHeavy(b) && p.canTake(r, to.id) {
				best = to
			}
		}
		if best != nil {
			break
		}
	}
	if best == nil {
		return
	}
	to := storeIDs(r, 0)
	if !slices.Contains(to, best.id) {
		to = append(storeIDs(r, from.id), best.id)
	}
	p.scatters[b.Region] = &scatter{desc: hotDesc, stores: to, leader: best.id, since: p.Now, among: len(p.Stores)}
	from.load, best.load = from.load-b.Cost(), best.load+b.Cost()
	from.gives++
	best.gets++
}

// canLead reports whether a region can be led by its replica on a store, if there is one.
func (p plan) canLead(r *cluster.Region, store uint64) bool {
	m := r.PeerOn(store)
	return m != nil && p.MayLead(r, m) && p.mayLeadAt(r, store)
}

// canTake reports whether a store can have the leader's replica of a region, and lead.
func (p plan) canTake(r *cluster.Region, store uint64) bool {
	if !p.takes(store, p.Stores[store], r) {
		return false
	}
	all, spec := p.survey(), p.Places.Of(r.Meta)
	return p.suits(all, spec, r, r.Leader.StoreId, store) && p.mayLeadOf(r, append(storeIDs(r, r.Leader.StoreId), store), store)
}

// isHeavy reports whether the load of a region matters for where its replicas are.
func (p plan) isHeavy(b *cluster.Busy) bool { return b != nil && b.Cost() >= heavyShare*p.meanLoad }
