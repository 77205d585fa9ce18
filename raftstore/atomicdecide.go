package raftstore

import (
	"slices"
)

// This file is the leader's part in resolving atomic writes; see atomicresolve.go. The leader records outcomes in decision entries,
// so that its region stops depending on others. It also delays admin commands until no outcome can be lost with a replica.

const (
	// decisionTicks is the interval of the decisions that record committed parts.
	decisionTicks = 4
	// patienceElections is the number of election timeouts for which a leader waits for another region.
	patienceElections = 3
)

// atomicLeader is a leader's state for atomic writes in one term. The write loop owns it.
type atomicLeader struct {
	unappended uint64       // entries that are proposed and not in the log yet
	lastWrite  *atomicWrite // the last one with a part here
	lastLinked uint64       // index of that part
	lastAbort  uint64       // index of the last decision that aborts parts
	decided    uint64       // the last committed part that a proposed decision covers
	ledTicks   int
}

func (a *atomicLeader) reset()                 { *a = atomicLeader{} }
func (a *atomicLeader) onProposed()            { a.unappended++ }
func (a *atomicLeader) onAppended()            { a.unappended = 0 }
func (a *atomicLeader) onDecided(part uint64)  { a.decided = part }
func (a *atomicLeader) onAborted(index uint64) { a.lastAbort = index }

func (a *atomicLeader) onLinked(w *atomicWrite, index uint64) { a.lastWrite, a.lastLinked = w, index }

// tick reports whether it is time to record the committed parts in a decision.
func (a *atomicLeader) tick() bool {
	a.ledTicks++
	return a.ledTicks%decisionTicks == 0
}

// nextIndex returns the index of the next entry that this leader proposes.
func (p *peer) nextIndex() uint64 { return p.logEnd.Load() + p.parts.unappended + 1 }

// hasPreparedPart reports whether this leader has proposed a part whose outcome is unknown.
func (p *peer) hasPreparedPart() bool { return p.parts.lastLinked > p.resolver.handed }

// tickResolver does what no event triggers.
func (p *peer) tickResolver() {
	r := &p.resolver
	r.prunePartners(p.loop)
	if r.tick() {
		p.releaseResponses()
		p.loop.scheduleResolve(p)
	}
	if !p.isLeader {
		return
	}
	if r.waitsAt != 0 {
		p.abortIfLost()
	}
	if last := r.lastPart; p.parts.tick() && last > max(r.recorded, p.parts.decided) && p.proposeDecision(decision{committed: last}) {
		p.parts.onDecided(last)
	}
	if p.proposals.tickDelayed(patienceElections*p.store.cfg.ElectionTicks) &&
		slices.ContainsFunc(r.partners, func(other partner) bool { return p.loop.peers[other.region] == nil }) {
		p.store.merger.passOn(p, nil) // another leader may have a replica of that partner
	}
}

// proposeDecision returns false if raft refuses the entry, as it does during a leader transfer. A later tick tries again.
func (p *peer) proposeDecision(d decision) bool {
	version := p.descriptor().GetRegionEpoch().GetVersion()
	pr := &proposal{payload: d.encode(version), kind: kindDecision, version: version, done: make(chan error, 1)}
	p.proposeEntry([]*proposal{pr})
	p.loop.touch(p)
	return len(pr.done) == 0
}

// abortIfLost aborts the part that the leader waits at, if a linked region has gone on without its write.
//
// This is presumed abort. A region that has committed the write lists this one as a partner until this log has recorded the
// outcome. The leader knows of such a record, because it has received all entries of earlier terms.
func (p *peer) abortIfLost() {
	r := &p.resolver
	if _, term := r.received(); term != p.term || p.parts.lastAbort > r.waitsAt || r.waitsAt <= r.known {
		return
	}
	stuck := r.waitTicks%(patienceElections*p.store.cfg.ElectionTicks) == 0
	unsafe := stuck && p.members.recovering()
	if !slices.ContainsFunc(r.front.links, func(l link) bool { return r.hasLost(l, p.loop, unsafe) }) {
		if stuck { // the other replicas on this store may be missing or far behind
			p.store.merger.passOn(p, nil)
		}
		return
	}
	if index := p.nextIndex(); p.proposeDecision(decision{committed: r.lastPart, abortFrom: r.waitsAt}) {
		p.parts.onAborted(index)
		p.proposals.cutDependencies()
	}
}

