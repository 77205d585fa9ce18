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

// atomicLeader is a leader's state for atomic writes in one term.
type atomicLeader struct {
	unappended uint64       // entries that are proposed and not in the log yet
	lastWrite  *atomicWrite // the last one with a part here
	lastLinked uint64       // index of that part
	lastAbort  uint64       // index of the last decision that aborts parts
	decided    uint64       // the last committed part that a proposed decision covers
	ledTicks   int
}

// nextIndex returns the index of the next entry that this leader proposes.
func (p *peer) nextIndex() uint64 { return p.logEnd.Load() + p.unappended + 1 }

// hasPreparedPart reports whether this leader has proposed a part whose outcome is unknown.
func (p *peer) hasPreparedPart() bool { return p.lastLinked > p.handed }

// tickResolver does what no event triggers.
func (p *peer) tickResolver() {
	p.prunePartners()
	if p.waitsAt != 0 {
		p.waitTicks++
		p.releaseResponses()
		p.loop.scheduleResolve(p)
	}
	if !p.isLeader {
		return
	}
	if p.waitsAt != 0 {
		p.abortIfLost()
	}
	if p.ledTicks++; p.ledTicks%decisionTicks == 0 {
		p.recordCommits()
	}
	p.tickDelayed()
}

// recordCommits proposes a decision if this leader has committed parts that its log has not recorded.
func (p *peer) recordCommits() {
	if p.isLeader && p.lastPart > max(p.recorded, p.decided) && p.proposeDecision(decision{committed: p.lastPart}) {
		p.decided = p.lastPart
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
	if _, term := p.received(); term != p.term || p.lastAbort > p.waitsAt || p.waitsAt <= p.known {
		return
	}
	stuck := p.waitTicks%(patienceElections*p.store.cfg.ElectionTicks) == 0
	if !slices.ContainsFunc(p.front.links, func(l link) bool { return p.hasLost(l, stuck && p.forsaken != nil) }) {
		if stuck { // the other replicas on this store may be missing or far behind
			p.store.merger.passOn(p, nil)
		}
		return
	}
	if index := p.nextIndex(); p.proposeDecision(decision{committed: p.lastPart, abortFrom: p.waitsAt}) {
		p.lastAbort, p.lastAdmin = index, p.seq // refuses the writes that depend on aborted ones
	}
}

// hasLost reports whether a linked region has passed the position of its part without committing it. In an unsafe recovery, a
// region that has no replica here counts as lost.
func (p *peer) hasLost(l link, unsafe bool) bool {
	switch q := p.loop.peers[l.region]; {
	case q == nil:
		return unsafe || p.loop.hasRemoved(l.region)
	case q.committedAt(p.regionID) >= p.waitsAt:
		return false
	case q.waitsAt == 0:
		return q.handed >= l.index || q.handedTerm > l.term
	case q.waitsAt == l.index:
		return q.pending[0].Term != l.term
	default:
		return q.waitsAt > l.index || q.pending[0].Term > l.term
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
func (p *peer) prunePartners() {
	before := len(p.partners)
	p.partners = slices.DeleteFunc(p.partners, func(other partner) bool {
		q := p.loop.peers[other.region]
		if q == nil {
			return p.loop.hasRemoved(other.region)
		}
		return other.index <= q.recorded || other.index <= q.handed && q.lastPart <= q.recorded
	})
	p.stale = p.stale || len(p.partners) < before
}

// delayedProposal is an admin command that waits for peer.mayReshape.
type delayedProposal struct {
	*proposal
	ticks int
}

// delay makes an admin command wait. No new atomic write is accepted meanwhile, but other writes pass it.
func (p *peer) delay(pr *proposal) {
	if pr.change != nil && slices.ContainsFunc(p.delayed, func(d delayedProposal) bool { return d.change != nil }) {
		pr.finish(p.errChangeUnderWay())
		return
	}
	p.acceptsParts.Store(false)
	p.delayed = append(p.delayed, delayedProposal{proposal: pr})
}

// proposeDelayed proposes the admin commands that need not wait any longer, in order.
func (p *peer) proposeDelayed() {
	for len(p.delayed) > 0 && (!p.isLeader || p.mayReshape(p.delayed[0].kind)) {
		pr := p.delayed[0].proposal
		p.delayed = slices.Delete(p.delayed, 0, 1)
		p.proposeEntry([]*proposal{pr})
	}
}

// mayReshape reports whether the leader may propose an admin command. All parts in its log must be resolved, so that the command
// records their outcomes and no replica waits in front of it. A command that may remove replicas also needs the partners to have
// recorded theirs, unless an unsafe recovery cannot wait for that.
func (p *peer) mayReshape(kind commandKind) bool {
	if p.sole {
		return true
	}
	if p.handedTerm != p.term || p.hasPreparedPart() || p.submittedParts.Load() > 0 {
		return false
	}
	if !kind.mayRemoveReplicas() || p.forsaken != nil {
		return true
	}
	p.prunePartners()
	return len(p.partners) == 0
}

// tickDelayed fails the admin commands that have waited too long. If a partner has no replica here, another leader may do better.
func (p *peer) tickDelayed() {
	if len(p.delayed) == 0 {
		return
	}
	if p.delayed[0].ticks++; p.delayed[0].ticks <= patienceElections*p.store.cfg.ElectionTicks {
		return
	}
	p.failDelayed(errServerIsBusy("atomic writes of the region are unresolved"))
	if slices.ContainsFunc(p.partners, func(other partner) bool { return p.loop.peers[other.region] == nil }) {
		p.store.merger.passOn(p, nil)
	}
}

func (p *peer) failDelayed(err error) {
	for _, d := range p.delayed {
		d.finish(err)
	}
	p.delayed = nil
}

// publishAcceptance updates peer.acceptsParts.
func (p *peer) publishAcceptance() {
	accepts := p.isLeader && len(p.delayed) == 0 && p.preparing == nil && !p.offered && len(p.partners) < partnersMax &&
		p.adminCommandsApplied()
	if p.acceptsParts.Load() != accepts {
		p.acceptsParts.Store(accepts)
	}
}

// partnersMax bounds the partners of a region that accepts parts, and so the size of its state.
const partnersMax = 256
