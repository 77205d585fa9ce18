package raftstore

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"

	"github.com/scree-db/scree/storage"
)

// whole is a write to several regions that is one atomic change. Its parts are entries of different logs, which a crash, or another leader, may
// end at different places. Not so where this store alone has the regions: an entry is committed when it is durable here, and those
// of one batch become durable together. What could keep an applier from taking one part and not the others is ruled out before: no command
// that changes epochs or states is in the logs and not applied.
type whole struct {
	parts []wholePart
	done  chan error // of capacity 1: gets the outcome once

	mu   sync.Mutex
	left int // parts that are not finished
	err  error
}

type wholePart struct {
	p  *peer
	pr *proposal
}

var _ storage.WholeStore = (*Store)(nil)

// Locate implements storage.WholeStore.
func (rt *router) Locate(key []byte) *metapb.Region { return rt.regions.at(key) }

// SubmitWhole implements storage.WholeStore.
func (wr *writer) SubmitWhole(writes []storage.RegionWrite) (outcome <-chan error, err error) {
	w := &whole{done: make(chan error, 1), left: len(writes)}
	for i := range writes {
		p, pr, err := wr.newWrite(writes[i].At, writes[i].Mods, writes[i].WriteOptions)
		if err == nil {
			pr.whole = w
			w.parts = append(w.parts, wholePart{p, pr})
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
		w.refuse(wr.sup.stoppedError())
	}
	return w.done, nil
}

// finish takes the outcome of one part. They are alike, but for a store that stops.
func (w *whole) finish(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = cmp.Or(w.err, err)
	if w.left--; w.left > 0 {
		return
	}
	select {
	case w.done <- w.err:
	default: // abandoned
	}
}

// refuse ends a write that was not proposed.
func (w *whole) refuse(err error) {
	for _, part := range w.parts {
		part.pr.finish(err)
	}
}

// proposeWhole puts the parts into the logs of their regions, behind what was proposed before: all of them, or none. This turn's batch has them all.
func (l *writeLoop) proposeWhole(w *whole) {
	for _, part := range w.parts {
		part.p.propose()
		l.touch(part.p)
	}
	for _, part := range w.parts {
		if err := part.p.admitPart(part.pr); err != nil {
			w.refuse(err)
			return
		}
	}
	for _, part := range w.parts {
		part.p.proposeEntry([]*proposal{part.pr})
		if err := w.failure(); err != nil { // better none of the parts than some
			panic(fmt.Sprintf("raftstore: region %d refuses a part of a write that it has admitted: %v", part.p.regionID, err))
		}
	}
}

func (w *whole) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// admitPart tells why a part of a whole cannot be proposed, nil if it is sure to be applied once it is durable.
func (p *peer) admitPart(pr *proposal) error {
	if err := p.admit(pr); err != nil {
		return err
	}
	if st := p.raftState(); !p.sole || st.RaftState != raft.StateLeader || st.LeadTransferee != raft.None || !p.settled() {
		return storage.ErrApart
	}
	if p.merge.Load() != nil {
		return errMergingMode(p.region.Load())
	}
	return flashbackRefuses(p.region.Load(), pr.kind)
}

// settled tells whether the region's epoch and state are those at the end of the log: all commands that change them are applied.
func (p *peer) settled() bool {
	if p.appliedTerm != p.term || p.appliedIndex < p.reshaped {
		return false
	}
	return len(p.proposals) == 0 || p.proposals[0].term == p.term && p.proposals[0].seq > p.lastAdmin
}
