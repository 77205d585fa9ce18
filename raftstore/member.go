package raftstore

import (
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/storage"
)

// Operator carries out an order of the placement driver, asynchronously and as far as it fits: the driver sees the
// result in the next region heartbeat and repeats what is still to do. Orders for another epoch or peer are ignored.
func (rt *router) Operator(resp *pdpb.RegionHeartbeatResponse) {
	p := rt.regions.get(resp.GetRegionId())
	if p == nil {
		return
	}
	p.loop.post(func(l *writeLoop) {
		region := p.region.Load()
		if p.stopped || !p.isLeader || region == nil || !sameEpoch(region.RegionEpoch, resp.RegionEpoch) ||
			(resp.TargetPeer != nil && resp.TargetPeer.Id != p.id) {
			return
		}
		l.touch(p)
		p.obey(region, resp)
	})
}

func sameEpoch(a, b *metapb.RegionEpoch) bool {
	return b == nil || (a.Version == b.Version && a.ConfVer == b.ConfVer)
}

func (p *peer) obey(region *metapb.Region, resp *pdpb.RegionHeartbeatResponse) {
	switch {
	case resp.TransferLeader != nil:
		p.startTransfer(resp.TransferLeader.Peer.GetId(), storage.IsDeferrable(resp.TransferLeader))
	case resp.ChangePeer != nil:
		p.changePeer(region, resp.ChangePeer)
	case resp.ChangePeerV2 != nil:
		p.changePeers(region, resp.ChangePeerV2.Changes)
	case resp.SplitRegion != nil:
		p.splitOnOrder(region, resp.SplitRegion)
	case resp.Merge != nil:
		p.mergeOnOrder(region, resp.Merge.Target)
	}
}

// transferLeader offers leadership to another voter, after the observer has had its time.
func (p *peer) transferLeader(to uint64) { p.startTransfer(to, false) }

// startTransfer is transferLeader. The observer may refuse a deferrable transfer, and any other one replaces it.
func (p *peer) startTransfer(to uint64, deferrable bool) {
	busy := p.preparing != nil && !p.preparing.waits && (deferrable || !p.preparing.deferrable)
	m := peerByID(p.region.Load(), to)
	if m == nil || m.Role != metapb.PeerRole_Voter || to == p.id || busy {
		return
	}
	p.preparing = &transfer{to: to, term: p.term, waits: !p.keepsUp(to), deferrable: deferrable}
	if !p.preparing.waits {
		p.prepareTransfer()
	}
}

// transfer is an offer of leadership that the observer prepares for, once the successor keeps up.
type transfer struct {
	to, term   uint64
	waits      bool // for the successor
	deferrable bool
	ticks      int
}

// transferLagMax is how many entries a successor may lack.
const transferLagMax = 1024

// keepsUp reports whether a voter is there, is not slow, and has nearly all of the log. An offer to another blocks writes, until
// the voter has caught up or an election's time is over: the placement driver does not know at once that a store has died.
func (p *peer) keepsUp(id uint64) (ok bool) {
	own, _ := p.matches()
	silent := 3 * time.Duration(p.store.cfg.HeartbeatTicks) * p.store.cfg.TickInterval
	p.rn.WithProgress(func(other uint64, _ progressType, pr tracker.Progress) {
		if other == id {
			ok = pr.State == tracker.StateReplicate && pr.Match+transferLagMax >= own && p.loop.now.Sub(p.lastHeard[id]) <= silent
		}
	})
	return ok && !p.avoids(p.findPeer(id).GetStoreId())
}

func (p *peer) prepareTransfer() {
	t, region := p.preparing, p.region.Load()
	p.store.sup.goRun(func() {
		ready := !t.deferrable || p.store.observer.Drain(region, t.term)
		if ready {
			p.store.observer.BeforeTransfer(region, t.term)
		}
		p.loop.post(func(l *writeLoop) {
			switch {
			case p.preparing != t:
			case !ready:
				p.preparing = nil
			case t.deferrable && p.region.Load().RegionEpoch.Version != region.RegionEpoch.Version:
				p.preparing = nil // a split or merge has let transactions in again
				if !p.stopped && p.isLeader {
					p.store.leaders.notifyLeader(p.descriptor(), p.term)
				}
			default:
				p.finishPreparing()
				l.touch(p)
			}
		})
	})
}