// hasLost reports whether a linked region has passed the position of its part without committing it. In an unsafe recovery, a
// region that has no replica here counts as lost.
func (r *resolver) hasLost(l link, loop *writeLoop, unsafe bool) bool {
	switch q := loop.peers[l.region]; {
	case q == nil:
		return unsafe || loop.hasRemoved(l.region)
	case q.resolver.committedAt(r.region) >= r.waitsAt:
		return false
	case q.resolver.waitsAt == 0:
		return q.resolver.handed >= l.index || q.resolver.handedTerm > l.term
	case q.resolver.waitsAt == l.index:
		return q.resolver.pending[0].Term != l.term
	default:
		return q.resolver.waitsAt > l.index || q.resolver.pending[0].Term > l.term
	}
}

// hasRemoved reports whether a region has a tombstone on this store. Every voter has had the region's data, so the tombstone is
// newer than any part that this store's replicas link to.
func (l *writeLoop) hasRemoved(region uint64) bool {
	raw, err := l.store.raftLog.Mark(region)
	if err == nil && raw == nil {
		return false
	}
	var m mark
	if err == nil {
		m, err = decodeMark(raw)
	}
	if err != nil {
		l.store.sup.fail(err)
	}
	return err == nil && m.state != markApplying
}

// prunePartners forgets the partners whose logs have recorded their outcomes. The command that removes a replica records all.
func (r *resolver) prunePartners(loop *writeLoop) {
	before := len(r.partners)
	r.partners = slices.DeleteFunc(r.partners, func(other partner) bool {
		q := loop.peers[other.region]
		if q == nil {
			return loop.hasRemoved(other.region)
		}
		return other.index <= q.resolver.recorded || other.index <= q.resolver.handed && q.resolver.lastPart <= q.resolver.recorded
	})
	r.stale = r.stale || len(r.partners) < before
}

// proposeDelayed proposes the admin commands that need not wait any longer, in order. No atomic write is accepted while one waits.
func (p *peer) proposeDelayed() {
	for len(p.proposals.delayed) > 0 && (!p.isLeader || p.mayReshape(p.proposals.delayed[0].kind)) {
		p.proposeEntry([]*proposal{p.proposals.undelay()})
	}
}

// mayReshape reports whether the leader may propose an admin command. All parts in its log must be resolved, so that the command
// records their outcomes and no replica waits in front of it. A command that may remove replicas also needs the partners to have
// recorded theirs, unless an unsafe recovery cannot wait for that.
func (p *peer) mayReshape(kind commandKind) bool {
	if p.sole {
		return true
	}
	if p.resolver.handedTerm != p.term || p.hasPreparedPart() || p.submittedParts.Load() > 0 {
		return false
	}
	if !kind.mayRemoveReplicas() || p.members.recovering() {
		return true
	}
	p.resolver.prunePartners(p.loop)
	return len(p.resolver.partners) == 0
}

// publishAcceptance updates peer.acceptsParts.
func (p *peer) publishAcceptance() {
	accepts := p.isLeader && len(p.proposals.delayed) == 0 && p.transfer.idle() && len(p.resolver.partners) < partnersMax &&
		p.adminCommandsApplied()
	if p.acceptsParts.Load() != accepts {
		p.acceptsParts.Store(accepts)
	}
}

// partnersMax bounds the partners of a region that accepts parts, and so the size of its state.
const partnersMax = 256
