package raftstore

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/internal/invariants"
)

// A replicated atomic write has one entry, a part, in the log of each of its regions. A change of leaders can keep some parts and
// truncate others, so a committed part is only prepared. It waits here, with all entries behind it, until its outcome is known.
// docs/internals/atomic-writes.md has the design and its reasons.
//
// The regions have their replicas on the same stores, so each replica learns the outcome without a message. A part is committed if
//
//   - it is the coordinator, and the local replicas of all participants wait at their parts; or
//   - the local replica of a linked region has committed the write, and so lists this region as a partner; or
//   - it is at or below a resolved index, and no decision aborts it.
//
// A part is aborted only by a decision entry in its own log; see atomicdecide.go.
//
// Invariants:
//   - A resolved index is committed, all parts up to it have an outcome, and the decisions that abort any of them are at or
//     below it. The indexes of partners, of decisions, of admin commands and of storage.LogPosition are resolved.
//   - A decision that aborts a part aborts all later parts up to itself. A write therefore fails with those that it depends on.
//   - All parts of a write are proposed at once, so the logs order writes alike and replicas never wait in a cycle.
//   - A replica forgets a partner only when the partner's own log has recorded the outcome.

// resolver holds the committed entries of a peer that wait for the outcome of a part. The write loop owns it.
type resolver struct {
	atomicState
	stateText string // atomicState, encoded
	stale     bool   // stateText is outdated

	handed, handedTerm uint64           // of the last entry that was passed to the apply loop, or is in the data
	pending            []raftpb.Entry   // the committed entries after handed
	responses          []raftpb.Message // tell raft that pending is applied
	aborts             []indexRange     // of the decisions in pending
	known              uint64           // the greatest resolved index whose entry has been received
	hints              [2]uint64        // the least and the greatest resolved index beyond known; 0 if there is none

	waitsAt   uint64     // index of pending[0] if that is a part without a known outcome, or else 0
	front     partHeader // of that part
	waitTicks int
	scheduled bool // the peer is in writeLoop.resolvable
}

// resetResolver sets the state for data that is at an applied index.
func (p *peer) resetResolver(at applied) error {
	state, err := decodeAtomicState(at.atomic)
	if err != nil {
		return fmt.Errorf("region %d: %w", p.regionID, err)
	}
	p.releaseResponses()
	p.resolver = resolver{atomicState: state, stateText: at.atomic, handed: at.index, handedTerm: at.term, scheduled: p.scheduled}
	return nil
}

// received returns the index and term of the last committed entry that raft has delivered.
func (r *resolver) received() (index, term uint64) {
	if n := len(r.pending); n > 0 {
		return r.pending[n-1].Index, r.pending[n-1].Term
	}
	return r.handed, r.handedTerm
}

// onCommitted takes committed entries from raft. They reach the apply loop at the end of the round, or later.
func (p *peer) onCommitted(m *raftpb.Message) error {
	for i := range m.Entries {
		if err := p.noteDecision(&m.Entries[i]); err != nil {
			return fmt.Errorf("region %d, entry %d: %w", p.regionID, m.Entries[i].Index, err)
		}
	}
	p.pending, p.responses = extend(p.pending, m.Entries), extend(p.responses, m.Responses)
	p.promoteHints()
	p.loop.scheduleResolve(p)
	return nil
}

// extend appends more to list. It avoids a copy if list is empty, and never writes to the memory of more.
func extend[T any](list, more []T) []T {
	if len(list) == 0 {
		return slices.Clip(more)
	}
	return append(list, more...)
}

// noteDecision reads the outcomes that a committed entry records. An admin command records all before it; see peer.mayReshape.
func (p *peer) noteDecision(e *raftpb.Entry) error {
	through := e.Index
	if kindOf(e) == kindDecision {
		d, err := decodeDecision(e.Data[headerBytes:])
		if err != nil {
			return err
		}
		if d.abortFrom == 0 {
			through = d.committed
		} else {
			p.aborts = append(p.aborts, indexRange{d.abortFrom, e.Index})
		}
	} else if !reshapes(*e) {
		return nil
	}
	p.known, p.recorded, p.stale = max(p.known, through), max(p.recorded, through), true
	return nil
}

// learnResolved notes a resolved index. It counts once its entry has been received, and with it the decisions before it. The least
// hint is kept, so that a replica advances even if new hints stay ahead of its log.
func (r *resolver) learnResolved(index uint64) {
	if index <= r.known {
		return
	}
	if r.hints[0] == 0 || index < r.hints[0] {
		r.hints[0] = index
	}
	r.hints[1] = max(r.hints[1], index)
	r.promoteHints()
}

func (r *resolver) promoteHints() {
	for last, _ := r.received(); r.hints[0] != 0 && r.hints[0] <= last; {
		r.known = max(r.known, r.hints[0])
		if r.hints[0] = r.hints[1]; r.hints[1] <= r.known {
			r.hints = [2]uint64{}
		}
	}
}

