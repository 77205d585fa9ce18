package raftstore

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage"
)

// A handover passes the in-memory state of a leadership to the next one; see storage.HandoverStore. The state is opaque here. It
// travels in the log, and each replica keeps it in memory until the leadership ends:
//
//	state (in parts) -> first entry of a new term, split or merge -> Observer.OnSuccession on the leader
//	                 -> withdrawal                                -> the leadership goes on
//
// Invariant: a leadership gets a state only if the log has no withdrawal and no other leadership between the two. A replica that
// restarts or installs a snapshot forgets the state, so a leader may lack what its followers have. A new leader therefore confirms
// in the log that it has adopted a state.
//
// Until all stores know these entries, a state stays on the store that has made it. It then serves only splits and merges.

// The body of a kindHandover begins with an operation. That of a part goes on with its index and the number of parts as uvarints,
// and then has bytes of the state.
const (
	handoverPart byte = iota
	handoverWithdrawal
	handoverAdoption
)

// leadershipID names a leadership within its region.
type leadershipID struct{ term, version uint64 }

// lineage tracks the handovers of a region on one replica. It is safe for concurrent use.
type lineage struct {
	mu sync.Mutex
	// state has been handed over by the leadership from. It is complete if missing is 0.
	state         []byte
	from          leadershipID
	next, missing uint64 // parts
	// brokenAt is no earlier than the last beginning of a leadership without a handover.
	brokenAt time.Time
	// unconfirmed, unless it is zero, replaces brokenAt once the present leader has confirmed its adoption.
	unconfirmed time.Time
}

// reset forgets all that the replica has known.
func (l *lineage) reset(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state, l.brokenAt, l.unconfirmed = nil, now, time.Time{}
}

// set replaces the state of a leadership. nil withdraws it.
func (l *lineage) set(from leadershipID, state []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if from.term >= l.from.term && from.version >= l.from.version {
		l.state, l.from, l.missing = state, from, 0
	}
}

// apply applies the body of an entry of a leadership.
func (l *lineage) apply(from leadershipID, body []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case len(body) == 1 && body[0] == handoverWithdrawal:
		l.state = nil
	case len(body) == 1 && body[0] == handoverAdoption:
		if !l.unconfirmed.IsZero() {
			l.brokenAt, l.unconfirmed = l.unconfirmed, time.Time{}
		}
	default:
		index, count, data, err := decodeHandoverPart(body)
		switch {
		case err != nil:
			return err
		case index == 0:
			l.state, l.from = append([]byte(nil), data...), from
		case l.state != nil && l.from == from && l.missing > 0 && l.next == index:
			l.state = append(l.state, data...)
		default:
			l.state = nil
		}
		l.next, l.missing = index+1, count-index-1
	}
	return nil
}

// end takes the state of a leadership that has ended, which is nil if it has not handed over. It also returns brokenAt. The term 0
// stands for the one that the replica has applied last.
func (l *lineage) end(ended leadershipID) (state []byte, brokenAt time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.from.version == ended.version && (ended.term == 0 || l.from.term == ended.term) && l.missing == 0 {
		state = l.state
	}
	l.state, l.unconfirmed = nil, time.Time{}
	return state, l.brokenAt
}

func (l *lineage) begin(brokenAt, unconfirmed time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.brokenAt, l.unconfirmed = brokenAt, unconfirmed
}

func decodeHandoverPart(body []byte) (index, count uint64, data []byte, err error) {
	if len(body) > 0 && body[0] == handoverPart {
		if index, n := binary.Uvarint(body[1:]); n > 0 {
			if count, m := binary.Uvarint(body[1+n:]); m > 0 && index < count {
				return index, count, body[1+n+m:], nil
			}
		}
	}
	return 0, 0, nil, fmt.Errorf("%w: handover", errBadCommand)
}

func handoverProposal(of leadershipID, op byte) *proposal {
	payload := append(appendHeader(nil, header{kind: kindHandover, version: of.version}), op)
	return &proposal{payload: payload, kind: kindHandover, version: of.version, wanted: of.term}
}

