package raftstore

import (
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/raftstore/slowstore"
)

// This file keeps leaders off slow stores (package slowstore), in the regions whose other voters form a majority.
//
// A slow store transfers its leaders like an unfit one; see evacuate.go. That fails if it cannot replicate, or has not learned of
// the verdict. Its followers therefore ignore it after a while, and elect another leader when their timeouts expire.
//
// To raft and its leases that is only a loss of messages, so a wrong verdict is safe. Every refusal is limited in time, so a slow
// store still leads a region in which no other wins an election.

// The phases of an eviction end at these multiples of the election timeout. A follower waits for a transfer, then ignores its
// leader, and then follows it until the next attempt.
const evictionGrace, evictionEnd, evictionRetry = 1, 6, 60

// slowStores is the result of a round of the detector. It is immutable, and nil while no store is slow.
type slowStores struct {
	verdicts []slowstore.Verdict
	evict    bool
}

func (s *slowStores) list() []slowstore.Verdict {
	if s == nil {
		return nil
	}
	return s.verdicts
}

func (s *slowStores) has(store uint64) bool {
	return slices.ContainsFunc(s.list(), func(v slowstore.Verdict) bool { return v.Store == store })
}

// SlowStores returns the slow stores among this one and those with which it shares regions. The result is read-only.
func (s *Store) SlowStores() []slowstore.Verdict { return s.health.slow.Load().list() }

func (s *Store) setSlowStores(verdicts []slowstore.Verdict, evict bool) {
	old := s.health.slow.Load()
	if slices.Equal(old.list(), verdicts) && (old == nil || old.evict == evict) {
		return
	}
	var next *slowStores
	if len(verdicts) > 0 {
		next = &slowStores{verdicts, evict}
	}
	s.health.slow.Store(next)
	for _, v := range verdicts {
		if !old.has(v.Store) {
			s.log.Warn("a store replicates much more slowly than its peers", "slow_store", v.Store, "delays", s.detector.Delays())
		}
	}
	for _, v := range old.list() {
		if !next.has(v.Store) {
			s.log.Info("a store is no longer slower than its peers", "slow_store", v.Store)
		}
	}
	for _, l := range s.writeLoops {
		l.post((*writeLoop).reviewEvictions)
	}
}

// reviewEvictions wakes the hibernating regions whose leaders are to be evicted, and ends the evictions of the others.
func (l *writeLoop) reviewEvictions() {
	for _, id := range slices.Sorted(maps.Keys(l.peers)) {
		if p := l.peers[id]; p.avoidsLeader() {
			l.touch(p)
		} else {
			p.election.endEviction()
		}
	}
}

// avoids reports whether a store is slow and the region can do without it. Any goroutine may call it.
func (p *peer) avoids(store uint64) bool {
	h := p.store.health
	slow := h.slow.Load()
	if !slow.has(store) || !slow.evict {
		return false
	}
	voters, healthy := 0, 0
	for _, m := range p.region.Load().GetPeers() {
		if m.Role == metapb.PeerRole_Learner {
			continue
		}
		if voters++; !slow.has(m.StoreId) && h.usageOf(m.StoreId) == diskNormal {
			healthy++
		}
	}
	return healthy > voters/2
}

func (p *peer) avoidsSelf() bool   { return p.avoids(p.store.cfg.StoreID) }
func (p *peer) avoidsLeader() bool { return p.avoids(p.findPeer(p.leaderID).GetStoreId()) }

// screenForSlowStore reports whether a message must not reach raft because it would keep or make a slow store the leader.
func (p *peer) screenForSlowStore(m *raftpb.Message, from uint64) (drop bool) {
	if m.Term < p.term || !p.avoids(from) {
		return false
	}
	switch cfg := &p.store.cfg; m.Type {
	case raftpb.MsgPreVote:
		return !p.election.othersHaveFailed(cfg.ElectionTicks)
	case raftpb.MsgHeartbeat, raftpb.MsgApp:
		return p.election.evicts(p.loop.now, cfg.electionTime()*time.Duration(p.loop.slowdown))
	}
	return false
}
