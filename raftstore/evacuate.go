package raftstore

import (
	"context"
	"fmt"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/storage"
)

// A store that is unfit to lead gives its leaders to other stores: one that is about to stop, or whose disk hangs or is full.
// It goes on as a follower. As such it leaves elections to others, unless no other store wins them.

const (
	// transferPause is how many election timeouts a leader waits after a failed leader transfer, which has blocked writes.
	transferPause = 4
	// electionsLeft is how many elections an unfit store leaves to others before it stands for one.
	electionsLeft = 4
	// handOverTicks bounds how long a transfer waits for Observer.HandOver where the disk hangs or the store is slow. What
	// that has written is on its way to the successor by then; it may never be applied here.
	handOverTicks = 3
)

// EvacuateLeaders gives up leadership of all regions that have other voters. From now on the store takes none, until it stops.
// It returns when the new leaders are known here, so that errors can name them, or when ctx is done, with the number of regions
// that lack one.
func (s *Store) EvacuateLeaders(ctx context.Context) (left int) {
	s.health.leaving.Store(true)
	ticks, stop := s.clock.NewTicker(s.cfg.TickInterval / 4)
	defer stop()
	for {
		if left = s.regions.notHandedOver(); left == 0 {
			return 0
		}
		select {
		case <-ctx.Done():
			return left
		case <-s.sup.stopping:
			return left
		case <-ticks:
		}
	}
}

// notHandedOver counts the regions with other voters that no other store is known to lead.
func (r *registry) notHandedOver() (n int) {
	for _, p := range r.all() {
		if r := p.role.Load(); p.initialized() && !r.always && (r.isLeader || r.leader == nil) {
			n++
		}
	}
	return n
}

// unfit reports whether other stores should lead.
func (h *health) unfit() bool {
	return h.leaving.Load() || h.isStuck() || h.usage.Load() > 0
}

// unfit reports whether other replicas should lead.
func (p *peer) unfit() bool { return p.damaged.Load() || p.store.health.unfit() }

// yields reports whether the peer leaves the leadership to others, because it is unfit or its store is slow.
func (p *peer) yields() bool { return p.unfit() || p.avoidsSelf() }

// tickUnfit is called with each tick of a peer that yields.
func (p *peer) tickUnfit() {
	if !p.isLeader {
		if p.store.health.isStuck() {
			p.releaseWaiting()
		}
		return
	}
	if !p.transfer.tickPause() {
		return
	}
	if to := p.successor(); to != 0 {
		p.transfer.pauseFor(transferPause * p.store.cfg.ElectionTicks)
		p.transferLeader(to)
	}
}

// successor is the voter that should lead instead: one that was heard of lately, has all of the log, or most of it, and space
// on its disk. 0: there is none.
func (p *peer) successor() (best uint64) {
	region, most := p.region.Load(), uint64(0)
	own, _ := p.matches()
	slow := p.avoidsSelf() && p.loop.now.After(p.transfer.lastResortUntil)
	if slow { // its followers are always behind under load
		own -= min(own, transferLagMax)
	}
	p.rn.WithProgress(func(id uint64, _ progressType, pr tracker.Progress) {
		m := peerByID(region, id)
		if id == p.id || m == nil || m.Role != metapb.PeerRole_Voter || pr.State != tracker.StateReplicate || pr.Match < own ||
			p.loop.now.Sub(p.members.lastHeard[id]) > p.store.cfg.electionTime() || p.avoids(m.StoreId) ||
			!(slow || p.damaged.Load() || p.store.health.leadsBetter(m.StoreId)) {
			return
		}
		// Of equals the region's number chooses, so that one store does not get all.
		if best == 0 || pr.Match > most || pr.Match == most && (p.regionID+id)%2 == 0 {
			best, most = id, pr.Match
		}
	})
	return best
}

// leadsBetter reports whether another store should lead instead of this one, as far as its disk is concerned.
func (h *health) leadsBetter(store uint64) bool {
	return h.leaving.Load() || h.isStuck() || h.hasMoreSpace(store)
}

// releaseWaiting answers those that wait for what is to be applied here, but will not be as long as the disk hangs.
func (p *peer) releaseWaiting() {
	p.proposals.failInLog(fmt.Errorf("%w: the disk of store %d hangs", storage.ErrUndetermined, p.store.cfg.StoreID))
	p.reads.failConfirmed(errServerIsBusy("the disk hangs"))
}

// leavesElection reports whether a message is not to be sent: it would ask for votes that other candidates should get.
func (p *peer) leavesElection(m *raftpb.Message) bool {
	return m.Type == raftpb.MsgPreVote && p.yields() && p.election.yield(len(p.region.Load().GetPeers()))
}

// refusesTransfer reports whether a message transfers leadership to a peer that is unfit for it, or is still installing a snapshot.
// The leader takes no writes during a transfer. A transfer to itself ends that at once, and not after an election timeout.
func (l *writeLoop) refusesTransfer(msg *raft_serverpb.RaftMessage) bool {
	m := msg.GetMessage()
	if raftpb.MessageType(m.GetMsgType()) != raftpb.MsgTimeoutNow {
		return false
	}
	if p := l.store.regions.get(msg.RegionId); p == nil || !p.yields() && !p.replacing.Load() {
		return false
	}
	l.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: msg.RegionId, RegionEpoch: msg.RegionEpoch, FromPeer: msg.ToPeer, ToPeer: msg.FromPeer,
		Message: toWire(&raftpb.Message{Type: raftpb.MsgTransferLeader, From: m.From, To: m.From, Term: m.Term}),
	})
	return true
}
