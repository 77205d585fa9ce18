package raftstore

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"

	"github.com/scree-db/scree/storage"
)

// atomicWrite is a write to several regions that is applied in all of them or in none. Its parts are entries in different raft
// logs, which a crash or a leader change could normally truncate independently. That cannot happen if this store has the only
// replica of each region: an entry commits when it is durable here, and the entries of one log batch become durable together. No
// part can be rejected at apply time either, because none is proposed while a command that changes a region's epoch or state is
// unapplied.
//
// parts is fixed once the write is submitted. The write loop and the apply loops finish the parts concurrently.
type atomicWrite struct {
	parts []atomicWritePart
	done  chan error // capacity 1; receives the outcome once

	mu   sync.Mutex // guards left and err
	left int        // number of unfinished parts
	err  error
}

type atomicWritePart struct {
	p  *peer
	pr *proposal
}

var _ storage.WholeStore = (*Store)(nil)

// Locate implements storage.WholeStore.
func (rt *router) Locate(key []byte) *metapb.Region { return rt.regions.at(key) }

// SubmitWhole implements storage.WholeStore.
func (wr *writer) SubmitWhole(writes []storage.RegionWrite) (outcome <-chan error, err error) {
	w := &atomicWrite{done: make(chan error, 1), left: len(writes)}
	for i := range writes {
		p, pr, err := wr.newWrite(writes[i].At, writes[i].Mods, writes[i].WriteOptions)
		if err == nil {
			pr.whole = w
			w.parts = append(w.parts, atomicWritePart{p, pr})
			if !p.role.Load().alone || p.loop != w.parts[0].p.loop {
				err = storage.ErrApart
			}
		}
		if err != nil {
			for _, part := range w.parts {
				part.pr.uncharge()
			}
			return nil, err
		}
	}
	if !w.parts[0].p.loop.box.put(event{whole: w}) {
		w.reject(wr.sup.stoppedError())
	}
	return w.done, nil
}

// finish records the outcome of one part, and delivers the result after the last. The outcomes differ only if the store stops.
func (w *atomicWrite) finish(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = cmp.Or(w.err, err)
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
		l.touch(part.p)
	}
	for _, part := range w.parts {
		if err := part.p.admitPart(part.pr); err != nil {
			w.reject(err)
			return
		}
	}
	for _, part := range w.parts {
		part.p.proposeEntry([]*proposal{part.pr})
		if err := w.failure(); err != nil { // crash rather than commit only some of the parts
			panic(fmt.Sprintf("raftstore: region %d rejected an admitted part of an atomic write: %v", part.p.regionID, err))
		}
	}
}

func (w *atomicWrite) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// admitPart returns nil if a part of an atomic write is certain to be applied once it is durable. Otherwise it returns the reason
// why the part cannot be proposed.
func (p *peer) admitPart(pr *proposal) error {
	if err := p.admit(pr); err != nil {
		return err
	}
	if st := p.raftState(); !p.sole || st.RaftState != raft.StateLeader || st.LeadTransferee != raft.None {
		return storage.ErrApart
	}
	return p.appliesForCertain(pr)
}

// appliesForCertain returns nil if an admitted write cannot be rejected when it is applied.
func (p *peer) appliesForCertain(pr *proposal) error {
	if !p.adminCommandsApplied() {
		return storage.ErrApart
	}
	if p.merge.Load() != nil {
		return errMergingMode(p.region.Load())
	}
	return flashbackRefuses(p.region.Load(), pr.kind)
}

// adminCommandsApplied reports whether every command in the log that changes the region's epoch or state has been applied.
func (p *peer) adminCommandsApplied() bool {
	if p.appliedTerm != p.term || p.appliedIndex < p.reshaped {
		return false
	}
	return len(p.proposals) == 0 || p.proposals[0].term == p.term && p.proposals[0].seq > p.lastAdmin
}
