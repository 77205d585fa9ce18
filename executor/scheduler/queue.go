package scheduler

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

// slotQueue is a semaphore that serves the earliest deadline first, and equal ones in order of arrival.
//
// Invariant: no slot is free while a request waits.
type slotQueue struct {
	waiting atomic.Int64 // len(waiters)

	mu      sync.Mutex
	free    int64     // negative after slots were removed that are still held
	waiters []*waiter // by deadline
}

type waiter struct {
	deadline time.Time
	granted  chan struct{}
}

func (q *slotQueue) tryAcquire() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.acquireFree()
}

// acquireFree takes a free slot, if there is one. The caller holds mu.
func (q *slotQueue) acquireFree() bool {
	if q.free <= 0 {
		return false
	}
	if invariants.Enabled && len(q.waiters) > 0 {
		invariants.Failf("%d requests wait although %d slots are free", len(q.waiters), q.free)
	}
	q.free--
	return true
}

func (q *slotQueue) acquire(ctx context.Context, deadline time.Time) error {
	q.mu.Lock()
	if q.acquireFree() {
		q.mu.Unlock()
		return nil
	}
	w := &waiter{deadline, make(chan struct{})}
	q.waiters = slices.Insert(q.waiters, q.before(deadline), w)
	q.waiting.Add(1)
	q.mu.Unlock()
	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	}
	if !q.withdraw(w) {
		q.add(1)
	}
	return ctx.Err()
}

// before returns the number of waiters that precede a new one with the deadline. The caller holds mu.
func (q *slotQueue) before(deadline time.Time) int {
	n, _ := slices.BinarySearchFunc(q.waiters, deadline, func(w *waiter, t time.Time) int {
		if w.deadline.After(t) {
			return 1
		}
		return -1
	})
	return n
}

// hasEarlier reports whether a waiter precedes a request with the deadline.
func (q *slotQueue) hasEarlier(deadline time.Time) bool {
	if q.waiting.Load() == 0 {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.before(deadline) > 0
}

// withdraw removes a waiter. It returns false if that has been granted a slot.
func (q *slotQueue) withdraw(w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := slices.Index(q.waiters, w)
	if at >= 0 {
		q.waiters = slices.Delete(q.waiters, at, at+1)
		q.waiting.Add(-1)
	}
	return at >= 0
}

// add frees n slots, or removes some if n is negative.
func (q *slotQueue) add(n int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.free += n; q.free > 0 && len(q.waiters) > 0; q.free-- {
		close(q.waiters[0].granted)
		q.waiters[0], q.waiters = nil, q.waiters[1:]
		q.waiting.Add(-1)
	}
}
