package liveness

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage/kvclient"
)

// ID identifies an epoch in the cluster. 0 is none.
type ID = kvclient.LeaseID

var (
	// ErrEnded means that others may have taken what the gateway held under an epoch.
	ErrEnded = errors.New("this gateway has lost its lease, and the locks that it held")
	// ErrUnavailable means that the lease has expired, and has not been renewed in time.
	ErrUnavailable = errors.New("this gateway cannot renew its lease")
)

// waitMax bounds a wait for a renewal. It equals the time that a read waits for the placement driver.
const waitMax = 20 * time.Second

// Epoch is a period in which no other gateway has taken this one for dead. It is safe for concurrent use.
type Epoch struct {
	lease *Lease
	id    ID
	ctx   context.Context
	end   context.CancelCauseFunc
	// expiry never falls, and never exceeds the stored one. keptAt is the estimated timestamp before the last Records.KeepAlive.
	// Both are written under lease.mu.
	expiry, keptAt atomic.Uint64
	announced      atomic.Uint32 // a feature.Version that Records.Announce has stored
}

// ID returns the epoch's ID, or 0 if e is nil.
func (e *Epoch) ID() ID {
	if e == nil {
		return 0
	}
	return e.id
}

// Context ends, with the cause ErrEnded, when the gateway learns that the epoch has ended.
func (e *Epoch) Context() context.Context { return e.ctx }

// Abandon ends the epoch for this gateway, which then begins another. It is for callers that find the etcd lease gone.
func (e *Epoch) Abandon() {
	e.end(ErrEnded)
	e.lease.publish(ErrEnded)
}

// Expiry returns the last timestamp that the epoch is known to cover.
func (e *Epoch) Expiry() uint64 { return e.expiry.Load() }

// Overdue returns for how long the epoch has been expired by the local clock. It is negative before.
func (e *Epoch) Overdue() time.Duration {
	return time.Duration(tso.Physical(e.lease.clock.estimate())-tso.Physical(e.Expiry())) * time.Millisecond
}

// Valid reports whether the epoch covers the present, by the local clock.
func (e *Epoch) Valid() bool { return e.Overdue() < 0 && e.ctx.Err() == nil }

// Confirm is Cover for the present, by the local clock. It is for work that has no timestamp.
func (e *Epoch) Confirm(ctx context.Context) error {
	_, err := e.Cover(ctx, e.lease.clock.estimate())
	return err
}

// Cover waits until the epoch's expiry is at least ts, and returns it. The error is ErrEnded, ErrUnavailable or that of ctx.
func (e *Epoch) Cover(ctx context.Context, ts uint64) (expiry uint64, err error) {
	if ts > e.Expiry() {
		err = e.lease.await(ctx, func() bool { return ts <= e.Expiry() || e.ctx.Err() != nil })
	}
	if e.ctx.Err() != nil {
		return 0, ErrEnded
	}
	return e.Expiry(), err
}

// await waits until done holds. done may become true only at a renewal, or when an epoch begins or ends.
func (l *Lease) await(ctx context.Context, done func() bool) error {
	defer waits.Enter(ctx, waits.Timestamp).Leave()
	timeout := time.NewTimer(overload.Stretch(waitMax))
	defer timeout.Stop()
	for {
		l.mu.Lock()
		changed, failure := l.changed, l.failure
		l.mu.Unlock()
		if done() {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-l.ctx.Done():
			return ErrEnded
		case <-timeout.C:
			if failure != nil {
				return fmt.Errorf("%w: %s", ErrUnavailable, failure.Error())
			}
			return ErrUnavailable
		}
	}
}
