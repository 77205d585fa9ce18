package kvclient

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/waits"
)

// backoffKind is a reason to wait: its first wait and its longest.
type backoffKind struct {
	name        string
	first, most time.Duration
}

var (
	backoffRegion = &backoffKind{"region", 2 * time.Millisecond, 500 * time.Millisecond}
	backoffLeader = &backoffKind{"leader", 2 * time.Millisecond, 200 * time.Millisecond}
	backoffBusy   = &backoffKind{"server busy", 20 * time.Millisecond, time.Second}
	backoffStore  = &backoffKind{"store", 20 * time.Millisecond, 200 * time.Millisecond}
	backoffLock   = &backoffKind{"lock", 2 * time.Millisecond, 300 * time.Millisecond}
	backoffPD     = &backoffKind{"placement driver", 20 * time.Millisecond, 500 * time.Millisecond}
)

// Backoff limits the total time that one operation may spend waiting. It belongs to one goroutine; Fork gives another
// goroutine a copy.
type Backoff struct {
	c     *router
	left  time.Duration
	tries map[*backoffKind]int
	hints int   // followed
	store error // of the last call to a store that has failed
}

func (c *router) newBackoff(budget time.Duration) *Backoff { return new(c.backoff(budget)) }

func (c *router) backoff(budget time.Duration) Backoff {
	return Backoff{c: c, left: c.stretch(budget)}
}

// Fork returns a Backoff with what is left of the budget.
func (b *Backoff) Fork() *Backoff { return &Backoff{c: b.c, left: b.left} }

// wait sleeps as the kind's turn demands: doubling, with half of it random. When the budget is spent it returns cause
// wrapped; when ctx ends, its error.
func (b *Backoff) wait(ctx context.Context, k *backoffKind, cause error) error {
	if b.tries == nil {
		b.tries = make(map[*backoffKind]int, 2)
	}
	d := k.most
	if n := b.tries[k]; n < 10 {
		d = min(k.first<<n, k.most)
	}
	b.tries[k]++
	return b.sleep(ctx, k, d/2+time.Duration(b.c.opts.Rand()*float64(d/2)), cause)
}

// askPD repeats a question to the placement driver until it is answered. The time that it takes to fail counts, too: a placement driver that is
// not there lets each try wait for seconds.
func (b *Backoff) askPD(ctx context.Context, ask func() error) error {
	defer waits.Enter(ctx, waits.Timestamp).Leave()
	for {
		begin := b.c.opts.Now()
		err := ask()
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		}
		b.left -= b.c.opts.Now().Sub(begin)
		if err := b.wait(ctx, backoffPD, err); err != nil {
			return err
		}
	}
}

// hintsMax is how many hints of an operation are followed at once.
const hintsMax = 4

// hint is wait for who was told where to go instead: without a wait the first times, but stores that send a client to each
// other shall not keep it running.
func (b *Backoff) hint(ctx context.Context, k *backoffKind, cause error) error {
	if b.hints++; b.hints <= hintsMax {
		return b.sleep(ctx, k, 0, cause)
	}
	return b.wait(ctx, k, cause)
}

// sleep waits d and takes it from the budget.
func (b *Backoff) sleep(ctx context.Context, k *backoffKind, d time.Duration, cause error) error {
	if k == backoffStore {
		b.store = cause
	}
	if b.left <= 0 {
		if b.store != nil && k != backoffStore { // the other replicas only point to the one that fails
			cause = fmt.Errorf("%w; before that, a store has failed: %s", cause, b.store.Error())
		}
		return &budgetError{kind: k.name, cause: cause}
	}
	if d > 0 {
		sleepers := b.c.sleepersOf(k)
		d = max(d, retryPause(sleepers.Add(1), b.c.opts.Concurrency))
		defer sleepers.Add(-1)
	}
	b.left -= d
	b.c.metrics.waits[k].Observe(d.Seconds())
	defer enterPause(ctx, cause).Leave()
	return b.c.opts.Sleep(ctx, d)
}

// The retry budget of a client. For each unit of Options.Concurrency, freeSleepers operations back off by their own schedule. More
// pause so long that they make retryRate further attempts a second together, or for retryPauseMax.
const (
	freeSleepers, retryRate = 16, 500
	retryPauseMax           = time.Second
)

// retryPause returns the least pause of an operation while so many back off.
func retryPause(sleepers int64, concurrency int) time.Duration {
	return min(time.Duration(sleepers/int64(concurrency)-freeSleepers)*time.Second/retryRate, retryPauseMax)
}

// sleepersOf returns the number of operations that back off. Waits for locks count apart, so that an outage does not slow them.
func (c *router) sleepersOf(k *backoffKind) *atomic.Int64 {
	if k == backoffLock {
		return &c.lockSleepers
	}
	return &c.sleepers
}

// enterPause opens the span of a pause before a retry.
func enterPause(ctx context.Context, cause error) waits.Span {
	if blocked, ok := errors.AsType[*LockTimeoutError](cause); ok {
		return enterLockWait(ctx, blocked.Lock)
	}
	return waits.Enter(ctx, waits.Backoff)
}

func enterLockWait(ctx context.Context, l *kvrpcpb.LockInfo) waits.Span {
	return waits.EnterLock(ctx, waits.Lock{Key: l.GetKey(), Holder: l.GetLockVersion()})
}

// budgetError says that the back-off budget is spent, and on what.
type budgetError struct {
	kind  string
	cause error
}

func (e *budgetError) Error() string {
	return fmt.Sprintf("gave up waiting for %s: %v", e.kind, e.cause)
}

func (e *budgetError) Unwrap() error { return e.cause }
