package schedule

import (
	"slices"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// checkReplicas maintains the number of voters and replaces lost ones. stable is false while the region's membership is changing or
// needs repair.
func (p planner) checkReplicas(r *cluster.Region) (op *operator, stable bool) {
	var learner *metapb.Peer
	voters := 0
	for _, m := range r.Meta.Peers {
		switch m.Role {
		case metapb.PeerRole_Voter:
			voters++
		case metapb.PeerRole_Learner:
			learner = m
		default:
			return nil, false // joint configuration: the leader leaves it by itself
		}
	}
	want := p.wantedVoters(r)
	if learner != nil {
		if !r.IsPending(learner.Id) && p.isSurplusLearner(r, learner, voters >= want) {
			return removePeer("remove-learner", learner), false
		}
		return p.checkLearner(r, learner, voters >= want), false
	}
	if p.isPaused(ReplicaChecker) && (voters <= want || p.moves[r.Meta.Id] == nil) { // a running move is still completed
		return nil, voters == want && !p.AnyLost(r)
	}
	switch {
	case voters > want:
		return p.removePeer(r), false
	case voters < want:
		return p.addPeer(r, 0), false
	}
	for _, m := range r.Meta.Peers {
		if p.IsLost(r, m) {
			return p.addPeer(r, m.StoreId), false
		}
	}
	return nil, true
}

// checkLearner promotes a learner once it has caught up. If replaces is set, the learner replaces a voter in one step by joint
// consensus. Otherwise a lost voter is removed first: with both in the configuration, a quorum would need
// every other replica.
func (p planner) checkLearner(r *cluster.Region, learner *metapb.Peer, replaces bool) *operator {
	s := p.Stores[learner.StoreId]
	switch {
	case p.IsLost(r, learner) || p.Now.Sub(s.LastHeartbeat) > p.cfg.OperatorTimeout:
		return removePeer("remove-lost-learner", learner)
	case r.IsPending(learner.Id):
		return nil // still catching up
	}
	if replaces {
		return p.replacePeer(r, learner, p.chooseSurplus(r))
	}
	for _, m := range r.Meta.Peers {
		if m != learner && p.IsLost(r, m) && !p.IsUpToDate(r, m) && p.keepsQuorumWithout(r, m) {
			return removePeer("remove-lost-peer", m)
		}
	}
	return changePeer("promote-learner", asVoter(learner), eraftpb.ConfChangeType_AddNode)
}

// replacePeer replaces a voter with a learner by joint consensus. If the voter is the leader, it transfers leadership first. If no
// other replica can lead, it promotes the learner so that the learner can.
func (p planner) replacePeer(r *cluster.Region, learner, leaving *metapb.Peer) *operator {
	if leaving.Id == r.Leader.Id {
		if op := p.transferToSuccessor(r, "leave-store"); op != nil {
			return op
		}
		return changePeer("promote-learner", asVoter(learner), eraftpb.ConfChangeType_AddNode)
	}
	return &operator{desc: "replace-peer", command: &pdpb.RegionHeartbeatResponse{
		ChangePeerV2: &pdpb.ChangePeerV2{Changes: []*pdpb.ChangePeer{
			{Peer: asVoter(learner), ChangeType: eraftpb.ConfChangeType_AddNode},
			{Peer: leaving, ChangeType: eraftpb.ConfChangeType_RemoveNode},
		}},
	}}
}

// keepsQuorumWithout reports whether a majority of the other voters is healthy.
func (p planner) keepsQuorumWithout(r *cluster.Region, removed *metapb.Peer) bool {
	voters, healthy := 0, 0
	for _, m := range r.Meta.Peers {
		if m != removed && isVoter(m) {
			voters++
			if p.IsUpToDate(r, m) && !p.IsDamaged(m) {
				healthy++
			}
		}
	}
	return healthy > voters/2
}

// addPeer adds a replica that replaces the one on the store from or, if from is 0, is an additional one.
func (p planner) addPeer(r *cluster.Region, from uint64) *operator {
	to := p.chooseStore(r, from)
	if to == 0 {
		return p.promotePermanentLearner(r, from)
	}
	if old := r.PeerOn(from); !p.mayCopy(r, to, copiesMax) || old != nil && p.IsUpToDate(r, old) && p.isThrottled(to) {
		return nil
	}
	desc := "add-replica"
	if from != 0 {
		desc = "replace-replica"
	}
	return p.moveReplica(desc, from, to)
}

// removePeer removes the least needed voter. It removes no healthy voter while another is unhealthy. If the voter is the leader, it
// transfers leadership first.
func (p planner) removePeer(r *cluster.Region) *operator {
	worst := p.chooseSurplus(r)
	others := slices.DeleteFunc(slices.Clone(r.Meta.Peers), func(m *metapb.Peer) bool { return m == worst })
	wait := slices.ContainsFunc(others, func(m *metapb.Peer) bool { return !p.IsUpToDate(r, m) })
	switch {
	case p.IsUpToDate(r, worst) && wait:
		return nil
	case worst.Id == r.Leader.Id:
		return p.transferForRemoval(r, "leave-store")
	}
	return removePeer("remove-replica", worst)
}

// removeDamaged removes a replica with damaged files; checkReplicas adds a new one afterwards. If the replica is the leader, it
// transfers leadership first. The replica stays if the others have no quorum.
func (p planner) removeDamaged(r *cluster.Region) *operator {
	i := slices.IndexFunc(r.Meta.Peers, p.IsDamaged)
	if i < 0 {
		return nil
	}
	damaged := r.Meta.Peers[i]
	if damaged.Id == r.Leader.Id {
		return p.transferForRemoval(r, "leave-damaged-peer")
	}
	if !p.keepsQuorumWithout(r, damaged) {
		return nil
	}
	return removePeer("remove-damaged-peer", damaged)
}
