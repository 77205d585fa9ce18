package raftstore

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
)

// Region hibernation. The peers of an idle region stop ticking and sending heartbeats, so an unused region costs almost no CPU.
//
//	leader      idle for Config.HibernateAfter, all peers have its log -> sends MsgHibernateRequest with its last index
//	followers   idle, and have applied up to that index                -> hibernate, send MsgHibernateResponse
//	leader      still idle, and all followers have responded           -> hibernates
//
// Messages, proposals, reads and placement driver operators wake a peer (writeLoop.touch). A follower that wakes also wakes its
// leader, whose heartbeats wake the other followers.
//
// A hibernating follower cannot detect the failure of its leader. Stores that share hibernating regions therefore exchange store
// heartbeats, which are messages with region id 0. If a store is silent for an election timeout, all peers that depend on it wake.
// A store with many others sends its heartbeats less often, and the timeout grows by as much as their interval; see
// slowstore.Detector.Pace. Clients do not wait for that: one that cannot reach the leader asks the followers, which wakes them.
//
// Hibernation is safe because it only stops clocks: it can lengthen the time during which a follower refuses to vote, but never
// shorten it. Stores older than 8.5.3 do not respond to the request, so their regions stay awake.

// hibernation is the hibernation state of a peer. The write loop owns it; any goroutine may read asleep.
//
//	leader    active --tick--> idle --tick--> requested --agree, sleep--> asleep --wake--> active
//	follower  active -----------------------sleep-----------------------> asleep --wake--> active
//
// Invariants:
//   - A leader sleeps only if all followers have agreed since its last request. Activity, or a follower that wakes, voids them all.
//   - dependsOn is empty unless the peer is asleep. Each of those stores counts the peer once.
type hibernation struct {
	asleep    atomic.Bool
	idleTicks int
	activity  uint64          // a counter that grows with each write and each read of a client, at the last tick
	agreed    map[uint64]bool // the followers that have hibernated; nil unless the leader has requested that
	sleptAt   time.Time
	dependsOn []*remoteStore // stores whose failure must wake this peer
}

// tick is a leader's tick. After limit idle ones, the leader is to send requests if all peers have its log. It then waits for
// responses, and must not tick raft.
func (h *hibernation) tick(limit int, activity uint64, idle bool, replicated func() bool) (request, wait bool) {
	switch {
	case activity != h.activity:
		h.activity = activity
	case !idle: // a background read, as for resolved timestamps, delays hibernation but keeps the count
		h.idleTicks, h.agreed = min(h.idleTicks, limit-1), nil
		return false, false
	default:
		if h.idleTicks++; h.idleTicks < limit {
			return false, false
		}
		if request = h.idleTicks == limit && replicated(); request {
			h.agreed = map[uint64]bool{}
		}
		if h.agreed != nil && h.idleTicks <= limit+hibernateTicks {
			return request, true
		}
	}
	h.restart()
	return false, false
}

func (h *hibernation) restart() { h.idleTicks, h.agreed = 0, nil }

// agree records a follower's response, and reports whether all followers have agreed.
func (h *hibernation) agree(follower uint64, followers int) bool {
	if h.agreed == nil {
		return false
	}
	h.agreed[follower] = true
	return len(h.agreed) == followers
}

func (h *hibernation) sleep(now time.Time, dependsOn []*remoteStore) {
	h.asleep.Store(true)
	h.sleptAt, h.dependsOn = now, dependsOn
}

// wake returns the stores that the peer has depended on.
func (h *hibernation) wake() (dependedOn []*remoteStore) {
	h.asleep.Store(false)
	h.restart()
	dependedOn, h.dependsOn = h.dependsOn, nil
	return dependedOn
}

// leaderSilence returns for how long a follower has slept without hearing from its leader's store.
func (h *hibernation) leaderSilence(now time.Time) time.Duration {
	if len(h.dependsOn) == 0 {
		return 0
	}
	return min(now.Sub(h.sleptAt), now.Sub(h.dependsOn[0].heard))
}

// remoteStore tracks the liveness of another store that shares hibernating regions with this one. The write loop owns it.
type remoteStore struct {
	store      uint64
	led        int       // hibernating local leaders with a peer on that store
	followed   int       // hibernating local followers whose leader is on that store
	heard      time.Time // time of its last heartbeat, or of the creation of this record
	mismatches int       // consecutive heartbeats that reported fewer leaders than there are followers here
}

