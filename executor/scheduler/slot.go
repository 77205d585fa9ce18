package scheduler

import (
	"context"
	"time"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/internal/yield"
)

// Slot is one goroutine's right to compute. A request gives its slot away between batches, so a short request waits for a batch of
// a long one, not for its end. A nil Slot is that of a request that is too small to queue.
type Slot struct {
	// Free is how many batches the request still reads without a slot.
	Free int
	// Background marks the slot of maintenance work, which paces itself and does not make the store look busy.
	Background bool

	s       *Scheduler
	held    bool
	taken   time.Time
	used    time.Duration // for which it was held before taken
	yielded time.Time     // when the request last let network goroutines run
	pacer   priority.Pacer
}

// NewSlot returns the slot of a request, not held yet.
func (s *Scheduler) NewSlot(p priority.Priority) *Slot {
	return &Slot{s: s, pacer: s.Priorities.Pacer(p, s.now())}
}

// Wait estimates how long a new request would wait for its slot.
func (s *Scheduler) Wait() time.Duration {
	return time.Duration(s.queue.waiting.Load() * s.turn.Load() / s.slots)
}

// addedSlotsMax bounds AddSlot.
const addedSlotsMax = 256

// AddSlot makes up for a slot that is held by a computation which cannot yield, until remove is called. Other requests then share
// the CPU with that computation instead of waiting for it.
func (s *Scheduler) AddSlot() (remove func()) {
	if s.added.Add(1) > addedSlotsMax {
		s.added.Add(-1)
		return func() {}
	}
	s.queue.add(1)
	return func() {
		s.queue.add(-1)
		s.added.Add(-1)
	}
}

// noteTurn takes in for how long a slot was held.
func (s *Scheduler) noteTurn(d time.Duration) {
	const weight = 8
	old := s.turn.Load()
	s.turn.Store(old + (int64(d)-old)/weight) // one that is lost to another's at the same time does not matter
}

// postponementMax bounds for how long later requests overtake one that has computed much, so that it cannot starve.
const postponementMax = 20 * time.Millisecond

// deadline returns the request's place in the queue.
func (t *Slot) deadline(now time.Time) time.Time { return now.Add(min(t.used, postponementMax)) }

// Spare returns another slot for the same request, held. It returns nil if none is free, or urgent requests are active.
func (t *Slot) Spare() *Slot {
	s, now := t.s, t.s.now()
	if t.pacer.Outranked(now) || !s.queue.tryAcquire() {
		return nil
	}
	s.busy.Add(1)
	return &Slot{s: s, held: true, taken: now, used: t.used, yielded: now, pacer: t.pacer.Another(now)}
}

// Held reports whether the slot is held.
func (t *Slot) Held() bool { return t.held }

// Acquire waits for the slot if it is not held.
func (t *Slot) Acquire(ctx context.Context) error {
	if t == nil || t.held || t.Free > 0 {
		return nil
	}
	if err := t.s.queue.acquire(ctx, t.deadline(t.s.now())); err != nil {
		return err
	}
	t.s.busy.Add(1)
	t.held, t.taken = true, t.s.now()
	if t.yielded.IsZero() {
		t.yielded = t.taken
	}
	t.pacer.Resume(t.taken)
	return nil
}

// Release returns the slot, at the end or while the request waits for something else.
func (t *Slot) Release() {
	if t != nil && t.held {
		turn := t.s.now().Sub(t.taken)
		t.s.noteTurn(turn)
		t.s.queue.add(1)
		t.held, t.used = false, t.used+turn
		t.s.coreReleased()
	}
}

// Yield lets requests with earlier deadlines go first, and at times the network. A request pauses while more urgent ones
// are active.
func (t *Slot) Yield(ctx context.Context) error {
	if t == nil {
		return nil
	}
	if t.Free > 0 {
		t.Free--
		return t.Acquire(ctx)
	}
	now := t.s.now()
	if pause := t.pauseDue(now); pause > 0 {
		t.Release()
		if err := t.pacer.Pause(ctx, pause); err != nil {
			return err
		}
		return t.Acquire(ctx)
	}
	if now.Sub(t.yielded) >= yieldInterval {
		yield.Now()
		t.yielded = nextYieldBase(now, t.s.now())
	}
	if !t.s.queue.hasEarlier(t.deadline(now)) {
		if t.held {
			t.used, t.taken = t.used+now.Sub(t.taken), now // no request has waited for this slot
		}
		return nil
	}
	t.Release()
	return t.Acquire(ctx)
}

func (t *Slot) pauseDue(now time.Time) time.Duration {
	if t.Background {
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
