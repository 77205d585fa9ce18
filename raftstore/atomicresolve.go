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
	region uint64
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

// reset sets the state for data that is at an applied index.
func (r *resolver) reset(region uint64, at applied) error {
	state, err := decodeAtomicState(at.atomic)
	if err != nil {
		return fmt.Errorf("region %d: %w", region, err)
	}
	*r = resolver{
		region: region, atomicState: state, stateText: at.atomic, handed: at.index, handedTerm: at.term, scheduled: r.scheduled,
	}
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
func (r *resolver) onCommitted(m *raftpb.Message) error {
	for i := range m.Entries {
		if err := r.noteDecision(&m.Entries[i]); err != nil {
			return fmt.Errorf("region %d, entry %d: %w", r.region, m.Entries[i].Index, err)
		}
	}
	r.pending, r.responses = extend(r.pending, m.Entries), extend(r.responses, m.Responses)
	r.promoteHints()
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
func (r *resolver) noteDecision(e *raftpb.Entry) error {
	through := e.Index
	if kindOf(e) == kindDecision {
		d, err := decodeDecision(e.Data[headerBytes:])
		if err != nil {
			return err
		}
		if d.abortFrom == 0 {
			through = d.committed
		} else {
			r.aborts = append(r.aborts, indexRange{d.abortFrom, e.Index})
		}
	} else if !reshapes(*e) {
		return nil
	}
	r.known, r.recorded, r.stale = max(r.known, through), max(r.recorded, through), true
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

// schedule returns false if there is nothing to resolve, or the peer is scheduled already.
func (r *resolver) schedule() bool {
	due := !r.scheduled && len(r.pending) > 0
	r.scheduled = r.scheduled || due
	return due
}

func (r *resolver) unschedule() { r.scheduled = false }

// scheduleResolve has a peer's pending entries examined at the end of the round.
func (l *writeLoop) scheduleResolve(p *peer) {
	if p.resolver.schedule() {
		l.resolvable = append(l.resolvable, p)
	}
}

// resolveAll passes on all entries that need not wait any longer.
func (l *writeLoop) resolveAll() error {
	for i := 0; i < len(l.resolvable); i++ { // the list grows meanwhile
		p := l.resolvable[i]
		if p.resolver.unschedule(); p.stopped {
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
	r := &p.resolver
	for n := 0; n < len(r.pending); n++ {
		if len(r.aborts) > 0 && r.aborts[0].from <= r.pending[n].Index { // a task has at most one aborted range
			p.handToApply(n)
			n = 0
			r.enterAborted()
		}
		if ok, err := r.examine(&r.pending[n], p.loop); !ok {
			p.handToApply(n)
			return err
		}
	}
	p.handToApply(len(r.pending))
	return nil
}

func (r *resolver) enterAborted() { r.aborted, r.aborts, r.stale = r.aborts[0], r.aborts[1:], true }

// examine reports whether an entry may be passed on. It consults the resolvers of the loop's other peers.
func (r *resolver) examine(e *raftpb.Entry, loop *writeLoop) (bool, error) {
	switch kind := kindOf(e); {
	case kind == kindPart && !r.aborted.contains(e.Index):
		return r.tryCommit(e, loop)
	case len(r.partners) > 0 && (e.Type != raftpb.EntryNormal || kind.mayRemoveReplicas()):
		r.partners, r.stale = nil, true // its leader has waited for them; see peer.mayReshape
	}
	return true, nil
}

// tryCommit commits a part if its write is known to be committed. Otherwise the peer waits at it. All earlier parts are resolved.
func (r *resolver) tryCommit(e *raftpb.Entry, loop *writeLoop) (committed bool, err error) {
	arrives := r.waitsAt != e.Index
	if arrives {
		if err := r.front.decode(e.Data[headerBytes:]); err != nil {
			return false, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		r.waitsAt, r.waitTicks = e.Index, 0
	}
	committed = e.Index <= r.known || r.linksCommit(loop)
	for _, l := range r.front.links {
		if committed {
			r.addPartner(partner{l.region, l.index})
			r.lastPart, r.stale = max(r.lastPart, e.Index), true
		}
		if q := loop.peers[l.region]; q != nil && (arrives || committed) {
			loop.scheduleResolve(q)
		}
	}
	return committed, nil
}

// linksCommit reports whether the linked replicas prove that the part at waitsAt is committed.
func (r *resolver) linksCommit(loop *writeLoop) bool {
	prepared := r.front.coordinator
	for _, l := range r.front.links {
		q := loop.peers[l.region]
		if q == nil {
			prepared = false
			continue
		}
		index := q.resolver.committedAt(r.region)
		if r.learnResolved(index); index == r.waitsAt || r.waitsAt <= r.known {
			return true
		}
		prepared = prepared && q.resolver.waitsAt == l.index && q.resolver.pending[0].Term == l.term
	}
	return prepared
}

// takeTask removes the first n pending entries, which are resolved.
func (r *resolver) takeTask(n int) applyTask {
	t := applyTask{entries: r.pending[:n:n]}
	if invariants.Enabled && t.entries[0].Index != r.handed+1 {
		invariants.Failf("region %d passes on entry %d after %d", r.region, t.entries[0].Index, r.handed)
	}
	if r.aborted.to != 0 && r.aborted.to <= r.handed {
		r.aborted, r.stale = indexRange{}, true
	}
	if r.stale {
		r.stateText, r.stale = r.atomicState.encode(), false
	}
	t.aborted, t.atomic = r.aborted, r.stateText
	if r.pending = r.pending[n:]; len(r.pending) == 0 {
		t.responses, r.pending, r.waitsAt = r.takeResponses(), nil, 0
	}
	r.handed, r.handedTerm = t.entries[n-1].Index, t.entries[n-1].Term
	return t
}

func (r *resolver) takeResponses() (responses []raftpb.Message) {
	responses, r.responses = r.responses, nil
	return responses
}

// tick reports whether the peer waits at a part.
func (r *resolver) tick() (waits bool) {
	if r.waitsAt != 0 {
		r.waitTicks++
	}
	return r.waitsAt != 0
}

// releaseResponses lets raft deliver more entries although these still wait, because their decision may be among the later ones.
// Raft needs the true applied index only for membership changes, which never wait.
func (p *peer) releaseResponses() {
	if responses := p.resolver.takeResponses(); len(responses) > 0 {
		p.toApply(applyTask{p: p, responses: responses})
	}
}

// hasUnapplied reports whether the peer has committed entries that it can apply without further messages.
func (p *peer) hasUnapplied() bool {
	commit := p.log.HardState().Commit
	if last, _ := p.resolver.received(); p.resolver.waitsAt != 0 && last >= commit {
		return p.appliedIndex < p.resolver.handed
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