const (
	// hibernateTicks is the number of ticks that a leader waits for responses. It sends no raft heartbeats meanwhile, because they
	// would wake the followers that have responded.
	hibernateTicks = 2
	// mismatchesMax is the number of mismatched store heartbeats after which the peers wake. A mismatch suggests that a follower
	// has been removed from its region without knowing it.
	mismatchesMax = 50
)

// isIdle reports whether a peer has a leader, has applied its whole log and has no pending work.
func (p *peer) isIdle() bool {
	region, last := p.region.Load(), p.logEnd.Load()
	return region != nil && !p.stopped && p.leaderID != raft.None && !p.unfit() && !p.avoidsLeader() &&
		p.appliedIndex == last && p.committed.Load() == last &&
		!isJoint(region) && p.merge.prepared.Load() == nil && p.merge.barrier.Load() == 0 &&
		p.snapshots.idle() && p.resolver.lastPart <= p.resolver.recorded &&
		p.proposals.empty() && p.reads.empty() && len(p.merge.waiters) == 0
}

// isStable reports whether a leader has no leader transfer, membership change or unsafe recovery in progress.
func (p *peer) isStable() bool {
	return p.transfer.idle() && p.members.stable()
}

// tickIdle reports whether a leader is waiting for its followers to hibernate, in which case raft must not be ticked.
func (p *peer) tickIdle() bool {
	limit, last := int(p.store.cfg.HibernateAfter/p.store.cfg.TickInterval), p.logEnd.Load()
	if limit <= 0 || len(p.store.writeLoops) > 1 {
		return false
	}
	replicated := func() bool { return p.matchedByAll() >= last }
	request, wait := p.hibernation.tick(limit, last+p.reads.clientRounds, p.isIdle() && p.isStable(), replicated)
	if request {
		for _, m := range p.region.Load().Peers {
			p.sendExtra(m, raft_serverpb.ExtraMessageType_MsgHibernateRequest)
		}
	}
	return wait
}

// sendExtra sends an ExtraMessage, which bypasses raft, to another peer.
func (p *peer) sendExtra(to *metapb.Peer, t raft_serverpb.ExtraMessageType) {
	if to == nil || to.Id == p.id {
		return
	}
	p.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: p.regionID, FromPeer: p.self(), ToPeer: to, RegionEpoch: p.region.Load().GetRegionEpoch(),
		DiskUsage: p.store.health.diskUsage(),
		ExtraMsg:  &raft_serverpb.ExtraMessage{Type: t, Index: p.logEnd.Load()},
	})
}

// onExtra handles a hibernation request, a hibernation response or a wake-up message.
func (l *writeLoop) onExtra(p *peer, msg *raft_serverpb.RaftMessage) {
	from, hasAll := msg.FromPeer, msg.ExtraMsg.Index == p.logEnd.Load()
	switch msg.ExtraMsg.Type {
	case raft_serverpb.ExtraMessageType_MsgHibernateRequest:
		if hasAll && !p.isLeader && p.leaderID == from.Id && p.isIdle() {
			l.hibernate(p)
			p.sendExtra(from, raft_serverpb.ExtraMessageType_MsgHibernateResponse)
		}
	case raft_serverpb.ExtraMessageType_MsgHibernateResponse:
		region := p.region.Load()
		if hasAll && p.isLeader && peerByID(region, from.Id) != nil && p.hibernation.agree(from.Id, len(region.Peers)-1) &&
			p.isIdle() && p.isStable() {
			l.hibernate(p)
		}
	case raft_serverpb.ExtraMessageType_MsgRegionWakeUp:
		p.hibernation.restart() // the follower has taken back its response, and would hold an election without heartbeats
		l.touch(p)
	}
}

// hibernate stops ticking a peer and starts tracking the stores that it depends on.
func (l *writeLoop) hibernate(p *peer) {
	if p.hibernation.asleep.Load() {
		return
	}
	var stores []*remoteStore
	for _, m := range p.region.Load().Peers {
		if m.Id == p.id || !p.isLeader && m.Id != p.leaderID {
			continue
		}
		c := l.companions[m.StoreId]
		if c == nil {
			c = &remoteStore{store: m.StoreId, heard: l.now}
			l.companions[m.StoreId] = c
		}
		c.count(p.isLeader, 1)
		stores = append(stores, c)
	}
	p.hibernation.sleep(l.now, stores)
	l.setTicking(p)
}

