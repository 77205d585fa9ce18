package pd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
)

// This file keeps both leaderships, etcd's and the placement driver's, off the members in slow nodes. Each member gets the verdicts
// from the store in its node, because etcd's leader may be unable to replicate. See also slownotice.go.
//
//	a healthy member   asks etcd's slow leader for a transfer, and if that fails, starts an election
//	a slow member      resigns, campaigns only after the others have had their chance, and sends etcd's clients to them
//
// Nothing happens unless the healthy members are a majority. All steps are ordinary elections and resignations, so a wrong verdict
// is safe. If the slow member wins again, the attempts become rarer.
const (
	evictionPoll = 100 * time.Millisecond
	// evictionPauseMax bounds the time between two attempts.
	evictionPauseMax = time.Minute
)

// SetSlowMembers sets the client addresses of the members that should not lead, which may include this one.
func (s *Server) SetSlowMembers(addrs []string) { s.slow.Store(&addrs) }

// successors returns the members that should lead instead of the given one. There are none unless it is slow and can be spared.
func (s *Server) successors(member uint64) []*pdpb.Member {
	slow := s.slow.Load()
	if slow == nil || len(*slow) == 0 {
		return nil
	}
	var healthy []*pdpb.Member
	isSlow := false
	for _, m := range s.listMembers().all {
		if !slices.Contains(*slow, m.Name) {
			healthy = append(healthy, m)
		} else if m.MemberId == member {
			isSlow = true
		}
	}
	if !isSlow || len(healthy) <= s.voters()/2 {
		return nil
	}
	return healthy
}

func (s *Server) avoids(member uint64) bool { return len(s.successors(member)) > 0 }

// yields reports whether this member is slow, according to its node or to a notice, or has a wrong clock.
func (s *Server) yields() bool {
	return s.avoids(s.elections.member) || s.slowNotice.Load() == s.elections.member || s.hasWrongClock()
}

// evictionAttempts paces the attempts to end a leadership.
type evictionAttempts struct {
	since time.Time // from when an attempt has been needed; zero if none is
	last  time.Time
	pause time.Duration // after the last
}

// due reports whether to make an attempt: one has been needed for delay, and the pause after the last is over.
func (a *evictionAttempts) due(now time.Time, needed bool, delay time.Duration) bool {
	if !needed {
		a.since = time.Time{}
		return false
	}
	if a.since.IsZero() {
		a.since = now
	}
	if now.Sub(a.since) < delay || now.Sub(a.last) < a.pause {
		return false
	}
	if now.Sub(a.last) > 2*evictionPauseMax {
		a.pause = 0
	}
	a.last, a.pause = now, min(max(2*a.pause, 2*time.Second), evictionPauseMax)
	return true
}

// evictSlowLeaders runs until ctx is done.
func (s *Server) evictSlowLeaders(ctx context.Context) {
	var takeovers, resignations evictionAttempts
	var etcdLeader uint64 // the last known one: if the first successor deposes it and loses the election, the next must go on
	for self := s.elections.member; clock.Sleep(ctx, clock.Coalesce(evictionPoll)) == nil; {
		now, timeout := time.Now(), overload.Stretch(s.o.Etcd.ElectionTimeout)
		etcdLeader = cmp.Or(s.etcd.Server.Lead(), etcdLeader)
		s.fitness.set(!s.avoids(self))

		turn := slices.IndexFunc(s.successors(etcdLeader), func(m *pdpb.Member) bool { return m.MemberId == self })
		if takeovers.due(now, turn >= 0, time.Duration(turn)*timeout) {
			if err := s.takeOverEtcd(ctx, etcdLeader, timeout/2); err != nil && ctx.Err() == nil {
				s.o.Logger.Warn("cannot replace the slow leader of etcd", "err", err)
			}
		}

		term, delay := s.service.lead.Load(), time.Duration(0)
		if etcdLeader == self && !s.hasWrongClock() { // a change of etcd's leader would lose the writes of the resignation
			delay = 2 * timeout
		}
		if resignations.due(now, s.yields() && term != nil, delay) {
			reason := "this node is slow"
			if s.hasWrongClock() {
				reason = "this machine's clock is wrong"
			}
			s.o.Logger.Warn(reason + "; giving up the leadership of the placement drivers")
			term.leadership.signalLost()
		}
	}
}

// takeOverEtcd tries to make this member etcd's leader. An election deposes the old leader even if this member lacks entries and
// loses. That is safe because etcd confirms its reads with a quorum.
func (s *Server) takeOverEtcd(ctx context.Context, leader uint64, patience time.Duration) error {
	etcd, self := s.etcd.Server, s.elections.member
	s.o.Logger.Warn("the leader of etcd is in a slow node; replacing it")
	attempt, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if etcd.Lead() == leader && etcd.MoveLeader(attempt, leader, self) == nil {
		return nil
	}
	if cmp.Or(etcd.Lead(), leader) != leader {
		return nil
	}
	return etcd.Process(ctx, raftpb.Message{Type: raftpb.MsgTimeoutNow, From: self, To: self})
}

// awaitHealthyCandidates returns when this member may campaign: at once, unless it yields.
func (s *Server) awaitHealthyCandidates(ctx context.Context) error {
	if !s.yields() {
		return nil
	}
	return clock.Sleep(ctx, 3*s.o.Etcd.attemptTimeout())
}