// tickWaiting begins a transfer when the successor keeps up, and gives it up after an election's time. Who wants it will ask again.
func (p *peer) tickWaiting(t *transfer) {
	t.ticks++
	switch {
	case t.term != p.term || t.ticks > p.store.cfg.ElectionTicks:
		p.preparing = nil
	case p.keepsUp(t.to):
		t.waits, t.ticks = false, 0
		p.prepareTransfer()
	}
}

// finishPreparing ends the observer's time.
func (p *peer) finishPreparing() {
	t := p.preparing
	p.preparing = nil
	if !p.stopped && p.isLeader && p.term == t.term {
		p.offer(t.to)
	}
}

// offer has another voter hold an election. From then on this term has no leases: the other may be elected although this
// leader has been heard of.
func (p *peer) offer(to uint64) {
	p.noLeaseTerm = p.term
	p.publishRole(p.loop.now)
	p.loop.announceParts()
	p.rn.TransferLeader(to)
	p.offered = true
}

// heldOffer is an offer of leadership that raft has ignored.
type heldOffer struct {
	message  raftpb.Message
	received time.Time
	applied  uint64 // raft's applied index at the last attempt
}

// acceptOffer starts an election. Raft ignores the offer while a membership change is committed but not applied here, as right
// after a move of the replica, and the leader would refuse writes for an election timeout. The peer therefore holds the offer for
// retryOffer.
func (p *peer) acceptOffer(m raftpb.Message, received time.Time) {
	p.step(m)
	p.heldOffer = nil
	if st := p.raftState(); st.RaftState == raft.StateFollower && st.Term == m.Term && st.Applied < st.Commit {
		p.heldOffer = &heldOffer{m, received, st.Applied}
	}
}

// retryOffer repeats a held offer once more entries are applied, but not when the leader is about to give the transfer up.
func (p *peer) retryOffer() {
	switch o := p.heldOffer; {
	case o == nil:
	case p.loop.now.Sub(o.received) > p.store.cfg.electionTime()/2:
		p.heldOffer = nil
	case p.raftState().Applied > o.applied:
		p.acceptOffer(o.message, o.received)
	}
}

// tickOffer finds out that an offer came to nothing: raft gives up after an election's time.
func (p *peer) tickOffer() {
	if t := p.preparing; t != nil && t.waits {
		p.tickWaiting(t)
	} else if t != nil && (p.store.health.isStuck() || p.avoidsSelf()) {
		if t.ticks++; t.ticks >= handOverTicks {
			p.finishPreparing()
		}
	}
	if p.offered && p.raftState().LeadTransferee == raft.None {
		p.offered = false
		p.store.leaders.notifyLeader(p.descriptor(), p.term)
	}
}

// changePeer takes one step of membership. A new voter begins as a learner, so that it does not count in the quorum
// while it has no data; it is made a voter when it has caught up.
func (p *peer) changePeer(region *metapb.Region, c *pdpb.ChangePeer) {
	target := c.GetPeer()
	if target == nil || target.Id == 0 || target.StoreId == 0 || isJoint(region) {
		return
	}
	known := peerByID(region, target.Id)
	change := memberChange{peerID: target.Id, storeID: target.StoreId}
	switch c.ChangeType {
	case eraftpb.ConfChangeType_AddNode:
		if known != nil && known.Role == metapb.PeerRole_Voter {
			return
		}
		p.promoting[target.Id] = 0
		if known != nil {
			return // tickLeader promotes it
		}
		change.change = addLearner
	case eraftpb.ConfChangeType_AddLearnerNode:
		if known != nil {
			return
		}
		change.change = addLearner
	case eraftpb.ConfChangeType_RemoveNode:
		if known == nil || !p.mayRemove(region, known) {
			return
		}
		change.change = removePeer
	default:
		return
	}
	p.proposeChange(region, change)
}

// mayRemove tells whether a peer can be removed now. A leader first transfers its leadership to a voter, if possible one that
// keeps up; the order will come again.
func (p *peer) mayRemove(region *metapb.Region, m *metapb.Peer) bool {
	if m.Id != p.id {
		return true
	}
	var to uint64
	for _, other := range region.Peers {
		if other.Id != p.id && other.Role == metapb.PeerRole_Voter && (to == 0 || !p.keepsUp(to) && p.keepsUp(other.Id)) {
			to = other.Id
		}
	}
	p.transferLeader(to)
	return false
}

