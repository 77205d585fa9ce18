package raftstore

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/tracker"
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
		p.handleOperator(region, resp)
	})
}

func sameEpoch(a, b *metapb.RegionEpoch) bool {
	return b == nil || (a.Version == b.Version && a.ConfVer == b.ConfVer)
}

func (p *peer) handleOperator(region *metapb.Region, resp *pdpb.RegionHeartbeatResponse) {
	switch {
	case resp.TransferLeader != nil:
		p.transferLeader(resp.TransferLeader.Peer.GetId())
	case resp.ChangePeer != nil:
		p.changePeer(region, resp.ChangePeer)
	case resp.ChangePeerV2 != nil:
		p.changePeers(region, resp.ChangePeerV2.Changes)
	case resp.SplitRegion != nil:
		p.store.splitter.handleOperator(p, region, resp.SplitRegion)
	case resp.Merge != nil:
		p.store.merger.handleOperator(region, resp.Merge.Target)
	}
}

// changePeer executes a ChangePeer operator.
func (p *peer) changePeer(region *metapb.Region, c *pdpb.ChangePeer) {
	if change, ok := p.members.plan(region, c); ok && (change.change != removePeer || p.mayRemove(region, change.peerID)) {
		p.proposeChange(region, change)
	}
}

// mayRemove reports whether a peer can be removed now. A leader first transfers its leadership to a voter, if possible one that
// keeps up; the operator will come again.
func (p *peer) mayRemove(region *metapb.Region, id uint64) bool {
	if id != p.id {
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
	p.proposals.enqueue(pr)
	p.propose()
}

// admitChange begins a membership change. Raft must have heard that the last one is applied, which takes longer if an ingestion
// follows it. Raft would also replace a delayed change that no longer fits the configuration.
func (p *peer) admitChange(confVer uint64) error {
	if p.appliedTerm != p.term || p.raftState().Applied < p.appliedIndex || confVer != p.region.Load().RegionEpoch.ConfVer ||
		!p.members.beginChange(p.term) {
		return errChangeUnderWay(p.regionID)
	}
	return nil
}

// onChange activates an accepted membership change in raft.
func (p *peer) onChange(o *changeOutcome) {
	p.members.endChange()
	if !o.accepted || o.confVer <= p.members.firstConfVer {
		return
	}
	p.rn.ApplyConfChange(o.change)
	p.dropLostPeers()
	if !p.isLeader {
		return
	}
	p.lease.expire(p.term, p.loop.now) // another quorum has granted it
	p.publishRole()
	p.members.onChanged(o, p.loop.now)
	for _, m := range o.left {
		p.notifyRemoved(m)
	}
}

func errChangeUnderWay(region uint64) error {
	return fmt.Errorf("raftstore: a membership change of region %d is under way", region)
}

// tickLeader looks after the other peers.
func (p *peer) tickLeader() {
	p.tickTransfer()
	p.tickJoint()
	if len(p.members.promoting) > 0 {
		p.promoteLearners()
	}
	if p.members.recovering() {
		p.proposeLostPeerRemoval()
	}
	if p.beats.tick(p.store.cfg.ElectionTicks) && len(p.pendingPeers()) != p.beats.pendingPeers {
		p.heartbeat()
	}
}

// promoteSlack is how many entries a learner may lack to become a voter.
const promoteSlack = 64

func (p *peer) promoteLearners() {
	last := p.logEnd.Load()
	var ready []uint64
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		if _, wanted := p.members.promoting[id]; wanted && pr.State == tracker.StateReplicate && pr.Match+promoteSlack >= last {
			ready = append(ready, id)
		}
	})
	region := p.region.Load()
	for _, id := range ready {
		m := peerByID(region, id)
		if m == nil || p.members.changing(p.term) || isJoint(region) || !p.mayLead(id, p.members.promoting[id]) {
			continue
		}
		if change, ok := p.members.promotion(m, p.id); ok {
			p.proposeChange(region, change)
		}
	}
}

// notifyRemoved informs a peer that it has left the group: it may not hear it by the log.
func (p *peer) notifyRemoved(to *metapb.Peer) {
	if to.Id == p.id {
		return
	}
	p.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: p.regionID, FromPeer: p.self(), ToPeer: to, IsTombstone: true, RegionEpoch: p.region.Load().GetRegionEpoch(),
	})
}
