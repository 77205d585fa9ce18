package raftstore

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
)

// The peers of idle regions hibernate: without ticks and heartbeats, regions that nobody uses cost next to nothing.
//
//	leader      idle for Config.HibernateAfter, all peers have its log -> MsgHibernateRequest to the others, with its last index
//	followers   have applied all of that, and are idle                 -> hibernate, MsgHibernateResponse
//	leader      all have responded, and it is still idle               -> hibernates
//
// Messages, commands, reads and orders of the placement driver wake a peer (writeLoop.touch). A follower then wakes its leader, whose
// heartbeats wake the others.
//
// A hibernating follower does not notice that its leader is gone. So stores that share hibernating regions send each other beacons,
// which are messages of region 0. All peers that share a region with a store wake when it has been silent for an election's time.
//
// Hibernation is safe because it only stops clocks: a follower keeps its promise to vote for nobody for longer, never for shorter.
// Stores of releases before 8.5.3 do not respond, and keep their regions awake.

// hibernation is what a peer knows of it. Write loop.
type hibernation struct {
	idleTicks  int
	readBy     uint64          // rounds of clients' reads
	activity   uint64          // what the log and those had come to when the region was last found busy
	agreed     map[uint64]bool // leader: peers that hibernate; nil: they were not asked
	sleptAt    time.Time
	companions []*companion // stores that have to stay alive for it
}

// companion is another store that shares hibernating regions with this one.
type companion struct {
	store    uint64
	led      int       // leaders that hibernate here, with a peer there
	followed int       // followers that hibernate here, with their leader there
	heard    time.Time // of its last beacon, or the beginning
	excess   int       // beacons in a row that know of fewer followers than hibernate here
}

const (
	// hibernateTicks is how long a leader waits for responses. Its heartbeats would wake those that have responded.
	hibernateTicks = 2
	// excessMax is after how many beacons followers are woken of which their leader may not know: they may have left the region.
	excessMax = 50
)

// isIdle reports whether a peer has nothing to do but to wait.
func (p *peer) isIdle() bool {
	region, last := p.region.Load(), p.logEnd.Load()
	return region != nil && !p.stopped && p.leaderID != raft.None && !p.unfit() && p.appliedIndex == last && p.committed.Load() == last &&
		!isJoint(region) && p.merge.Load() == nil && p.barrier.Load() == 0 && p.inbound == nil && p.applying == nil && len(p.outbound) == 0 &&
		len(p.queue)+len(p.proposals)+len(p.reads)+len(p.asked)+len(p.confirmed)+len(p.replications) == 0
}

// isSettled reports whether a leader has no plans for its region.
func (p *peer) isSettled() bool {
	return p.preparing == nil && !p.offered && len(p.promoting) == 0 && p.forsaken == nil && p.changing == 0
}

// tickIdle has the peers of an idle region hibernate. It reports whether the leader waits for them, and is to have no tick.
func (p *peer) tickIdle() (waits bool) {
	limit := int(p.store.cfg.HibernateAfter / p.store.cfg.TickInterval)
	activity := p.logEnd.Load() + p.readBy
	switch {
	case limit <= 0 || len(p.store.writeLoops) > 1 || activity != p.activity:
		p.activity, p.idleTicks, p.agreed = activity, 0, nil
		return false
	case !p.isIdle() || !p.isSettled(): // with a read of the store itself, such as resolved timestamps need
		p.idleTicks, p.agreed = min(p.idleTicks, limit-1), nil
		return false
	}
	p.idleTicks++
	switch {
	case p.idleTicks < limit:
		return false
	case p.idleTicks == limit && p.matchedByAll() >= p.logEnd.Load():
		p.agreed = map[uint64]bool{}
		for _, m := range p.region.Load().Peers {
			p.sendExtra(m, raft_serverpb.ExtraMessageType_MsgHibernateRequest)
		}
		return true
	case p.agreed != nil && p.idleTicks <= limit+hibernateTicks:
		return true
	}
	p.idleTicks, p.agreed = 0, nil
	return false
}

// sendExtra sends a message that is not raft's to another peer.
func (p *peer) sendExtra(to *metapb.Peer, t raft_serverpb.ExtraMessageType) {
	if to == nil || to.Id == p.id {
		return
	}
	p.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: p.regionID, FromPeer: p.self(), ToPeer: to, RegionEpoch: p.region.Load().GetRegionEpoch(), DiskUsage: p.store.health.diskUsage(),
		ExtraMsg: &raft_serverpb.ExtraMessage{Type: t, Index: p.logEnd.Load()},
	})
}