func (c *remoteStore) count(leads bool, n int) {
	if leads {
		c.led += n
	} else {
		c.followed += n
	}
}

// wake resumes ticking a hibernating peer. A follower also wakes its leader.
func (l *writeLoop) wake(p *peer) {
	if !p.hibernation.asleep.Load() {
		return
	}
	for _, c := range p.hibernation.wake() {
		if c.count(p.isLeader, -1); c.led+c.followed == 0 {
			delete(l.companions, c.store)
		}
	}
	if p.isLeader {
		p.members.onWake(l.now)
	} else {
		p.sendExtra(p.findPeer(p.leaderID), raft_serverpb.ExtraMessageType_MsgRegionWakeUp)
	}
	l.setTicking(p)
}

// tickRemoteStores sends store heartbeats and wakes the peers that depend on a silent store. If this store is unfit to lead, it
// wakes all peers so that leadership can be transferred.
func (l *writeLoop) tickRemoteStores() {
	cfg := &l.store.cfg
	l.storeTicks++
	for _, id := range slices.Sorted(maps.Keys(l.companions)) {
		c, interval := l.companions[id], cfg.HeartbeatTicks*l.store.detector.Pace(id)
		timeout := cfg.electionTime()*time.Duration(l.slowdown) + time.Duration(interval-cfg.HeartbeatTicks)*cfg.TickInterval
		switch {
		case c == nil:
		case l.store.health.unfit():
			l.wakeDependents(c)
		case l.now.Sub(c.heard) > timeout:
			for _, p := range l.dependents(c) {
				l.suspectLeader(p)
			}
		case l.storeTicks%interval == 0:
			l.sendStoreHeartbeat(c)
		}
	}
}

// dependents returns the hibernating peers that depend on a store, sorted by region id.
func (l *writeLoop) dependents(c *remoteStore) (peers []*peer) {
	for _, p := range l.peers {
		if slices.Contains(p.hibernation.dependsOn, c) {
			peers = append(peers, p)
		}
	}
	slices.SortFunc(peers, func(a, b *peer) int { return cmp.Compare(a.regionID, b.regionID) })
	return peers
}

func (l *writeLoop) wakeDependents(c *remoteStore) {
	for _, p := range l.dependents(c) {
		l.touch(p)
	}
}

// suspectLeader wakes a peer. A hibernating follower gets the ticks that it has missed since it last heard from its leader's store,
// up to one election timeout, so that hibernation does not delay the election after a leader failure.
func (l *writeLoop) suspectLeader(p *peer) {
	missed := 0
	if !p.isLeader {
		missed = int(p.hibernation.leaderSilence(l.now) / l.store.cfg.TickInterval)
	}
	l.touch(p)
	for range min(missed, l.store.cfg.ElectionTicks) {
		p.rn.Tick()
	}
}

// sendStoreHeartbeat reports to a store that this one is alive, and how many hibernating leaders here have a peer there.
func (l *writeLoop) sendStoreHeartbeat(c *remoteStore) {
	l.store.transport.Send(&raft_serverpb.RaftMessage{
		FromPeer: &metapb.Peer{StoreId: l.store.cfg.StoreID}, ToPeer: &metapb.Peer{StoreId: c.store},
		DiskUsage: l.store.health.diskUsage(),
		ExtraMsg:  &raft_serverpb.ExtraMessage{Type: raft_serverpb.ExtraMessageType_MsgHibernateRequest, Index: uint64(c.led)},
	})
}

func (l *writeLoop) onStoreHeartbeat(msg *raft_serverpb.RaftMessage) {
	c := l.companions[msg.FromPeer.StoreId]
	if c == nil {
		return
	}
	c.heard = l.now
	if uint64(c.followed) <= msg.ExtraMsg.GetIndex() {
		c.mismatches = 0
	} else if c.mismatches++; c.mismatches > mismatchesMax {
		l.wakeDependents(c)
	}
}
