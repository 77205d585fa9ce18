package raftstore

import (
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/scree-db/scree/internal/invariants"
)

// leaderTransfer is a peer's state for leader transfers. The write loop owns it.
//
//	idle --request--> waiting --prepare--> preparing --start--> started --end--> idle
//	                  for the transferee   the observer         raft blocks writes
//	                  to keep up           hands over           and sends MsgTimeoutNow
//
// Invariants:
//   - One transfer is under way at a time. Only one that is waiting can be replaced.
//   - A transfer starts only in the term in which it was requested.
//   - The observer is resumed once for each handover, and never while raft transfers the leadership.
type leaderTransfer struct {
	phase    transferPhase
	to, term uint64
	attempt  uint64   // counts the calls of prepare
	ticks    int      // in this phase
	resumes  []func() // results of Observer.HandOver

	pause           int       // ticks until an unfit leader requests another transfer
	lastResortUntil time.Time // until then a leader requests none for being slow

	held *heldTimeoutNow // of a transferee; see peer.stepTimeoutNow
}

type transferPhase byte

const (
	transferIdle transferPhase = iota
	transferWaiting
	transferPreparing
	transferStarted
)

// heldTimeoutNow is a MsgTimeoutNow that raft has ignored.
type heldTimeoutNow struct {
	message  raftpb.Message
	received time.Time
	applied  uint64 // raft's applied index at the last attempt
}

func (t *leaderTransfer) idle() bool { return t.phase == transferIdle }

// request returns false if another transfer is beyond waiting.
func (t *leaderTransfer) request(to, term uint64) bool {
	if t.phase > transferWaiting {
		return false
	}
	t.phase, t.to, t.term, t.ticks = transferWaiting, to, term, 0
	return true
}

// tickWaiting gives the transfer up after limit ticks or in another term, and reports whether it is still waiting.
func (t *leaderTransfer) tickWaiting(term uint64, limit int) bool {
	if t.ticks++; t.term != term || t.ticks > limit {
		t.phase = transferIdle
	}
	return t.phase == transferWaiting
}

func (t *leaderTransfer) prepare() (attempt uint64) {
	t.assertPhase(transferWaiting)
	t.phase, t.ticks = transferPreparing, 0
	t.attempt++
	return t.attempt
}

// onHandedOver reports whether the transfer has been waiting for this handover.
func (t *leaderTransfer) onHandedOver(attempt uint64, resume func()) bool {
	t.resumes = append(t.resumes, resume)
	return t.phase == transferPreparing && t.attempt == attempt
}

// tickPreparing reports whether a leader that cannot wait for the handover has waited long enough.
func (t *leaderTransfer) tickPreparing() bool {
	t.ticks++
	return t.ticks >= handOverTicks
}

// start reports whether raft is to transfer the leadership. Otherwise the transfer is over.
func (t *leaderTransfer) start(leads bool, term uint64) bool {
	t.assertPhase(transferPreparing)
	if t.phase = transferIdle; leads && t.term == term {
		t.phase = transferStarted
	}
	return t.phase == transferStarted
}

// end records that raft transfers no leadership, whatever the outcome was.
func (t *leaderTransfer) end() {
	if t.phase == transferStarted {
		t.phase = transferIdle
	}
}

// takeResumes returns the functions that are due to resume the observer.
func (t *leaderTransfer) takeResumes() (due []func()) {
	if t.phase != transferStarted {
		due, t.resumes = t.resumes, nil
	}
	return due
}

// tickPause reports whether an unfit leader may request a transfer.
func (t *leaderTransfer) tickPause() bool {
	if !t.idle() {
		return false
	}
	t.pause--
	return t.pause <= 0
}

func (t *leaderTransfer) pauseFor(ticks int)               { t.pause = ticks }
func (t *leaderTransfer) leadAsLastResort(until time.Time) { t.lastResortUntil = until }
func (t *leaderTransfer) hold(m *heldTimeoutNow)           { t.held = m }

func (t *leaderTransfer) assertPhase(want transferPhase) {
	if invariants.Enabled && t.phase != want {
		invariants.Failf("leader transfer in phase %d: want %d", t.phase, want)
	}
}

