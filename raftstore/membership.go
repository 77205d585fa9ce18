package raftstore

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// membership tracks a peer's group beyond the region descriptor, and the progress of membership changes. The write loop owns it.
// A new voter begins as a learner, so that it does not count in the quorum while it has no data:
//
//	operator --plan--> learner added --caught up: promotion--> voter, or joint configuration (joint.go)
//	each step: beginChange -> proposed -> applied -> endChange
//
// Invariants:
//   - A leader has at most one change under way. Raft would put an empty entry in place of a second one.
//   - lastHeard and promoting are nil unless the peer leads.
//   - contacts has at most peersMax entries.
type membership struct {
	changeTerm   uint64 // the term in which a change is under way; 0: none
	firstConfVer uint64 // of the region that the raft node was made with; the apply loop may still report changes up to it

	contacts   map[uint64]*metapb.Peer // senders that are not in the region as known here
	lastHeard  map[uint64]time.Time    // by peer ID
	promoting  map[uint64]uint64       // learners that are to become voters, and the voters that they replace, or 0
	lostStores []uint64                // not nil during an unsafe recovery; see unsaferecovery.go
}

func (m *membership) load(region *metapb.Region) {
	m.firstConfVer = region.GetRegionEpoch().GetConfVer()
}

// stable reports whether no change is under way or planned.
func (m *membership) stable() bool {
	return m.changeTerm == 0 && len(m.promoting) == 0 && m.lostStores == nil
}

func (m *membership) changing(term uint64) bool { return m.changeTerm == term }

// beginChange returns false if another change is under way.
func (m *membership) beginChange(term uint64) bool {
	free := !m.changing(term)
	m.changeTerm = term
	return free
}

func (m *membership) endChange() { m.changeTerm = 0 }

func (m *membership) onElected(region *metapb.Region, now time.Time) {
	m.changeTerm, m.lastHeard, m.promoting = 0, map[uint64]time.Time{}, map[uint64]uint64{}
	for _, member := range region.GetPeers() {
		m.lastHeard[member.Id] = now
	}
}

func (m *membership) onDeposed() { m.lastHeard, m.promoting = nil, nil }

// onChanged updates a leader's state for an applied change.
func (m *membership) onChanged(o *changeOutcome, now time.Time) {
	for _, member := range o.left {
		delete(m.lastHeard, member.Id)
		delete(m.promoting, member.Id)
	}
	if o.member.change == addVoter || o.member.change == addLearner {
		m.lastHeard[o.member.peerID] = now
	}
}

// onMessage records the sender of a message.
func (m *membership) onMessage(region *metapb.Region, from *metapb.Peer, now time.Time) {
	if m.lastHeard != nil {
		m.lastHeard[from.Id] = now
	}
	switch {
	case peerByID(region, from.Id) != nil:
		delete(m.contacts, from.Id)
	case m.contacts == nil:
		m.contacts = map[uint64]*metapb.Peer{from.Id: from}
	case len(m.contacts) < peersMax:
		m.contacts[from.Id] = from
	}
}

// onWake counts all peers as heard from. They were up when the region hibernated, and their stores have sent heartbeats since.
func (m *membership) onWake(now time.Time) {
	for id := range m.lastHeard {
		m.lastHeard[id] = now
	}
}

// plan returns the change that an operator needs now, if any. A promotion waits until the learner has caught up.
func (m *membership) plan(region *metapb.Region, c *pdpb.ChangePeer) (change memberChange, ok bool) {
	target := c.GetPeer()
	if target == nil || target.Id == 0 || target.StoreId == 0 || isJoint(region) {
		return change, false
	}
	known := peerByID(region, target.Id)
	change = memberChange{peerID: target.Id, storeID: target.StoreId, change: addLearner}
	switch c.ChangeType {
	case eraftpb.ConfChangeType_AddNode:
		if known == nil || known.Role != metapb.PeerRole_Voter {
			m.planPromotion(target.Id, 0)
		}
		return change, known == nil
	case eraftpb.ConfChangeType_AddLearnerNode:
		return change, known == nil
	case eraftpb.ConfChangeType_RemoveNode:
		change.change = removePeer
		return change, known != nil
	}
	return change, false
}

func (m *membership) planPromotion(learner, leaving uint64) { m.promoting[learner] = leaving }

// promotion returns the change that makes a voter of a learner that has caught up. It drops a plan that is fulfilled, or that
// would have the leader replace itself.
func (m *membership) promotion(learner *metapb.Peer, leader uint64) (change memberChange, ok bool) {
	change = memberChange{peerID: learner.Id, storeID: learner.StoreId, change: addVoter, leaving: m.promoting[learner.Id]}
	if learner.Role == metapb.PeerRole_Voter || change.leaving == leader {
		delete(m.promoting, learner.Id)
		return change, false
	}
	if change.leaving != 0 {
		change.change = replacePeer
	}
	return change, true
}

func (m *membership) beginRecovery(lostStores []uint64) { m.lostStores = lostStores }
func (m *membership) endRecovery()                      { m.lostStores = nil }
func (m *membership) recovering() bool                  { return m.lostStores != nil }

// lostPeers returns the members of the region that an unsafe recovery has yet to remove.
func (m *membership) lostPeers(region *metapb.Region) (lost []*metapb.Peer) {
	for _, member := range region.GetPeers() {
		if slices.Contains(m.lostStores, member.StoreId) {
			lost = append(lost, member)
		}
	}
	return lost
}
