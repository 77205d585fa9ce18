package admission

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/waits"
)

type state uint8

const (
	outside  state = iota // has not asked for a reservation
	queued                // waits for one
	admitted              // has one
	lapsed                // runs on after it has lost its reservation
	expired               // has reached its time limit
	closed                // its statement has ended
)

const (
	// pauseMax is Queue.pauseMax for the memory of operators, which stays charged afterwards.
	pauseMax = time.Second
	// outsideShare is the part of the limit, 1/8, from which memory that is used outside of the queue is worth waiting for.
	outsideShare = 8
	// The pause before a statement runs alone once more doubles from backoffMin to backoffMax.
	backoffMin = 100 * time.Millisecond
	backoffMax = 10 * time.Second
	// valuesBackoffMax takes the place of backoffMax after Refusal.ValuesBusy.
	valuesBackoffMax = time.Second
)

// Age orders the sessions that hold locks. The smaller one is older, and 0 is not used.
type Age uint64

// NoLocks is the Age of a session that no other can be waiting for.
const NoLocks Age = math.MaxUint64

// Owner is the session of a Ticket.
type Owner interface {
	// LockAge is called when the ticket begins to wait, by any goroutine of its statement.
	LockAge() Age
}

// LockAge makes an Age the Owner that always has it.
func (a Age) LockAge() Age { return a }

// Ticket is one statement's place in a Queue. It must not be copied after Init. Wait, Pause and Resume are safe for concurrent use.
// A statement that never calls Wait, NoteLarge or Retry does not touch the queue.
type Ticket struct {
	// Owner may be set before the first wait. Without one, the statement holds no locks.
	Owner Owner

	queue   *Queue
	limit   time.Duration
	used    atomic.Bool  // it has touched the queue
	pausing atomic.Int32 // calls of Pause without a Resume

	state    state
	arrival  uint64
	age      Age
	size     int64         // of the reservation that it has or wants; 0: the default
	patience time.Duration // the rest of limit
	since    time.Time     // the start of the current wait or reservation
	decided  chan struct{} // closed at the end of the current wait
	backoff  time.Duration
	life     time.Duration // of its reservation; 0: unlimited

	unreserved bool   // it counts in Queue.unreserved
	changes    uint64 // Queue.changes at its admission
	usedBefore int64  // the memory in use at its admission, which others may release between a refusal and Retry

	paused      time.Duration // the sum of the pauses that have ended
	pausedSince time.Time     // zero unless it is admitted and pauses
}

// Init prepares t for a statement that waits for at most limit, in all.
func (t *Ticket) Init(q *Queue, limit time.Duration) { t.queue, t.limit, t.patience = q, limit, limit }

// Wait returns when the statement may use much memory, and at once in later calls. If it must wait, it calls notify before and
// after. It fails with the cause of ctx, or with MySQL error 8175 at the time limit.
func (t *Ticket) Wait(ctx context.Context, notify func(waits bool)) error {
	q := t.queue
	t.used.Store(true)
	q.mu.Lock()
	defer q.mu.Unlock()
	if t.state == outside {
		q.enqueue(t)
	}
	if t.state == queued {
		if err := t.block(ctx, t.decided, t.patience-time.Since(t.since), notify); err != nil {
			return err
		}
	}
	if t.state == queued {
		t.expire()
	}
	if t.state == expired {
		return value.Errorf(value.CodeMemoryQuota, "Your query has been cancelled after waiting %s for memory that other queries use: "+
			"try again later, or raise scree_memory_wait_timeout or query-memory-limit", t.limit)
	}
	return nil
}

// block releases the queue's mutex until done is closed, d has passed or ctx ends.
func (t *Ticket) block(ctx context.Context, done <-chan struct{}, d time.Duration, notify func(waits bool)) error {
	t.queue.mu.Unlock()
	defer t.queue.mu.Lock()
	defer waits.Enter(ctx, waits.Admission).Leave()
	notify(true)
	defer notify(false)
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return nil
}

func (t *Ticket) expire() {
	t.queue.withdraw(t, expired)
	t.queue.stats.Timeouts++
	t.queue.dispatch()
}

// NoteLarge records that the statement holds much memory, so that it may be the reason for the refusal of another. It never waits.
func (t *Ticket) NoteLarge() {
	t.used.Store(true)
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if t.state == outside || t.state == queued {
		t.queue.setUnreserved(t, true)
	}
}