// scheduleResolve has a peer's pending entries examined at the end of the round.
func (l *writeLoop) scheduleResolve(p *peer) {
	if !p.scheduled && len(p.pending) > 0 {
		p.scheduled = true
		l.resolvable = append(l.resolvable, p)
	}
}

// resolveAll passes on all entries that need not wait any longer.
func (l *writeLoop) resolveAll() error {
	for i := 0; i < len(l.resolvable); i++ { // the list grows meanwhile
		p := l.resolvable[i]
		if p.scheduled = false; p.stopped {
			continue
		}
		if err := p.resolve(); err != nil {
			return fmt.Errorf("region %d: %w", p.regionID, err)
		}
	}
	clear(l.resolvable)
	l.resolvable = l.resolvable[:0]
	return nil
}

// resolve passes on the pending entries up to the first part whose outcome is unknown.
func (p *peer) resolve() error {
	n := 0
	for ; n < len(p.pending); n++ {
		e := &p.pending[n]
		if len(p.aborts) > 0 && p.aborts[0].from <= e.Index { // a task has at most one aborted range
			p.handOver(n)
			n, p.aborted, p.aborts, p.stale = 0, p.aborts[0], p.aborts[1:], true
		}
		switch kind := kindOf(e); {
		case kind == kindPart && !p.aborted.contains(e.Index):
			if committed, err := p.tryCommit(e); !committed {
				p.handOver(n)
				return err
			}
		case len(p.partners) > 0 && (e.Type != raftpb.EntryNormal || kind.mayRemoveReplicas()):
			p.partners, p.stale = nil, true // its leader has waited for them; see peer.mayReshape
		}
	}
	p.waitsAt = 0
	p.handOver(n)
	return nil
}

// tryCommit commits a part if its write is known to be committed. Otherwise the peer waits at it. All earlier parts are resolved.
func (p *peer) tryCommit(e *raftpb.Entry) (committed bool, err error) {
	arrives := p.waitsAt != e.Index
	if arrives {
		if err := p.front.decode(e.Data[headerBytes:]); err != nil {
			return false, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		p.waitsAt, p.waitTicks = e.Index, 0
	}
	committed = e.Index <= p.known || p.linksCommit()
	for _, l := range p.front.links {
		if committed {
			p.addPartner(partner{l.region, l.index})
			p.lastPart, p.stale = max(p.lastPart, e.Index), true
		}
		if q := p.loop.peers[l.region]; q != nil && (arrives || committed) {
			p.loop.scheduleResolve(q)
		}
	}
	return committed, nil
}

// linksCommit reports whether the linked replicas prove that the part at waitsAt is committed.
func (p *peer) linksCommit() bool {
	prepared := p.front.coordinator
	for _, l := range p.front.links {
		q := p.loop.peers[l.region]
		if q == nil {
			prepared = false
			continue
		}
		index := q.committedAt(p.regionID)
		if p.learnResolved(index); index == p.waitsAt || p.waitsAt <= p.known {
			return true
		}
		prepared = prepared && q.waitsAt == l.index && q.pending[0].Term == l.term
	}
	return prepared
}

// handOver passes the first n pending entries to the apply loop.
func (p *peer) handOver(n int) {
	if n == 0 {
		return
	}
	t := applyTask{p: p, entries: p.pending[:n:n]}
	if invariants.Enabled && t.entries[0].Index != p.handed+1 {
		invariants.Failf("region %d passes on entry %d after %d", p.regionID, t.entries[0].Index, p.handed)
	}
	if p.aborted.to != 0 && p.aborted.to <= p.handed {
		p.aborted, p.stale = indexRange{}, true
	}
	if p.stale {
		p.stateText, p.stale = p.atomicState.encode(), false
	}
	t.aborted, t.atomic = p.aborted, p.stateText
	if p.pending = p.pending[n:]; len(p.pending) == 0 {
		t.responses, p.responses, p.pending = p.responses, nil, nil
	}
	p.handed, p.handedTerm = t.entries[n-1].Index, t.entries[n-1].Term
	p.resolved.Store(max(p.handed, p.aborted.to))
	p.handToApply(t)
}

// releaseResponses lets raft deliver more entries although these still wait, because their decision may be among the later ones.
// Raft needs the true applied index only for membership changes, which never wait.
func (p *peer) releaseResponses() {
	if len(p.responses) > 0 {
		p.toApply(applyTask{p: p, responses: p.responses})
		p.responses = nil
	}
}

// hasUnapplied reports whether the peer has committed entries that it can apply without further messages.
func (p *peer) hasUnapplied() bool {
	commit := p.log.HardState().Commit
	if last, _ := p.received(); p.waitsAt != 0 && last >= commit {
		return p.appliedIndex < p.handed
	}
	return p.appliedIndex < commit
}

// kindOf returns the kind of a normal entry, or 0.
func kindOf(e *raftpb.Entry) commandKind {
	if e.Type != raftpb.EntryNormal {
		return 0
	}
	h, _ := entryHeader(e)
	return h.kind
}