// proposeChange asks for a membership change. A region in flashback keeps its peers; the driver's order will come again.
func (p *peer) proposeChange(region *metapb.Region, c memberChange) {
	if region.IsInFlashback {
		return
	}
	epoch := region.RegionEpoch
	pr := &proposal{
		payload: encodeMember(c, epoch.Version, epoch.ConfVer), kind: kindMember, version: epoch.Version, done: make(chan error, 1),
		change: c.toConfChange(), confVer: epoch.ConfVer,
	}
	p.queue = append(p.queue, pr)
	p.propose()
}

// admitChange lets one membership change be under way: raft would put an empty entry in place of a second one. It must have heard that
// the last one is applied, which takes longer than that if an ingestion follows. Raft would also replace a delayed change
// that no longer fits the configuration.
func (p *peer) admitChange(confVer uint64) error {
	if p.appliedTerm != p.term || p.changing == p.term || p.raftState().Applied < p.appliedIndex ||
		confVer != p.region.Load().RegionEpoch.ConfVer {
		return p.errChangeUnderWay()
	}
	p.changing = p.term
	return nil
}

func (p *peer) errChangeUnderWay() error {
	return fmt.Errorf("raftstore: a membership change of region %d is under way", p.regionID)
}

// tickLeader looks after the other peers.
func (p *peer) tickLeader() {
	p.tickOffer()
	p.tickJoint()
	if len(p.promoting) > 0 {
		p.promoteLearners()
	}
	if p.forsaken != nil {
		p.proposeLostPeerRemoval()
	}
	if p.ticksToBeat--; p.ticksToBeat <= 0 {
		p.ticksToBeat = p.store.cfg.ElectionTicks
		if pending := len(p.pendingPeers()); pending != p.pendingNow {
			p.heartbeat()
		}
	}
}

// promoteSlack is how many entries a learner may lack to become a voter.
const promoteSlack = 64

func (p *peer) promoteLearners() {
	last := p.logEnd.Load()
	var ready []uint64
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		if _, wanted := p.promoting[id]; wanted && pr.State == tracker.StateReplicate && pr.Match+promoteSlack >= last {
			ready = append(ready, id)
		}
	})
	region := p.region.Load()
	for _, id := range ready {
		switch m, leaving := peerByID(region, id), p.promoting[id]; {
		case m == nil || p.changing == p.term || isJoint(region) || !p.mayLead(id, leaving):
		case m.Role == metapb.PeerRole_Voter || leaving == p.id: // done, or the order has come to the wrong one
			delete(p.promoting, id)
		case leaving != 0:
			p.proposeChange(region, memberChange{peerID: id, storeID: m.StoreId, change: replacePeer, leaving: leaving})
		default:
			p.proposeChange(region, memberChange{peerID: id, storeID: m.StoreId, change: addVoter})
		}
	}
}

// splitOnOrder splits at the keys given, or in the middle.
func (p *peer) splitOnOrder(region *metapb.Region, order *pdpb.SplitRegion) {
	s, r := p.store, p.role.Load()
	s.sup.enqueue(func() {
		var err error
		if order.Policy == pdpb.CheckPolicy_USEKEY {
			_, err = s.splitter.SplitRegion(s.sup.ctx, storage.Region{ID: region.Id, Epoch: region.RegionEpoch}, order.Keys)
		} else {
			var largest storage.CF
			if _, largest, err = s.splitter.regionBytes(region); err == nil {
				err = s.splitter.splitEvenly(p, region, r, largest, 2)
			}
		}
		if err != nil && s.sup.ctx.Err() == nil {
			s.log.Warn("cannot split region as ordered", "region", region.Id, "err", err)
		}
	})
}

// tellRemoved tells a peer that it has left the group: it may not hear it by the log.
func (p *peer) tellRemoved(to *metapb.Peer) {
	if to.Id == p.id {
		return
	}
	p.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: p.regionID, FromPeer: p.self(), ToPeer: to, IsTombstone: true, RegionEpoch: p.region.Load().GetRegionEpoch(),
	})
}
