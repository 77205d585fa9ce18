package raftstore

import (
	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/raft/v3/raftpb"
)

// Joint consensus. A replica replaces another in one configuration change, so fault tolerance does not drop during the move:
//
//	A B C, learner D -> replacePeer -> A B C and A B D, both need a majority -> leaveJoint -> A B D
//
// In the joint configuration the region descriptor lists C as DemotingVoter and D as IncomingVoter. The current leader proposes
// leaving it. Until then other membership changes and merges are rejected; a split produces regions that are all joint.

// isJoint reports whether a region is in a joint configuration.
func isJoint(region *metapb.Region) bool {
	for _, p := range region.GetPeers() {
		if p.Role == metapb.PeerRole_IncomingVoter || p.Role == metapb.PeerRole_DemotingVoter {
			return true
		}
	}
	return false
}

// regionEnteringJoint returns the descriptor of region in the joint configuration that c starts, or nil if c does not name a
// learner and a voter of the region.
func regionEnteringJoint(region *metapb.Region, c memberChange) *metapb.Region {
	next, changed := cloneRegion(region), 0
	next.RegionEpoch.ConfVer++
	for i, m := range next.Peers {
		var role metapb.PeerRole
		switch {
		case m.Id == c.peerID && m.StoreId == c.storeID && m.Role == metapb.PeerRole_Learner:
			role = metapb.PeerRole_IncomingVoter
		case m.Id == c.leaving && m.Role == metapb.PeerRole_Voter:
			role = metapb.PeerRole_DemotingVoter
		default:
			continue
		}
		next.Peers[i] = &metapb.Peer{Id: m.Id, StoreId: m.StoreId, Role: role}
		changed++
	}
	if changed != 2 {
		return nil
	}
	return next
}

// regionLeavingJoint returns the descriptor of region after it leaves its joint configuration, or nil if it is not in one.
func regionLeavingJoint(region *metapb.Region) *metapb.Region {
	if !isJoint(region) {
		return nil
	}
	next := cloneRegion(region)
	next.RegionEpoch.ConfVer++
	next.Peers = next.Peers[:0]
	for _, m := range region.Peers {
		switch m.Role {
		case metapb.PeerRole_DemotingVoter:
		case metapb.PeerRole_IncomingVoter:
			next.Peers = append(next.Peers, &metapb.Peer{Id: m.Id, StoreId: m.StoreId})
		default:
			next.Peers = append(next.Peers, m)
		}
	}
	return next
}

// removedPeers returns the peers of before that are not in after.
func removedPeers(before, after *metapb.Region) (gone []*metapb.Peer) {
	for _, m := range before.Peers {
		if peerByID(after, m.Id) == nil {
			gone = append(gone, m)
		}
	}
	return gone
}

// toConfChange converts the change to raft's representation.
func (c memberChange) toConfChange() *raftpb.ConfChangeV2 {
	one := func(t raftpb.ConfChangeType, id uint64) raftpb.ConfChangeSingle {
		return raftpb.ConfChangeSingle{Type: t, NodeID: id}
	}
	switch c.change {
	case leaveJoint:
		return &raftpb.ConfChangeV2{}
	case replacePeer: // explicit transition, because raft's automatic leave entry would have no command header
		return &raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit, Changes: []raftpb.ConfChangeSingle{
			one(raftpb.ConfChangeAddNode, c.peerID), one(raftpb.ConfChangeRemoveNode, c.leaving),
		}}
	}
	types := map[changeType]raftpb.ConfChangeType{
		addVoter: raftpb.ConfChangeAddNode, removePeer: raftpb.ConfChangeRemoveNode, addLearner: raftpb.ConfChangeAddLearnerNode,
	}
	return &raftpb.ConfChangeV2{Changes: []raftpb.ConfChangeSingle{one(types[c.change], c.peerID)}}
}

// changePeers executes a ChangePeerV2 operator. It supports a single change, or the replacement of a voter by a learner.
func (p *peer) changePeers(region *metapb.Region, changes []*pdpb.ChangePeer) {
	if len(changes) == 1 {
		p.changePeer(region, changes[0])
		return
	}
	if len(changes) == 2 && changes[0].ChangeType == eraftpb.ConfChangeType_AddNode &&
		changes[1].ChangeType == eraftpb.ConfChangeType_RemoveNode {
		in, out := peerByID(region, changes[0].GetPeer().GetId()), peerByID(region, changes[1].GetPeer().GetId())
		if in.GetRole() == metapb.PeerRole_Learner && out != nil && out.Role == metapb.PeerRole_Voter && p.mayRemove(region, out.Id) {
			p.members.planPromotion(in.Id, out.Id)
		}
		return
	}
	p.store.log.Warn("unsupported membership change: a joint change must replace one voter with one learner",
		"region", p.regionID, "changes", len(changes))
}

// tickJoint proposes leaving a joint configuration. A leader that is being removed transfers its leadership instead.
func (p *peer) tickJoint() {
	region := p.region.Load()
	if p.members.changing(p.term) || !isJoint(region) {
		return
	}
	if peerByID(region, p.id).GetRole() == metapb.PeerRole_DemotingVoter {
		p.mayRemove(region, p.id)
		return
	}
	p.proposeChange(region, memberChange{change: leaveJoint})
}
