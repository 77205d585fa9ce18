package raftstore

import (
	"context"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// reader serves lease reads, read-index reads and stale reads. It is safe for concurrent use: the state of a pending read
// belongs to the peer's write loop.
type reader struct {
	cfg    *Config
	clock  Clock
	data   *engine.Engine
	sup    *supervisor
	router *router
}

// read is a caller that waits until it may read the data.
type read struct {
	replica bool       // a peer that does not lead may serve
	isOwn   bool       // of the store itself, see ReadOptions.Background
	context []byte     // for the ReadGuard of the leader's store; nil: none
	index   uint64     // to be applied before; 0: the read needs a read index
	term    uint64     // of the entry at index, if the peer may not know that it is committed; else 0
	done    chan error // of capacity 1
}

// Snapshot implements storage.Store. A leader with a lease, or that is the only voter, takes the view without asking
// anyone; else raft's read index is asked first. Either way the view is taken before the right to it is checked a last
// time. A stale read is served at once if its timestamp is safe; else it is the leader's, like any other.
//
// What is acknowledged here is applied here. But other replicas may have shown their readers what is committed and not
// applied here yet, so a leader with other peers waits for that.
func (rr *reader) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	p, err := rr.router.peerFor(at)
	if err != nil {
		return nil, err
	}
	r := p.role.Load()
	if o.StaleReadTS > 0 && o.StaleReadTS <= p.safeTS() {
		return rr.checkView(p, rr.viewNow(p, r.term), at, o)
	}
	if o.Position != nil && !r.isLeader {
		return rr.snapshotAtPosition(ctx, p, r, at, o)
	}
	replica := o.ReplicaRead && !r.isLeader
	if !replica {
		if err := p.checkLeader(r, at, o.StaleReadTS > 0); err != nil {
			return nil, err
		}
		if r.ready && rr.holds(p, r) {
			if o.Lazy {
				return rr.viewLater(ctx, p, r.term, at, o)
			}
			if err := rr.awaitCommitted(ctx, p, r); err != nil {
				return nil, err
			}
			view := rr.viewNow(p, r.term)
			if rr.holds(p, r) {
				return rr.checkView(p, view, at, o)
			}
			if err := view.Close(); err != nil {
				return nil, err
			}
		}
	}
	if err := rr.awaitRead(ctx, p, newRead(o, replica)); err != nil {
		return nil, err
	}
	// The term is that of before: by now there may be a newer one, whose writes are not all in the view, and a write that
	// was checked on it must not pass for one of the newer term.
	return rr.checkView(p, rr.viewNow(p, r.term), at, o)
}

// holds reports whether r is still valid and no other peer can be the leader.
func (rr *reader) holds(p *peer, r *role) bool {
	current := p.role.Load()
	if current.term != r.term || !current.isLeader {
		return false
	}
	if current.always {
		return true
	}
	left := current.lease.Sub(rr.clock.Now())
	if left > 0 && left < rr.cfg.leaseDuration()/2 && p.lease.beginRenewal() {
		p.loop.box.put(event{p: p, read: &read{done: make(chan error, 1)}})
	}
	return left > 0
}

// awaitCommitted waits until all that other peers may have applied is applied here.
func (rr *reader) awaitCommitted(ctx context.Context, p *peer, r *role) error {
	index := p.committed.Load()
	if r.alone || p.applied.Load() >= index {
		return nil
	}
	return rr.awaitRead(ctx, p, &read{index: index, done: make(chan error, 1)})
}

// newRead is a read that waits until all writes acknowledged before it are applied here.
func newRead(o storage.ReadOptions, replica bool) *read {
	rd := &read{replica: replica, isOwn: o.Background, done: make(chan error, 1)}
	if replica {
		rd.context = o.ReadIndexContext
	}
	return rd
}

func (rr *reader) awaitRead(ctx context.Context, p *peer, rd *read) error {
	p.loop.box.put(event{p: p, read: rd})
	return rr.sup.awaitResult(ctx, rd.done)
}