var _ storage.HandoverStore = (*Store)(nil)

// HandOver implements storage.HandoverStore. Its entries change no data, so they pass no flow control.
func (wr *writer) HandOver(ctx context.Context, at storage.Region, state []byte) error {
	p, region, err := wr.router.leaderFor(at)
	if err != nil {
		return err
	}
	of := leadershipID{at.Term, region.RegionEpoch.Version}
	p.lineage.set(of, state)
	size := min(entryBytesMax*4, wr.cfg.EntryBytesMax/2)
	count := (len(state) + size - 1) / size
	for i := 0; i < count && err == nil; i++ {
		pr := handoverProposal(of, handoverPart)
		pr.payload = binary.AppendUvarint(binary.AppendUvarint(pr.payload, uint64(i)), uint64(count))
		pr.payload = append(pr.payload, state[i*size:min((i+1)*size, len(state))]...)
		err = wr.router.propose(ctx, p, pr)
	}
	return err
}

// WithdrawHandover implements storage.HandoverStore.
func (wr *writer) WithdrawHandover(ctx context.Context, at storage.Region) error {
	p, region, err := wr.router.leaderFor(at)
	if err != nil {
		return err
	}
	of := leadershipID{at.Term, region.RegionEpoch.Version}
	p.lineage.set(of, nil)
	return wr.router.propose(ctx, p, handoverProposal(of, handoverWithdrawal))
}

// warnOfLoss logs that a change goes on after Observer.HandOver has failed. It does nothing if failure is nil.
func (p *peer) warnOfLoss(change string, failure error) {
	if failure != nil {
		p.store.log.Warn("locks may be lost in a "+change, "region", p.regionID, "err", failure)
	}
}

// leadership returns the one in which the last entry was applied.
func (a *applier) leadership() leadershipID {
	return leadershipID{a.at.term, a.current.RegionEpoch.Version}
}

// succeedInTerm precedes the first entry of a term.
func (l *applyLoop) succeedInTerm(a *applier, term uint64) {
	p, s := a.p, storage.Succession{Region: a.current, Term: term}
	state, brokenAt := p.lineage.end(a.leadership())
	r, now := p.role.Load(), l.store.clock.Now()
	leads := r.isLeader && r.term == term
	switch {
	case state == nil:
		s.Unbroken = max(0, r.termSeen.Sub(brokenAt))
		p.lineage.begin(now, time.Time{})
	case !leads:
		p.lineage.begin(now, brokenAt)
	default:
		if s.States = [][]byte{state}; len(a.current.Peers) > 1 {
			pr := handoverProposal(leadershipID{term, a.current.RegionEpoch.Version}, handoverAdoption)
			pr.done = make(chan error, 1) // without it, the followers only assume less
			l.store.router.submit(p, pr)
		}
	}
	if leads {
		l.successions = append(l.successions, s)
	}
}

// succeedInEpoch precedes a change of the region to next by a split or a fence, or by a merge with the peer source of the
// region of. It returns what the region has handed over, and the new brokenAt.
func (l *applyLoop) succeedInEpoch(a *applier, next *metapb.Region, source *peer, of *metapb.Region) ([]byte, time.Time) {
	s := storage.Succession{Region: next, Term: a.at.term}
	state, brokenAt := a.p.lineage.end(a.leadership())
	if state != nil {
		s.States = [][]byte{state}
	}
	if source != nil {
		other, otherBrokenAt := source.lineage.end(leadershipID{version: of.RegionEpoch.Version})
		if s.States = append(s.States, other); state == nil || other == nil {
			s.States = nil
		}
		if otherBrokenAt.After(brokenAt) {
			brokenAt = otherBrokenAt
		}
	}
	if s.States == nil {
		brokenAt = l.store.clock.Now()
	}
	a.p.lineage.begin(brokenAt, time.Time{})
	if r := a.p.role.Load(); r.isLeader && r.term == s.Term {
		l.successions = append(l.successions, s)
	}
	return state, brokenAt
}