// transferLeader requests a leader transfer to another voter. It may come to nothing, so callers repeat it.
func (p *peer) transferLeader(to uint64) {
	m := peerByID(p.region.Load(), to)
	if m != nil && m.Role == metapb.PeerRole_Voter && to != p.id && p.transfer.request(to, p.term) && p.keepsUp(to) {
		p.prepareTransfer()
	}
}

// transferLagMax is how many entries a transferee may lack.
const transferLagMax = 1024

// keepsUp reports whether a voter is there, is not slow, and has nearly all of the log. A transfer to another blocks writes until
// the voter has caught up or an election timeout is over: the placement driver does not know at once that a store has died.
func (p *peer) keepsUp(id uint64) (ok bool) {
	own, _ := p.matches()
	silent := 3 * time.Duration(p.store.cfg.HeartbeatTicks) * p.store.cfg.TickInterval
	p.rn.WithProgress(func(other uint64, _ progressType, pr tracker.Progress) {
		if other == id {
			ok = pr.State == tracker.StateReplicate && pr.Match+transferLagMax >= own && p.loop.now.Sub(p.members.lastHeard[id]) <= silent
		}
	})
	return ok && !p.avoids(p.findPeer(id).GetStoreId())
}

func (p *peer) prepareTransfer() {
	attempt, term := p.transfer.prepare(), p.transfer.term
	p.store.sup.goRun(func() {
		resume, failure := p.store.observer.HandOver(p.regionID, term)
		p.loop.post(func(l *writeLoop) {
			if p.transfer.onHandedOver(attempt, resume) {
				if p.startTransfer() {
					p.warnOfLoss("leader transfer", failure)
				}
				l.touch(p)
			}
			p.resumeObserver()
		})
	})
}

// startTransfer returns false if the leadership has ended meanwhile, or the region has been merged into another.
func (p *peer) startTransfer() bool {
	if !p.transfer.start(!p.stopped && p.isLeader && p.store.regions.get(p.regionID) == p, p.term) {
		return false
	}
	p.lease.revoke(p.term, p.loop.now)
	p.publishRole()
	p.loop.announceParts()
	p.rn.TransferLeader(p.transfer.to)
	return true
}

func (p *peer) resumeObserver() {
	for _, resume := range p.transfer.takeResumes() {
		p.store.sup.goRun(resume)
	}
}

// tickTransfer is a leader's tick. Raft gives a transfer up after an election timeout.
func (p *peer) tickTransfer() {
	switch p.transfer.phase {
	case transferWaiting:
		if p.transfer.tickWaiting(p.term, p.store.cfg.ElectionTicks) && p.keepsUp(p.transfer.to) {
			p.prepareTransfer()
		}
	case transferPreparing:
		if (p.store.health.isStuck() || p.avoidsSelf()) && p.transfer.tickPreparing() {
			p.startTransfer()
		}
	}
	if p.transfer.phase == transferStarted && p.raftState().LeadTransferee == raft.None {
		p.transfer.end()
		p.resumeObserver()
	}
}

// stepTimeoutNow starts the transferee's election. Raft ignores the message while a membership change is committed but not applied
// here, as right after a move of the replica, and the leader would refuse writes for an election timeout. The peer therefore holds
// the message for retryTimeoutNow.
func (p *peer) stepTimeoutNow(m raftpb.Message, received time.Time) {
	p.step(m)
	p.transfer.hold(nil)
	if st := p.raftState(); st.RaftState == raft.StateFollower && st.Term == m.Term && st.Applied < st.Commit {
		p.transfer.hold(&heldTimeoutNow{m, received, st.Applied})
	}
}

// retryTimeoutNow repeats a held message once more entries are applied, but not when the leader is about to give the transfer up.
func (p *peer) retryTimeoutNow() {
	switch held := p.transfer.held; {
	case held == nil:
	case p.loop.now.Sub(held.received) > p.store.cfg.electionTime()/2:
		p.transfer.hold(nil)
	case p.raftState().Applied > held.applied:
		p.stepTimeoutNow(held.message, held.received)
	}
}
