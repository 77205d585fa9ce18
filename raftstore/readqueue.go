package raftstore

import (
	"slices"
	"sync/atomic"
	"time"
)

// readQueue holds the reads of a peer that wait for a read index, or for the data to reach it. The write loop owns it.
//
//	enqueue -> queued --startRound--> requested --confirm--> confirmed --release--> the reader goes on
//	              '---------------confirmKnown------------------^
//
// Invariants:
//   - A read is in one list until it gets its one outcome.
//   - The rounds in requested ascend by ID. A read index confirms only rounds that began before it was requested.
//   - A read succeeds only when its index is applied.
type readQueue struct {
	queued    []*read
	requested []*readRound
	confirmed []*readRound

	seq          uint64 // the last ID of a round, or nonce
	postponed    bool   // raft has not got the request of some round; see peer.lacksReadIndex
	clientRounds uint64 // the number of rounds that have served clients
}

// readRound is the reads that share one read index.
type readRound struct {
	id      uint64
	attempt uint16 // the number of its requests
	issued  time.Time
	reads   []*read
	guarded bool   // it needs the leader's ReadGuard, so the response for a later round does not confirm it
	index   uint64 // once it is confirmed
	ticks   int    // since it began
}

func (q *readQueue) empty() bool { return len(q.queued)+len(q.requested)+len(q.confirmed) == 0 }

func (q *readQueue) enqueue(rd *read) { q.queued = append(q.queued, rd) }

// confirmKnown confirms the queued reads that have an index. Those that name a term fail if check does.
func (q *readQueue) confirmKnown(check func(*read) error) {
	q.queued = slices.DeleteFunc(q.queued, func(rd *read) bool {
		if rd.index == 0 {
			return false
		}
		if rd.term != 0 {
			if err := check(rd); err != nil {
				rd.done <- err
				return true
			}
		}
		q.confirmed = append(q.confirmed, &readRound{index: rd.index, reads: []*read{rd}})
		return true
	})
}

// refuse fails the queued reads that a follower cannot serve, which are all if it knows no leader.
func (q *readQueue) refuse(err error, hasLeader bool) {
	q.queued = slices.DeleteFunc(q.queued, func(rd *read) bool {
		if rd.replica && hasLeader {
			return false
		}
		rd.done <- err
		return true
	})
}

// startRound makes a round of the queued reads. It returns nil if there are none.
func (q *readQueue) startRound(now time.Time) *readRound {
	if len(q.queued) == 0 {
		return nil
	}
	if slices.ContainsFunc(q.queued, func(rd *read) bool { return !rd.isOwn }) {
		q.clientRounds++
	}
	round := &readRound{id: q.nextID(), issued: now, reads: q.queued}
	q.queued, q.requested = nil, append(q.requested, round)
	return round
}

func (q *readQueue) nextID() uint64 {
	q.seq++
	return q.seq
}

func (q *readQueue) setPostponed(postponed bool) { q.postponed = postponed }

// confirm records the read index of the round id, which also holds for the unguarded rounds before it. It returns that round, or
// nil if it is unknown or still lacks the verdicts of the leader's guard.
func (q *readQueue) confirm(id, index uint64, payload []byte, guard ReadGuard) (own *readRound, err error) {
	q.requested = slices.DeleteFunc(q.requested, func(round *readRound) bool {
		confirmed := round.id <= id && !round.guarded
		if round.id == id && round.guarded {
			confirmed, err = round.applyVerdicts(payload, guard)
		}
		if confirmed {
			round.index, q.confirmed = index, append(q.confirmed, round)
			if round.id == id {
				own = round
			}
		}
		return confirmed
	})
	return own, err
}

// release lets the confirmed reads go on, up to the first whose index is not applied.
func (q *readQueue) release(applied uint64) {
	for len(q.confirmed) > 0 && q.confirmed[0].index <= applied {
		finishReads(q.confirmed[0].reads, nil)
		q.confirmed = q.confirmed[1:]
	}
}

// tick returns the age in ticks of the oldest unconfirmed round, or 0.
func (q *readQueue) tick() (age int) {
	for _, round := range q.requested {
		round.ticks++
		age = max(age, round.ticks)
	}
	return age
}

func (q *readQueue) failUnconfirmed(err error) {
	finishReads(q.queued, err)
	for _, round := range q.requested {
		finishReads(round.reads, err)
	}
	q.queued, q.requested = nil, nil
}

func (q *readQueue) failConfirmed(err error) {
	for _, round := range q.confirmed {
		finishReads(round.reads, err)
	}
	q.confirmed = nil
}

func finishReads(reads []*read, err error) {
	for _, rd := range reads {
		rd.done <- err
	}
}

// leaderLease is the time before which no other peer can be elected. Readers get it through peer.role. The write loop owns it,
// except that any goroutine may call beginRenewal.
//
// Invariants:
//   - A lease is valid only in the term in which a quorum has granted it.
//   - A term in which a leader transfer has started gets no further lease: the transferee's election ignores leases.
type leaderLease struct {
	term     uint64
	expiry   time.Time
	revoked  uint64      // the term of the last leader transfer
	renewing atomic.Bool // a reader has queued a read that only renews the lease
}

func (l *leaderLease) expiryIn(term uint64) time.Time {
	if l.term != term {
		return time.Time{}
	}
	return l.expiry
}

// extend reports whether the lease has become longer.
func (l *leaderLease) extend(term uint64, expiry time.Time) bool {
	if l.revoked == term || !expiry.After(l.expiryIn(term)) {
		return false
	}
	l.term, l.expiry = term, expiry
	return true
}

// expire ends the lease until the next extension, and revoke for the rest of the term.
func (l *leaderLease) expire(term uint64, now time.Time) { l.term, l.expiry = term, now }
func (l *leaderLease) revoke(term uint64, now time.Time) {
	l.term, l.expiry, l.revoked = term, now, term
}

// beginRenewal returns false if a renewal is under way.
func (l *leaderLease) beginRenewal() bool { return l.renewing.CompareAndSwap(false, true) }
func (l *leaderLease) endRenewal()        { l.renewing.Store(false) }
