package admission

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/overload"
)

// Memory is the memory that all statements share. A limit of 0 or less is none.
type Memory interface {
	Limit() int64
	Used() int64
}

const (
	// firstReservation is about what a statement needs if all its operators spill: input batches and file buffers.
	firstReservation = 8 << 20
	// concurrencyMin statements run at a time even if the limit is tiny.
	concurrencyMin = 4
	// recheckInterval is how often the queue checks for lapsed reservations, memory that was released outside of it, and a new limit.
	recheckInterval = 20 * time.Millisecond
)

// Queue grants reservations of memory, so that statements that fit one after the other succeed. It is safe for concurrent use.
//
// A statement needs a reservation before it reads much. Reservations are granted in the order of arrival, while their sum and the
// memory in use are within the limit. A reservation is an estimate and no bound: the memory accounts of package executor still
// decide about each allocation. A statement that they refuse because of others releases all its memory and asks for a larger
// reservation, up to the whole limit, with which it runs alone.
//
// A statement with a reservation never waits for memory, and neither do its requests to the stores. If there is no reservation, the
// first statement is admitted however much memory is in use.
//
// Sessions that hold locks go first, the oldest first, but take turns with the others. They wait only for reservations: not for
// memory in use, which may be that of their waiters, and not for the reservation of a younger statement that pauses. That of an
// older one lapses, so that sessions with locks cannot all overtake each other at once.
type Queue struct {
	memory   Memory
	sizeMin  int64         // of a reservation, if the limit allows it
	pauseMax time.Duration // for which a statement may pause, in all, before it loses its reservation
	strict   bool          // without locks, even the first statement waits for memory in use

	mu       sync.Mutex // guards the fields below, and those of all tickets
	waiting  []*Ticket  // by arrival
	admitted []*Ticket
	passed   bool // the last admission has overtaken the first that waits
	arrivals uint64
	window   *window // limits the statements without locks further, or is nil
	// unreserved counts the large statements that run without a reservation.
	unreserved int
	// changes counts the admissions, and the ends of unreserved attempts.
	changes uint64
	recheck *time.Timer // runs while statements wait
	stats   Stats
}

// Stats is the state of a Queue, and its counters.
type Stats struct {
	// Waiting counts the statements that wait for memory now, and Admitted those that have a reservation.
	Waiting, Admitted int
	// Waited is the sum of all waits that have ended.
	Waited time.Duration
	// Retries counts the attempts that were repeated for lack of memory, and Timeouts the statements that gave up waiting.
	Retries, Timeouts uint64
}

// Plus returns the statistics of two queues together.
func (s Stats) Plus(o Stats) Stats {
	return Stats{s.Waiting + o.Waiting, s.Admitted + o.Admitted, s.Waited + o.Waited, s.Retries + o.Retries, s.Timeouts + o.Timeouts}
}

// NewQueue returns a queue for statements that share memory.
func NewQueue(memory Memory) *Queue {
	return &Queue{memory: memory, sizeMin: firstReservation, pauseMax: pauseMax}
}

// Stats returns the current statistics.
func (q *Queue) Stats() Stats {
	q.mu.Lock()
	defer q.mu.Unlock()
	stats := q.stats
	stats.Admitted = len(q.admitted)
	return stats
}

// enqueue adds t at the position of its first arrival.
func (q *Queue) enqueue(t *Ticket) {
	if t.arrival == 0 {
		q.arrivals++
		t.arrival = q.arrivals
	}
	if t.age = NoLocks; t.Owner != nil {
		t.age = t.Owner.LockAge()
	}
	at, _ := slices.BinarySearchFunc(q.waiting, t, func(a, b *Ticket) int { return cmp.Compare(a.arrival, b.arrival) })
	q.waiting = slices.Insert(q.waiting, at, t)
	t.state, t.since, t.decided = queued, time.Now(), make(chan struct{})
	q.stats.Waiting++
	q.dispatch()
}

// dequeue removes t, which is queued, and wakes its goroutines.
func (q *Queue) dequeue(t *Ticket, next state) {
	at := slices.Index(q.waiting, t)
	q.waiting = slices.Delete(q.waiting, at, at+1)
	q.endWait(t)
	t.state = next
	close(t.decided)
}