// onExtra takes such a message.
func (l *writeLoop) onExtra(p *peer, msg *raft_serverpb.RaftMessage) {
	from, hasAll := msg.FromPeer, msg.ExtraMsg.Index == p.logEnd.Load()
	switch msg.ExtraMsg.Type {
	case raft_serverpb.ExtraMessageType_MsgHibernateRequest:
		if hasAll && !p.isLeader && p.leaderID == from.Id && p.isIdle() {
			l.hibernate(p)
			p.sendExtra(from, raft_serverpb.ExtraMessageType_MsgHibernateResponse)
		}
	case raft_serverpb.ExtraMessageType_MsgHibernateResponse:
		if !hasAll || !p.isLeader || p.agreed == nil || peerByID(p.region.Load(), from.Id) == nil {
			return
		}
		p.agreed[from.Id] = true
		if len(p.agreed) == len(p.region.Load().Peers)-1 && p.isIdle() && p.isSettled() {
			l.hibernate(p)
		}
	case raft_serverpb.ExtraMessageType_MsgRegionWakeUp:
		l.touch(p)
	}
}

// hibernate takes a peer's ticks away.
func (l *writeLoop) hibernate(p *peer) {
	if p.hibernates.Load() {
		return
	}
	p.hibernates.Store(true)
	p.sleptAt = l.now
	for _, m := range p.region.Load().Peers {
		if m.Id == p.id || !p.isLeader && m.Id != p.leaderID {
			continue
		}
		c := l.companions[m.StoreId]
		if c == nil {
			c = &companion{store: m.StoreId, heard: l.now}
			l.companions[m.StoreId] = c
		}
		c.count(p.isLeader, 1)
		p.companions = append(p.companions, c)
	}
	l.setTicking(p)
}

func (c *companion) count(leads bool, n int) {
	if leads {
		c.led += n
	} else {
		c.followed += n
	}
}

// wake gives a peer its ticks back.
func (l *writeLoop) wake(p *peer) {
	if !p.hibernates.Load() {
		return
	}
	p.hibernates.Store(false)
	for _, c := range p.companions {
		if c.count(p.isLeader, -1); c.led+c.followed == 0 {
			delete(l.companions, c.store)
		}
	}
	p.companions, p.idleTicks, p.agreed = nil, 0, nil
	if p.isLeader {
		for id := range p.lastHeard { // all were there when it went to sleep, and their stores have been since
			p.lastHeard[id] = l.now
		}
	} else {
		p.sendExtra(p.findPeer(p.leaderID), raft_serverpb.ExtraMessageType_MsgRegionWakeUp)
	}
	l.setTicking(p)
}

// tickCompanions sends beacons, and wakes peers that have lost a companion. A store that is unfit to lead wakes all, to hand them over.
func (l *writeLoop) tickCompanions() {
	l.beats++
	for _, id := range slices.Sorted(maps.Keys(l.companions)) {
		c := l.companions[id]
		switch {
		case c == nil:
		case l.store.health.unfit():
			l.wakeWith(c)
		case l.now.Sub(c.heard) > l.store.cfg.electionTime():
			for _, p := range l.wakeWith(c) {
				p.makeUpTicks()
			}
		case l.beats%l.store.cfg.HeartbeatTicks == 0:
			l.sendBeacon(c)
		}
	}
}

// wakeWith wakes the peers that share a region with a store.
func (l *writeLoop) wakeWith(c *companion) (woken []*peer) {
	for _, p := range l.peers {
		if slices.Contains(p.companions, c) {
			woken = append(woken, p)
		}
	}
	slices.SortFunc(woken, func(a, b *peer) int { return cmp.Compare(a.regionID, b.regionID) })
	for _, p := range woken {
		l.touch(p)
	}
	return woken
}

// makeUpTicks lets a follower whose leader is gone stand for election, or vote, as soon as if it had been awake.
func (p *peer) makeUpTicks() {
	if p.isLeader {
		return
	}
	for range min(p.store.cfg.ElectionTicks, int(p.loop.now.Sub(p.sleptAt)/p.store.cfg.TickInterval)) {
		p.rn.Tick()
	}
}

func (l *writeLoop) sendBeacon(c *companion) {
	l.store.transport.Send(&raft_serverpb.RaftMessage{
		FromPeer: &metapb.Peer{StoreId: l.store.cfg.StoreID}, ToPeer: &metapb.Peer{StoreId: c.store}, DiskUsage: l.store.health.diskUsage(),
		ExtraMsg: &raft_serverpb.ExtraMessage{Type: raft_serverpb.ExtraMessageType_MsgHibernateRequest, Index: uint64(c.led)},
	})
}

func (l *writeLoop) onBeacon(msg *raft_serverpb.RaftMessage) {
	c := l.companions[msg.FromPeer.StoreId]
	if c == nil {
		return
	}
	c.heard = l.now
	if uint64(c.followed) <= msg.ExtraMsg.GetIndex() {
		c.excess = 0
	} else if c.excess++; c.excess > excessMax {
		l.wakeWith(c)
	}
}