// Refusal describes an attempt that failed because the shared memory of the gateway or of a store was exhausted.
type Refusal struct {
	// Peak is the most memory that the attempt had in the gateway.
	Peak int64
	// StoreBusy is set if a store reported that other transactions held its memory.
	StoreBusy bool
	// HoldsLocks is set if other statements may be waiting for this one. It then waits for no memory outside of the queue, because
	// these statements may hold that memory.
	HoldsLocks bool
	// ValuesBusy is set if others held the memory for large values. They may hold it without a reservation, such as for slow clients,
	// so running alone would not help. The statement tries again after a pause.
	ValuesBusy bool
}

// Retry is called after a refused attempt has released its memory. It waits for a larger reservation, ahead of all statements that
// arrived later, and reports whether to run the statement again. That is pointless if it has already had the memory to itself.
// Errors are those of Wait.
func (t *Ticket) Retry(ctx context.Context, r Refusal, notify func(waits bool)) (bool, error) {
	t.used.Store(true)
	if again, err := t.requeue(ctx, r, notify); !again {
		return false, err
	}
	err := t.Wait(ctx, notify)
	return err == nil, err
}

// requeue replaces the reservation with a request for the next one.
func (t *Ticket) requeue(ctx context.Context, r Refusal, notify func(waits bool)) (bool, error) {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	limit := q.memory.Limit()
	exclusive := (t.state == admitted || t.state == lapsed) && t.size >= limit
	if exclusive && !r.ValuesBusy && (r.HoldsLocks || !t.wasDisplaced(r, limit)) {
		return false, nil
	}
	if t.state == expired {
		return true, nil // Wait reports it
	}
	// Half as many statements fit beside the new reservation. That also relieves a store, whose memory is unknown here.
	size := 2 * max(t.size, r.Peak)
	longest := backoffMax
	if r.ValuesBusy {
		size, longest = max(t.size, 2*r.Peak), valuesBackoffMax
	} else if t.state == admitted {
		size = max(size, 2*limit/int64(len(q.admitted)))
	}
	q.withdraw(t, outside)
	t.size = min(size, limit)
	if exclusive || r.ValuesBusy {
		// The memory belongs to cursors, loads, paused statements or other gateways. Statements that need less go first.
		q.dispatch()
		t.backoff, t.since = min(max(2*t.backoff, backoffMin), longest), time.Now()
		q.stats.Waiting++
		err := t.block(ctx, nil, min(t.backoff, t.patience), notify)
		if q.endWait(t); err != nil {
			return false, err
		}
		if t.patience <= 0 {
			t.expire()
			return true, nil
		}
	}
	q.stats.Retries++
	q.enqueue(t)
	return true, nil
}

// wasDisplaced reports whether others may have caused the refusal of an attempt that had reserved the whole limit.
func (t *Ticket) wasDisplaced(r Refusal, limit int64) bool {
	q, margin := t.queue, limit/outsideShare
	if r.StoreBusy {
		return true
	}
	if limit <= 0 || r.Peak >= limit-margin {
		return false
	}
	others := q.unreserved
	if t.unreserved {
		others--
	}
	return others > 0 || q.changes != t.changes || max(t.usedBefore, q.memory.Used()) > margin
}

// Pause marks the start of a wait for something that may depend on a queued statement, or may take arbitrarily long. Calls may
// nest.
func (t *Ticket) Pause() { t.addPauses(1) }

// Resume marks the end of the wait that Pause began. It never blocks.
func (t *Ticket) Resume() { t.addPauses(-1) }

func (t *Ticket) addPauses(n int32) {
	if t.pausing.Add(n); !t.used.Load() {
		return
	}
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if t.state == admitted {
		t.notePause()
		t.queue.dispatch()
	}
}

// notePause brings paused and pausedSince up to date.
func (t *Ticket) notePause() {
	switch pauses := t.pausing.Load() > 0; {
	case pauses && t.pausedSince.IsZero():
		t.pausedSince = time.Now()
	case !pauses && !t.pausedSince.IsZero():
		t.paused, t.pausedSince = t.paused+time.Since(t.pausedSince), time.Time{}
	}
}

// Close ends the statement's wait or reservation.
func (t *Ticket) Close() {
	if !t.used.Load() {
		return
	}
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	q.withdraw(t, closed)
	q.dispatch()
}

// Used reports whether the queue has learned of the ticket.
func (t *Ticket) Used() bool { return t.used.Load() }
