package raftstore

import (
	"context"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/storage"
)

// Follower acknowledgement. Of three voters, the leader and one follower are a quorum. A client in that follower's process
// therefore knows that a write is committed once the leader has reported its own sync (storage.WriteOptions.Synced), and the
// follower has sent its acknowledgement in the same term. That is raft's commit rule, applied one round trip before the leader
// could respond.
//
// Invariants:
//   - A position is reported only for a write that no replica can reject; see peer.appliesForCertain.
//   - A part of an atomic write is reported with all entries that its outcome depends on; see writeLoop.withDependencies.
//   - No replica applies the write earlier than usual. Until the leader has, the writer must keep readers waiting, as the in-memory
//     locks of storage/txn do.

// syncReport is a proposal whose position is to be reported.
type syncReport struct {
	to       chan<- []storage.LogPosition
	after    *atomicWrite // that the outcome depends on; may be nil
	follower uint64       // peer ID
	index    uint64       // at or after its entry; 0 until that is appended
}

// expectSync arranges the report for a write that raft has just accepted, if its conditions hold.
func (p *peer) expectSync(pr *proposal) {
	region := p.region.Load()
	to := peerOnStore(region, pr.follower)
	if to == nil || to.Id == p.id || !hasThreeVoters(region) || !p.isStable() || p.appliesForCertain(pr) != nil {
		return
	}
	report := syncReport{to: pr.synced, follower: to.Id}
	if pr.kind == kindPart {
		report.after = p.parts.lastWrite
	}
	p.followers.expectSync(report)
}

// hasThreeVoters reports whether a region has exactly three peers, all of them plain voters.
func hasThreeVoters(r *metapb.Region) bool {
	return len(r.GetPeers()) == 3 &&
		!slices.ContainsFunc(r.Peers, func(p *metapb.Peer) bool { return p.Role != metapb.PeerRole_Voter })
}

func (s *followerSet) expectSync(r syncReport) { s.syncReports = append(s.syncReports, r) }

// onAppended records that all proposed entries are in the log, which ends at last.
func (s *followerSet) onAppended(last uint64) {
	for i := len(s.syncReports) - 1; i >= 0 && s.syncReports[i].index == 0; i-- {
		s.syncReports[i].index = last
	}
}

// takeSynced removes the reports that are due when the leader's log is durable up to index.
func (s *followerSet) takeSynced(index uint64) (due []syncReport) {
	n := 0
	for n < len(s.syncReports) && s.syncReports[n].index != 0 && s.syncReports[n].index <= index {
		n++
	}
	due, s.syncReports = s.syncReports[:n], s.syncReports[n:]
	return due
}

// noteDurable examines a message that has waited for a sync.
func (p *peer) noteDurable(m *raftpb.Message) {
	if m.Type != raftpb.MsgAppResp || m.Reject {
		return
	}
	if m.To != p.id {
		p.acks.advance(m.Term, m.Index)
		return
	}
	if m.Term != p.term {
		return
	}
	for _, r := range p.followers.takeSynced(m.Index) {
		own := storage.LogPosition{Region: p.regionID, Term: m.Term, Index: r.index}
		if all, ok := p.loop.withDependencies(own, r.after); ok {
			r.to <- all
		}
	}
}

// withDependencies returns own and the last entries of each region that must be committed for w to commit: its parts, and those of
// the unresolved writes before them. They were proposed no later than own, so they are durable if own is. ok is false if one of
// them may be lost or aborted.
func (l *writeLoop) withDependencies(own storage.LogPosition, w *atomicWrite) (all []storage.LogPosition, ok bool) {
	all = []storage.LogPosition{own}
	l.visits++
	var room [16]*atomicWrite
	for todo := append(room[:0], w); len(todo) > 0; {
		w, todo = todo[len(todo)-1], todo[:len(todo)-1]
		if w == nil || w.visited == l.visits {
			continue
		}
		w.visited = l.visits
		if slices.ContainsFunc(w.parts, atomicWritePart.inDoubt) {
			return nil, false
		}
		if w.resolved {
			continue
		}
		for _, part := range w.parts {
			todo = append(todo, part.predecessor)
			if at := slices.IndexFunc(all, func(p storage.LogPosition) bool { return p.Region == part.at.region }); at >= 0 {
				all[at].Index = max(all[at].Index, part.at.index)
			} else {
				all = append(all, storage.LogPosition{Region: part.at.region, Term: part.at.term, Index: part.at.index})
			}
		}
	}
	return all, true
}

// acknowledgements tracks the last entry that a follower has acknowledged. It is safe for concurrent use.
type acknowledgements struct {
	mu          sync.Mutex
	term, index uint64
	waiters     []ackWaiter
}

type ackWaiter struct {
	at   storage.LogPosition
	done chan error // capacity 1
}

func (a *acknowledgements) advance(term, index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if term > a.term || term == a.term && index > a.index {
		a.term, a.index = term, index
		a.waiters = slices.DeleteFunc(a.waiters, a.settle)
	}
}

// settle gives w its outcome, if that is known. An acknowledgement in a later term may be of another entry.
func (a *acknowledgements) settle(w ackWaiter) (settled bool) {
	switch {
	case a.term > w.at.Term:
		w.done <- errStaleCommand()
	case a.term == w.at.Term && a.index >= w.at.Index:
		w.done <- nil
	default:
		return false
	}
	return true
}

func (a *acknowledgements) add(w ackWaiter) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.settle(w) {
		a.waiters = append(a.waiters, w)
	}
}

func (a *acknowledgements) remove(w ackWaiter) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiters = slices.DeleteFunc(a.waiters, func(other ackWaiter) bool { return other == w })
}

// AwaitAcknowledged implements storage.ReplicatedStore. The entry may never arrive, so ctx needs a deadline.
func (rt *router) AwaitAcknowledged(ctx context.Context, at storage.LogPosition) error {
	p, err := rt.peerFor(storage.Region{ID: at.Region})
	if err != nil {
		return err
	}
	w := ackWaiter{at, make(chan error, 1)}
	p.acks.add(w)
	defer p.acks.remove(w)
	return rt.await(ctx, w.done)
}
