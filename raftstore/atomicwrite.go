package raftstore

import (
	"errors"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// atomicWrite is a write to several regions that is applied in all of them or in none. Its parts are entries in different raft
// logs, and go into one log batch. No part can be rejected at apply time, because none is proposed while an admin command is
// unapplied.
//
// If this store has the only replica of each region, the parts are plain writes: an entry commits when it is durable here, and the
// entries of one batch become durable together. Otherwise the write is replicated, and needs the protocol of atomicresolve.go.
//
// The set of parts is fixed once the write is submitted. The write loop and the apply loops finish them concurrently.
type atomicWrite struct {
	parts      []atomicWritePart // the first one is the coordinator
	replicated bool
	done       chan error // capacity 1; receives the outcome once

	// The write loop owns these.
	resolved bool
	visited  uint64 // see writeLoop.visits

	mu               sync.Mutex // guards the rest
	left             int        // number of unfinished parts
	err              error
	applied, refused bool // some part is
}

type atomicWritePart struct {
	p  *peer
	pr *proposal

	// The write loop sets these for a replicated write.
	at          link
	predecessor *atomicWrite // the last unresolved write before it in the log, until this one is resolved; may be nil
}

// inDoubt reports whether a proposed part may have been truncated or aborted.
func (part atomicWritePart) inDoubt() bool {
	return part.p.stopped || !part.p.isLeader || part.p.term != part.at.term || part.p.parts.lastAbort > part.at.index
}

var _ storage.WholeStore = (*Store)(nil)

// Locate implements storage.WholeStore.
func (rt *router) Locate(key []byte) *metapb.Region { return rt.regions.at(key) }

// SubmitWhole implements storage.WholeStore.
func (wr *writer) SubmitWhole(writes []storage.RegionWrite) (outcome <-chan error, err error) {
	w := &atomicWrite{done: make(chan error, 1), left: len(writes), parts: make([]atomicWritePart, 0, len(writes))}
	if first := wr.router.regions.get(writes[0].At.ID); first != nil && !first.role.Load().alone {
		if len(writes) == 1 {
			return wr.Submit(writes[0].At, writes[0].Mods, writes[0].WriteOptions)
		}
		if len(writes) > partsMax || len(wr.router.writeLoops) > 1 {
			return nil, storage.ErrApart
		}
		w.replicated = true
	}
	for i := range writes {
		if err := wr.addPart(w, &writes[i]); err != nil {
			for _, part := range w.parts {
				part.pr.uncharge()
				part.p.submittedParts.Add(-1)
			}
			return nil, err
		}
	}
	if !w.parts[0].p.loop.box.put(event{whole: w}) {
		w.reject(wr.sup.stoppedError())
	}
	return w.done, nil
}

// addPart makes the proposal of one region. It detects most refusals here, before the caller releases locks early.
func (wr *writer) addPart(w *atomicWrite, write *storage.RegionWrite) error {
	links := 0
	if w.replicated {
		if links = 1; len(w.parts) == 0 {
			links = w.left - 1
		}
	}
	p, pr, err := wr.newWrite(write.At, write.Mods, write.WriteOptions, links)
	if err != nil {
		return err
	}
	pr.whole = w
	w.parts = append(w.parts, atomicWritePart{p: p, pr: pr})
	p.submittedParts.Add(1)
	fits := p.role.Load().alone
	if w.replicated {
		fits = !fits && pr.kind == kindWrite && p.acceptsParts.Load()
	}
	if !fits || !w.sharesStores(p) {
		return storage.ErrApart
	}
	return nil
}

// sharesStores reports whether p has the write loop of the first part, and its voters on the same stores.
func (w *atomicWrite) sharesStores(p *peer) bool {
	first := w.parts[0].p
	return p.loop == first.loop && haveSameStores(p.region.Load(), first.region.Load())
}

// finish records the outcome of one part, and delivers the result after the last. Some outcomes may be unknown while
// others are known. The result is then unknown, because the caller could not tell which parts are applied.
func (w *atomicWrite) finish(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	unknown := errors.Is(err, storage.ErrUndetermined)
	if w.err == nil || unknown {
		w.err = err
	}
	w.applied, w.refused = w.applied || err == nil, w.refused || err != nil && !unknown
	if invariants.Enabled && w.applied && w.refused {
		invariants.Failf("an atomic write is applied in one region and refused in another: %v", w.err)
	}
	if w.left--; w.left > 0 {
		return
	}
	select {
	case w.done <- w.err:
	default: // abandonAll has already delivered an error
	}
}

// reject fails a write that has not been proposed.
func (w *atomicWrite) reject(err error) {
	for _, part := range w.parts {
		part.pr.finish(err)
	}
}

// proposeAtomic appends all parts to their regions' logs, after any queued proposals, or rejects them all. The parts go into the
// same log batch.
func (l *writeLoop) proposeAtomic(w *atomicWrite) {
	for _, part := range w.parts {
		part.p.propose()
		part.p.submittedParts.Add(-1)
		l.touch(part.p)
	}
	for _, part := range w.parts {
		if err := part.p.admitPart(w, part.pr); err != nil {
			w.reject(err)
			return
		}
	}
	if w.replicated {
		w.linkParts()
	}
	for _, part := range w.parts {
		part.p.proposeEntry([]*proposal{part.pr})
		if err := w.failure(); err != nil { // crash rather than commit only some of the parts
			panic(fmt.Sprintf("raftstore: region %d rejected an admitted part of an atomic write: %v", part.p.regionID, err))
		}
	}
}

// linkParts gives each part the positions of the others that it needs. They must be the next entries of their logs.
func (w *atomicWrite) linkParts() {
	var room [partsMax]link
	links := room[:0]
	for i := range w.parts {
		part, p := &w.parts[i], w.parts[i].p
		if p.hasPreparedPart() {
			part.predecessor = p.parts.lastWrite
		}
		part.at = link{p.regionID, p.term, p.nextIndex()}
		p.parts.onLinked(w, part.at.index)
		links = append(links, part.at)
	}
	for i, part := range w.parts {
		h := partHeader{links: links[:1]}
		if i == 0 {
			h = partHeader{coordinator: true, links: links[1:]}
		}
		part.pr.kind, part.pr.payload = kindPart, asPart(part.pr.payload, h)
	}
}

// markResolved notes that a write, which may be nil, has an outcome. Otherwise each write would keep all earlier ones alive.
func (w *atomicWrite) markResolved() {
	if w == nil || w.resolved {
		return
	}
	w.resolved = true
	for i := range w.parts {
		w.parts[i].predecessor = nil
	}
}

func (w *atomicWrite) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// admitPart returns nil if a part of an atomic write can be proposed, and cannot be rejected afterwards.
func (p *peer) admitPart(w *atomicWrite, pr *proposal) error {
	if err := p.admit(pr); err != nil {
		return err
	}
	st := p.raftState()
	if p.sole == w.replicated || !w.sharesStores(p) || st.RaftState != raft.StateLeader || st.LeadTransferee != raft.None {
		return storage.ErrApart
	}
	return p.appliesForCertain(pr)
}

// appliesForCertain returns nil if an admitted write cannot be rejected when it is applied.
func (p *peer) appliesForCertain(pr *proposal) error {
	if !p.adminCommandsApplied() {
		return storage.ErrApart
	}
	if p.merge.prepared.Load() != nil {
		return errMergingMode(p.region.Load())
	}
	return flashbackRefuses(p.region.Load(), pr.kind)
}

// adminCommandsApplied reports whether every command in the log that changes the region's epoch or state has been applied.
func (p *peer) adminCommandsApplied() bool {
	return p.appliedTerm == p.term && p.proposals.adminApplied(p.term, p.appliedIndex)
}
