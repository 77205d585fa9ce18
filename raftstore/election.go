package raftstore

import "time"

// electionState counts how long a peer has been without contact or without a leader, and bounds its abstention from elections.
// The write loop owns it.
//
// Invariant: every abstention ends, so a region gets a leader even if all its stores are unfit or slow.
type electionState struct {
	silentTicks     int       // since the last message from the group
	leaderlessTicks int       // since the peer last knew a leader
	yielded         int       // vote requests that an unfit peer has held back since then; see evacuate.go
	evictingSince   time.Time // start of the last attempt to evict a slow leader; see evictslow.go
}

func (e *electionState) onContact()   { e.silentTicks = 0 }
func (e *electionState) onLeader()    { e.yielded = 0 }
func (e *electionState) endEviction() { e.evictingSince = time.Time{} }

// tick is a follower's tick. It reports whether the peer is to find out if it has been removed: from the placement driver, which
// a leaderless peer asks ever less often, and from its group, after each period of silence.
func (e *electionState) tick(leaderless bool, period int) (askPlacement, askGroup bool) {
	e.silentTicks++
	if e.leaderlessTicks++; !leaderless {
		e.leaderlessTicks = 0
	}
	n := e.leaderlessTicks / period
	return leaderless && e.leaderlessTicks%period == 0 && (n&(n-1) == 0 || n%16 == 0), e.silentTicks%period == 0
}

// othersHaveFailed reports whether the peers that should lead have had their elections.
func (e *electionState) othersHaveFailed(electionTicks int) bool {
	return e.leaderlessTicks >= electionsLeft*electionTicks
}

// yield reports whether an unfit peer, one of the given number, holds back another vote request.
func (e *electionState) yield(peers int) bool {
	if e.yielded >= electionsLeft*peers {
		return false
	}
	e.yielded++
	return true
}

// evicts reports whether the peer ignores a slow leader now. It begins an attempt if one is due.
func (e *electionState) evicts(now time.Time, timeout time.Duration) bool {
	elapsed := now.Sub(e.evictingSince)
	if elapsed >= evictionRetry*timeout {
		e.evictingSince, elapsed = now, 0
	}
	return elapsed >= evictionGrace*timeout && elapsed < evictionEnd*timeout
}
