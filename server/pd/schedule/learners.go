package schedule

import (
	"cmp"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// Placement rules may require permanent learners: replicas that no write waits for. All other learners are temporary and will be
// promoted to voters. The checkers for voters see a region without its permanent learners; see votersOf. Voters have priority: if
// there are too few stores, a permanent learner is promoted.

// votersOf returns the region with its permanent learners moved from Meta.Peers to Learners.
func (p planner) votersOf(r *cluster.Region) *cluster.Region {
	stay := p.permanentLearners(r)
	if len(stay) == 0 {
		return r
	}
	out, meta := *r, *r.Meta
	meta.Peers = slices.DeleteFunc(slices.Clone(meta.Peers), func(m *metapb.Peer) bool { return slices.Contains(stay, m) })
	out.Meta, out.Learners = &meta, stay
	return &out
}

// permanentLearners returns the learners that satisfy the region's learner rules. If there are more than required, it prefers the
// healthiest.
func (p planner) permanentLearners(r *cluster.Region) (stay []*metapb.Peer) {
	if !slices.ContainsFunc(r.Meta.Peers, isLearner) {
		return nil
	}
	spec, mv := p.Places.Of(r.Meta), p.moves[r.Meta.Id]
	if spec == nil || len(spec.Learners) == 0 {
		return nil
	}
	var learners []*metapb.Peer
	for _, m := range r.Meta.Peers {
		if isLearner(m) && (mv == nil || mv.isLearner || mv.to != m.StoreId) {
			learners = append(learners, m)
		}
	}
	rank := func(m *metapb.Peer) int {
		s, isLost := p.Stores[m.StoreId], p.IsLost(r, m)
		switch {
		case isLost && (s == nil || !p.Reports(s) || r.DownFor(m) > 0):
			return 3
		case r.IsPending(m.Id):
			return 2
		case isLost || mv != nil && mv.from == m.StoreId:
			return 1
		}
		return 0
	}
	slices.SortFunc(learners, func(a, b *metapb.Peer) int { return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Id, b.Id)) })
	var ids []uint64
	for _, m := range learners {
		if with := append(ids, m.StoreId); spec.MetLearners(p.storesOf(with)) == len(with) {
			ids, stay = with, append(stay, m)
		}
	}
	return stay
}

// isSurplusLearner reports whether a caught-up learner should be neither kept nor promoted. That happens when the placement rules
// have changed, or when a previous placement driver leader added the learner.
func (p planner) isSurplusLearner(r *cluster.Region, learner *metapb.Peer, enoughVoters bool) bool {
	spec := p.Places.Of(r.Meta)
	if spec == nil {
		return false
	}
	if mv := p.moves[r.Meta.Id]; mv != nil && mv.to == learner.StoreId {
		return mv.isLearner
	}
	if !enoughVoters || p.AnyLost(r) {
		return !p.fitsVoter(r, learner)
	}
	stats := p.stats()
	return len(spec.Learners) > 0 ||
		p.cost(stats, spec, storeIDs(r, p.chooseSurplus(r).StoreId)) > p.cost(stats, spec, storeIDs(r, learner.StoreId))
}

// fitsVoter reports whether promoting a learner would satisfy more voter rules than the voters that are not lost do alone.
func (p planner) fitsVoter(r *cluster.Region, learner *metapb.Peer) bool {
	var ids []uint64
	for _, m := range r.Meta.Peers {
		if m != learner && !p.IsLost(r, m) {
			ids = append(ids, m.StoreId)
		}
	}
	spec := p.Places.Of(r.Meta)
	return spec.Met(p.storesOf(append(ids, learner.StoreId))) > spec.Met(p.storesOf(ids))
}

// checkLearners removes damaged permanent learners, replaces lost ones and adds missing ones.
func (p planner) checkLearners(r *cluster.Region) *operator {
	spec := p.Places.Of(r.Meta)
	if spec == nil || len(spec.Learners) == 0 {
		return nil
	}
	for _, m := range r.Learners {
		if p.IsDamaged(m) {
			return removePeer("remove-damaged-peer", m)
		}
		if p.IsLost(r, m) {
			return p.addLearner(r, m)
		}
	}
	if len(r.Learners) < spec.Replicas()-spec.Voters() {
		return p.addLearner(r, nil)
	}
	return nil
}

// addLearner adds a permanent learner, as a replacement for lost or, if lost is nil, as an additional one.
func (p planner) addLearner(r *cluster.Region, lost *metapb.Peer) *operator {
	desc, from := "add-learner", uint64(0)
	if lost != nil {
		desc, from = "replace-learner", lost.StoreId
	}
	to, exists := p.chooseLearnerStore(r, from)
	switch {
	case !exists && lost != nil:
		return removePeer("remove-lost-learner", lost)
	case !exists:
		return p.vacateStoreForLearner(r)
	case to == 0 || !p.mayMove(r, to):
		return nil
	}
	return p.moveLearner(desc, from, to)
}

// moveLearner is moveReplica for a permanent learner.
func (p planner) moveLearner(desc string, from, to uint64) *operator {
	op := p.moveReplica(desc, from, to)
	op.move.isLearner = true
	return op
}

// learnerIDs returns the stores of the permanent learners, omitting the store except.
func learnerIDs(r *cluster.Region, except uint64) (ids []uint64) {
	for _, m := range r.Learners {
		if m.StoreId != except {
			ids = append(ids, m.StoreId)
		}
	}
	return ids
}