func (q *Queue) endWait(t *Ticket) {
	waited := time.Since(t.since)
	t.patience -= waited
	q.stats.Waited += waited
	q.stats.Waiting--
}

// dispatch admits statements while they fit.
func (q *Queue) dispatch() {
	limit := q.memory.Limit()
	for len(q.waiting) > 0 {
		if t := q.next(limit); t != nil {
			q.admit(t, limit)
		} else if !q.lapse(limit) {
			q.scheduleRecheck()
			return
		}
	}
}

// next returns the statement to admit now, or nil.
func (q *Queue) next(limit int64) *Ticket {
	first := q.waiting[0]
	oldest := slices.MinFunc(q.waiting, func(a, b *Ticket) int { return cmp.Compare(a.age, b.age) })
	switch running, _ := q.reserved(0); {
	case q.passed && q.fits(first, limit):
		return first
	case q.passed && running+q.sizeOf(first, limit) > limit: // statements that run will make room for it
		return nil
	case q.fits(oldest, limit):
		return oldest
	}
	return nil
}

// sizeOf returns the reservation that t is going to get.
func (q *Queue) sizeOf(t *Ticket, limit int64) int64 {
	return min(max(t.size, min(q.sizeMin, limit/concurrencyMin)), limit)
}

// reserved returns the sum and the number of the reservations, without those of paused statements that are younger than age.
func (q *Queue) reserved(age Age) (sum int64, n int) {
	for _, t := range q.admitted {
		if t.pausedSince.IsZero() || t.age <= age {
			sum, n = sum+t.size, n+1
		}
	}
	return sum, n
}

func (q *Queue) fits(t *Ticket, limit int64) bool {
	size := q.sizeOf(t, limit)
	reserved, _ := q.reserved(t.age)
	switch {
	case limit <= 0, len(q.admitted) == 0 && !q.strict:
		return true
	case t.age != NoLocks:
		return reserved+size <= limit
	}
	running, n := q.reserved(0)
	return max(reserved, q.memory.Used())+size <= limit && q.window.admits(n, running+size)
}

func (q *Queue) admit(t *Ticket, limit int64) {
	q.passed = t != q.waiting[0]
	q.dequeue(t, admitted)
	q.setUnreserved(t, false)
	q.changes++
	t.size, t.changes, t.usedBefore = q.sizeOf(t, limit), q.changes, q.memory.Used()
	t.since, t.paused, t.pausedSince = time.Now(), 0, time.Time{}
	t.notePause()
	q.admitted = append(q.admitted, t)
}

// lapse ends the reservations that have outlived their time, and reports whether there were any. While half of the memory is free,
// a statement may pause only for its share of pauseMax, so that blocked statements hold up others only briefly.
func (q *Queue) lapse(limit int64) bool {
	now, before, ample := time.Now(), len(q.admitted), q.memory.Used() < limit/2
	for _, t := range slices.Backward(q.admitted) {
		allowed := overload.Stretch(q.pauseMax)
		if ample {
			allowed = time.Duration(float64(allowed) * float64(t.size) / float64(limit))
		}
		outlived := t.life > 0 && now.Sub(t.since) >= overload.Stretch(t.life)
		if outlived || !t.pausedSince.IsZero() && t.paused+now.Sub(t.pausedSince) >= allowed {
			q.withdraw(t, lapsed)
		}
	}
	return len(q.admitted) < before
}

func (q *Queue) scheduleRecheck() {
	if q.recheck != nil {
		return
	}
	q.recheck = time.AfterFunc(recheckInterval, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.recheck = nil
		q.dispatch()
	})
}

// withdraw ends the wait or the reservation of t, if it has one. The caller must dispatch.
func (q *Queue) withdraw(t *Ticket, next state) {
	switch t.state {
	case queued:
		q.dequeue(t, next)
	case admitted:
		at := slices.Index(q.admitted, t)
		q.admitted = slices.Delete(q.admitted, at, at+1)
		q.window.noteEnd(t.size)
	}
	t.state = next
	q.setUnreserved(t, next == lapsed)
}

func (q *Queue) setUnreserved(t *Ticket, unreserved bool) {
	switch {
	case unreserved && !t.unreserved:
		q.unreserved++
	case !unreserved && t.unreserved:
		q.unreserved--
		q.changes++
	}
	t.unreserved = unreserved
}
