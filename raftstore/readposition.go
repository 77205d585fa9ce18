package raftstore

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// Reads at a log position. The leader names its last resolved entry (CommitPosition), and a follower serves reads once it has
// applied that entry. The follower sends no request for it. If it cannot serve soon it refuses, and the client asks the leader.

var _ storage.ReplicatedStore = (*Store)(nil)

// catchUpMax is how long a read waits for a follower to apply entries that it has received.
const catchUpMax = 10 * time.Millisecond

// CommitPosition implements storage.ReplicatedStore. As for a lease read, leadership is checked after the position is read.
func (rr *reader) CommitPosition(id uint64) (at storage.LogPosition, ok bool) {
	p, err := rr.router.peerFor(storage.Region{ID: id})
	if err != nil {
		return at, false
	}
	r := p.role.Load()
	if !r.ready {
		return at, false
	}
	// The version is read before the index, so it may be too old, which followers refuse. A newer one could include merged keys
	// whose writes are behind the index.
	region, err := rr.regionFor(p, storage.Region{}, storage.ReadOptions{})
	at = storage.LogPosition{Region: id, Version: region.GetRegionEpoch().GetVersion(), Term: r.term, Index: p.resolved.Load()}
	return at, err == nil && rr.holds(p, r)
}

// snapshotAtPosition is Snapshot for a follower with the role r.
func (rr *reader) snapshotAtPosition(
	ctx context.Context, p *peer, r *role, at storage.Region, o storage.ReadOptions,
) (storage.Snapshot, error) {
	// A follower that has accepted the position's leader has no fork in its log; see screenForFork.
	if r.term != o.Position.Term || r.leader == nil || at.Epoch.GetVersion() != o.Position.Version || !rr.catchUp(ctx, p, o.Position) {
		return nil, errDataIsNotReady(p.regionID, p.id, p.safeTS())
	}
	view := rr.viewNow(p, r.term)
	if invariants.Enabled && view.index < o.Position.Index {
		invariants.Failf("region %d serves a read of index %d at index %d", p.regionID, o.Position.Index, view.index)
	}
	return rr.checkView(p, view, at, o)
}

// catchUp reports whether the follower has applied an entry, or does within catchUpMax. After a timeout, no read waits until the
// follower has reached that entry.
func (rr *reader) catchUp(ctx context.Context, p *peer, at *storage.LogPosition) bool {
	applied := p.applied.Load()
	if applied >= at.Index || p.logEnd.Load() < at.Index || applied < p.overdue.Load() {
		return applied >= at.Index
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpMax)
	defer cancel()
	err := rr.awaitRead(ctx, p, &read{index: at.Index, term: at.Term, done: make(chan error, 1)})
	if errors.Is(err, context.DeadlineExceeded) {
		p.overdue.Store(at.Index)
	}
	return err == nil
}

// learnPosition advances a follower's commit index to the entry that a read names, ahead of the message that thrifty.go defers. It
// fails unless the follower's log has that entry. By raft's log matching, all entries before it then match too.
func (p *peer) learnPosition(rd *read) error {
	if st := p.raftState(); st.Commit < rd.index {
		own, err := p.log.Term(rd.index)
		if err != nil || own != rd.term || st.Term != rd.term || st.Lead == raft.None || st.Lead == p.id {
			return errDataIsNotReady(p.regionID, p.id, p.safeTS())
		}
		p.step(raftpb.Message{Type: raftpb.MsgHeartbeat, From: st.Lead, To: p.id, Term: rd.term, Commit: rd.index})
	}
	p.resolver.learnResolved(rd.index)
	p.loop.scheduleResolve(p)
	return nil
}
