package coprocessor

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/internal/yield"
	"github.com/scree-db/scree/storage"
)

// slots bound how many requests compute at a time. Waiting is first come, first served, and a request gives its slot
// away between batches, so a short request waits for a batch of a long one, not for its end.
type slots struct {
	n       int64
	sem     *semaphore.Weighted
	waiting atomic.Int64
	turn    atomic.Int64 // how long a slot is held while others wait, smoothed, in nanoseconds
	added   atomic.Int64 // see addSlot
	now     func() time.Time
	// priorities hold back what is less urgent than others.
	priorities *priority.Scheduler
}

func newSlots(n int, now func() time.Time, sleep func(context.Context, time.Duration) error) *slots {
	s := &slots{n: int64(n), sem: semaphore.NewWeighted(int64(n) + addedSlotsMax), now: now}
	s.priorities = priority.NewScheduler(now, sleep)
	s.sem.TryAcquire(addedSlotsMax)
	return s
}

// addedSlotsMax is the reserve of addSlot.
const addedSlotsMax = 256

// addSlot makes up for a slot that is held by a computation which cannot yield, until remove is called. Other requests then share
// the CPU with that computation instead of waiting for it.
func (s *slots) addSlot() (remove func()) {
	if s.added.Add(1) > addedSlotsMax {
		s.added.Add(-1)
		return func() {}
	}
	s.sem.Release(1)
	return func() {
		go func() {
			if s.sem.Acquire(context.Background(), 1) == nil {
				s.added.Add(-1)
			}
		}()
	}
}

// priorityOf is how urgent a request is.
func priorityOf(pb *kvrpcpb.Context) priority.Priority {
	return priority.Priority(pb.GetResourceControlContext().GetOverridePriority())
}

// queue returns the slot of a request, not held yet. A request that asks for it is refused when it would have to wait
// longer than it is ready to.
func (s *slots) queue(pb *kvrpcpb.Context) (*slot, error) {
	wait := time.Duration(s.waiting.Load() * s.turn.Load() / s.n).Milliseconds()
	if limit := pb.GetBusyThresholdMs(); limit > 0 && wait > int64(limit) {
		return nil, &storage.RegionError{Pb: &errorpb.Error{
			Message: "the server is busy: queries wait for others",
			ServerIsBusy: &errorpb.ServerIsBusy{
				Reason: "estimated wait time exceeds threshold", EstimatedWaitMs: uint32(min(wait, math.MaxUint32)),
			},
		}}
	}
	return &slot{s: s, pacer: s.priorities.Pacer(priorityOf(pb), s.now())}, nil
}

// held takes in for how long a slot was held.
func (s *slots) held(d time.Duration) {
	const weight = 8
	old := s.turn.Load()
	s.turn.Store(old + (int64(d)-old)/weight) // one that is lost to another's at the same time does not matter
}

func (s *slots) acquire(ctx context.Context) error {
	if s.sem.TryAcquire(1) {
		return nil
	}
	s.waiting.Add(1)
	defer s.waiting.Add(-1)
	return s.sem.Acquire(ctx, 1)
}

// spare is a slot, held, that helps the request of another; nil if others need them all, or more urgent requests are active.
func (t *slot) spare() *slot {
	s, now := t.s, t.s.now()
	if s.waiting.Load() > 0 || t.pacer.Outranked(now) || !s.sem.TryAcquire(1) {
		return nil
	}
	return &slot{s: s, held: true, taken: now, yielded: now, pacer: t.pacer.Another(now)}
}

// help acquires a spare slot for a second goroutine, and returns the function that releases it; nil if there is none.
func (t *slot) help() (release func()) {
	if t != nil {
		if spare := t.spare(); spare != nil {
			return spare.give
		}
	}
	return nil
}

// slot is one request's share: nil for requests that are too small to queue.
type slot struct {
	s *slots
	// free is how many batches the request still reads without a slot.
	free    int
	held    bool
	taken   time.Time
	yielded time.Time // when the request last let network goroutines run
	pacer   priority.Pacer
	// background marks the slot of maintenance work, which paces itself and does not make the store look busy.
	background bool
}

// freeBatches is how many batches a request may read before it needs a slot. Scans begin with small ones: a request of some hundred rows is over
// by then, and would have waited, and been woken, more than once.
const freeBatches = 8

// take waits for the slot if it is not held.
func (t *slot) take(ctx context.Context) error {
	if t == nil || t.held || t.free > 0 {
		return nil
	}
	if err := t.s.acquire(ctx); err != nil {
		return err
	}
	t.held, t.taken = true, t.s.now()
	t.yielded = t.taken
	t.pacer.Resume(t.taken)
	return nil
}

// give hands the slot back, for good or while the request waits for something else.
func (t *slot) give() {
	if t != nil && t.held {
		t.s.held(t.s.now().Sub(t.taken))
		t.s.sem.Release(1)
		t.held = false
	}
}

// yield lets the next in the queue go first, if there is one, and at times all that needs little. A request that more urgent ones are active beside
// pauses.
func (t *slot) yield(ctx context.Context) error {
	if t == nil {
		return nil
	}
	if t.free > 0 {
		t.free--
		return t.take(ctx)
	}
	now := t.s.now()
	if pause := t.pauseDue(now); pause > 0 {
		t.give()
		if err := t.pacer.Pause(ctx, pause); err != nil {
			return err
		}
		return t.take(ctx)
	}
	if t.s.waiting.Load() == 0 {
		t.taken = now // nobody has waited for this one so far
		if now.Sub(t.yielded) >= yieldInterval {
			yield.Now()
			t.yielded = nextYieldBase(now, t.s.now())
		}
		return nil
	}
	t.give()
	return t.take(ctx)
}

func (t *slot) pauseDue(now time.Time) time.Duration {
	if t.background {
		return 0
	}
	return t.pacer.Due(now)
}

// yieldInterval is how long a request computes before it lets goroutines run that wait for the network.
const yieldInterval = 500 * time.Microsecond

// timeSlice is how long the Go scheduler lets a goroutine run that does not block.
const timeSlice = 10 * time.Millisecond

// nextYieldBase returns the time from which yieldInterval counts, after a yield from begin to end. A long yield went to a goroutine
// that never blocks, such as a compaction. The request then runs for as long, or it would get a twentieth of the CPU.
func nextYieldBase(begin, end time.Time) time.Time {
	if waited := end.Sub(begin); waited >= timeSlice/2 {
		return end.Add(min(waited, timeSlice))
	}
	return begin
}