// fitsLearner reports whether a learner on the store satisfies more learner rules than the learners on the other stores do alone.
func (p planner) fitsLearner(spec *cluster.Spec, others []uint64, store uint64) bool {
	return spec.MetLearners(p.storesOf(append(others, store))) > spec.MetLearners(p.storesOf(others))
}

// learnerCost returns the isolation cost of the region with a learner on store, and without the learner on from.
func (p planner) learnerCost(stats *clusterStats, r *cluster.Region, from, store uint64) int {
	return p.cost(stats, nil, slices.Concat(storeIDs(r, 0), learnerIDs(r, from), []uint64{store}))
}

// chooseLearnerStore returns the store for a learner that replaces the one on from or, if from is 0, is added. It prefers the best
// isolation from the other replicas, then the emptiest store. best is 0 if no store can receive the learner now, and exists reports
// whether one could later.
func (p planner) chooseLearnerStore(r *cluster.Region, from uint64) (best uint64, exists bool) {
	stats, spec, others, least := p.stats(), p.Places.Of(r.Meta), learnerIDs(r, from), 0
	for _, id := range stats.order {
		s := p.Stores[id]
		if s == nil || p.DownTooLong(s) || r.IsOn(id) || !p.fitsLearner(spec, others, id) {
			continue
		}
		exists = true
		if n := p.learnerCost(stats, r, from, id); p.canReceive(id, s, r) && (best == 0 || n < least) {
			best, least = id, n
		}
	}
	return best, exists
}

// vacateStoreForLearner moves a voter to another store if it occupies the only kind of store that suits a learner.
func (p planner) vacateStoreForLearner(r *cluster.Region) *operator {
	if !p.isHealthy(r) {
		return nil
	}
	spec, learners := p.Places.Of(r.Meta), learnerIDs(r, 0)
	met := spec.Met(p.storesOf(storeIDs(r, 0)))
	for _, m := range r.Meta.Peers {
		if !p.Stores[m.StoreId].Accepts() || !p.hasRoom(m.StoreId, r) || !p.fitsLearner(spec, learners, m.StoreId) {
			continue
		}
		to := p.chooseStoreAmong(r, m.StoreId, (*cluster.Store).Accepts)
		if to != 0 && p.mayMove(r, to) && spec.Met(p.storesOf(append(storeIDs(r, m.StoreId), to))) >= met {
			return p.moveReplica("make-room", m.StoreId, to)
		}
	}
	return nil
}

// promotePermanentLearner promotes a permanent learner if no other store suits a voter. The learner replaces the voter on from or,
// if from is 0, is added to the voters.
func (p planner) promotePermanentLearner(r *cluster.Region, from uint64) *operator {
	if len(r.Learners) == 0 {
		return nil
	}
	spec, others := p.Places.Of(r.Meta), storeIDs(r, from)
	met := spec.Met(p.storesOf(others))
	fits := func(store uint64) bool { return spec.Met(p.storesOf(append(others, store))) > met }
	for _, id := range p.stats().order {
		if s := p.Stores[id]; s != nil && !p.DownTooLong(s) && !r.IsOn(id) && fits(id) {
			return nil // a suitable store exists and is only temporarily unavailable
		}
	}
	for _, m := range r.Learners {
		if s := p.Stores[m.StoreId]; !p.IsLost(r, m) && p.Connected(s) &&
			r.DownFor(m) == 0 && !r.IsPending(m.Id) && !p.IsDamaged(m) && fits(m.StoreId) {
			with, meta := *r, *r.Meta
			meta.Peers = append(slices.Clone(meta.Peers), m)
			with.Meta, with.Learners = &meta, slices.DeleteFunc(slices.Clone(r.Learners), func(o *metapb.Peer) bool { return o == m })
			return p.checkLearner(&with, m, from != 0)
		}
	}
	return nil
}

// promoteForMisplacedVoter calls promotePermanentLearner to replace a voter that satisfies none of the region's rules.
func (p planner) promoteForMisplacedVoter(r *cluster.Region) *operator {
	if len(r.Learners) == 0 {
		return nil
	}
	spec := p.Places.Of(r.Meta)
	met := spec.Met(p.storesOf(storeIDs(r, 0)))
	for _, m := range r.Meta.Peers {
		if met == spec.Voters() || spec.Met(p.storesOf(storeIDs(r, m.StoreId))) < met {
			continue
		}
		if op := p.promotePermanentLearner(r, m.StoreId); op != nil {
			return op
		}
	}
	return nil
}

// balanceLearner moves a permanent learner to an emptier store.
func (p planner) balanceLearner(r *cluster.Region) *operator {
	if len(r.Learners) == 0 || !p.isHealthy(r) {
		return nil
	}
	stats := p.stats()
	for _, m := range r.Learners {
		to, _ := p.chooseLearnerStore(r, m.StoreId)
		if to == 0 || r.IsPending(m.Id) || p.learnerCost(stats, r, m.StoreId, to) > p.learnerCost(stats, r, m.StoreId, m.StoreId) {
			continue
		}
		if stats.gain(r.Weight(), p.weightOf(stats, m.StoreId), p.weightOf(stats, to)) > 0 && p.mayMove(r, to) {
			return p.moveLearner("balance-learner", m.StoreId, to)
		}
	}
	return nil
}

func isLearner(m *metapb.Peer) bool { return m.Role == metapb.PeerRole_Learner }
