package coordination

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage/kvclient"
)

// This file elects the gateway that runs a background job. The job decides where the claim is stored, and cannot change that later:
// during an upgrade, gateways of the previous release look only there.
//
//   - Election keeps a lease in a record of the job, in the transactional store. Writes to that record are fenced.
//   - LockElection holds a lock in etcd under the lease of the Member. It does not fence: the job has to tolerate a former leader.

var (
	// ErrNotLeader means that the gateway does not hold the lease of an Election.
	ErrNotLeader = errors.New("another gateway holds the lease")
	// ErrNoRecord means that the record of an Election does not exist.
	ErrNoRecord = errors.New("the record with the lease does not exist")
)

// Election elects a leader by a lease in a record of type R. The lease consists of the holder's id and the timestamp at which it
// expires, 0 once the holder has resigned. A holder whose lease has expired remains the leader until another gateway takes over.
//
// An Election has no state of its own, and is safe for concurrent use.
type Election[R any] struct {
	// ID identifies this gateway.
	ID string
	// TTL is the duration of the lease.
	TTL time.Duration
	// RenewWithin, if positive, makes the leader's Campaign write only when at most this much of the lease is left.
	RenewWithin time.Duration
	// Lease returns the fields of a record that hold the lease.
	Lease func(*R) (holder *string, expires *uint64)
	// Modify reads the record and writes what change returns, in one transaction. It defines the key, the encoding and the handling
	// of write conflicts. It returns the record that was written, or the stored one if change returned nil.
	Modify func(ctx context.Context, change Change[R]) (*R, error)
	// IsGone, if not nil, reports whether a holder has died. Its lease then ends before the TTL.
	IsGone func(ctx context.Context, holder string) bool
}

// Change computes the next version of a record, or returns nil to write nothing. stored is nil if there is no record, and must not
// be modified. A Change may write other keys in txn.
type Change[R any] = func(txn *kvclient.Txn, stored *R) (*R, error)

// Campaign acquires or renews the lease at the timestamp now, and returns the record and the previous holder. It fails with
// ErrNotLeader while another gateway's lease is valid.
func (e *Election[R]) Campaign(ctx context.Context, now uint64) (record *R, previous string, err error) {
	record, err = e.Modify(ctx, func(_ *kvclient.Txn, stored *R) (*R, error) {
		if stored == nil {
			return nil, ErrNoRecord
		}
		holder, expires := e.Lease(stored)
		previous = *holder
		switch own := *holder == e.ID; {
		case !own && *expires > now && (e.IsGone == nil || !e.IsGone(ctx, *holder)):
			return nil, ErrNotLeader
		case own && e.RenewWithin > 0 && tso.Sub(*expires, e.RenewWithin) > now:
			return nil, nil
		}
		return e.Grant(*stored, now), nil
	})
	return record, previous, err
}

// Grant returns a copy of record in which this gateway has a lease that begins at the timestamp now. It stores nothing.
func (e *Election[R]) Grant(record R, now uint64) *R {
	holder, expires := e.Lease(&record)
	*holder, *expires = e.ID, tso.Add(now, e.TTL)
	return &record
}

// Update is a fenced write: it runs change only if this gateway is the leader, and else fails with ErrNotLeader. A concurrent
// takeover writes the same record, so at most one of the two transactions commits.
func (e *Election[R]) Update(ctx context.Context, change Change[R]) (*R, error) {
	return e.Modify(ctx, func(txn *kvclient.Txn, stored *R) (*R, error) {
		if stored == nil {
			return nil, ErrNotLeader
		}
		if holder, expires := e.Lease(stored); *holder != e.ID || *expires == 0 {
			return nil, ErrNotLeader
		}
		return change(txn, stored)
	})
}

// renewalsPerTTL is how often KeepAlive renews a lease during its duration.
const renewalsPerTTL = 5

// KeepAlive renews the lease in the background until stop is called, and passes errors to failed. It does not report the loss of
// the lease, which the next Update does.
func (e *Election[R]) KeepAlive(ctx context.Context, failed func(error)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for clock.Sleep(ctx, e.TTL/renewalsPerTTL) == nil {
			_, err := e.Update(ctx, func(txn *kvclient.Txn, stored *R) (*R, error) { return e.Grant(*stored, txn.StartTS()), nil })
			if err != nil && !errors.Is(err, ErrNotLeader) && ctx.Err() == nil {
				failed(err)
			}
		}
	}()
	return func() { cancel(); <-done }
}

// Resign ends this gateway's lease, if it has one, so that another gateway can take over at once.
func (e *Election[R]) Resign(ctx context.Context) error {
	_, err := e.Modify(ctx, func(_ *kvclient.Txn, stored *R) (*R, error) {
		if stored == nil {
			return nil, nil
		}
		next := *stored
		holder, expires := e.Lease(&next)
		if *holder != e.ID {
			return nil, nil
		}
		*expires = 0
		return &next, nil
	})
	return err
}

// LockElection elects the leaders of named jobs by user-level locks. A job's name must contain a capital letter, which the names of
// clients' locks never do. It is safe for concurrent use.
type LockElection struct {
	member *Member
	mu     sync.Mutex        // guards held, and serializes requests
	held   map[string]*Locks // by job; each has that one lock
}

// NewLockElection returns a LockElection in which the member leads no job yet.
func (m *Member) NewLockElection() *LockElection {
	return &LockElection{member: m, held: make(map[string]*Locks)}
}

// Campaign reports whether this gateway leads a job, and makes it the leader if there is none. It does not wait. If the member has
// lost its lease since it became the leader, Campaign fails once with ErrLeaseLost.
func (e *LockElection) Campaign(ctx context.Context, job string) (bool, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	locks := e.held[job]
	if locks == nil {
		locks = e.member.Locks(0)
	}
	leads, err := locks.Get(ctx, job, 0)
	if leads {
		e.held[job] = locks
	} else {
		locks.ReleaseAll()
		delete(e.held, job)
	}
	return leads, err
}

// Resign lets another gateway lead a job. It does nothing if this one is not the leader.
func (e *LockElection) Resign(job string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if locks := e.held[job]; locks != nil {
		locks.ReleaseAll()
		delete(e.held, job)
	}
}
