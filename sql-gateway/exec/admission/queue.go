package admission

import (
	"cmp"
	"slices"
	"sync"
	"time"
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
	// recheckInterval is how often the queue checks for memory that was released outside of it, and for a changed limit.
	recheckInterval = 50 * time.Millisecond
)

// Queue grants reservations of memory, so that statements that fit one after the other succeed. It is safe for concurrent use.
//
// A statement needs a reservation before it reads much. Reservations are granted in the order of arrival, while their sum and the
// memory in use are within the limit. A reservation is an estimate and no bound: the memory accounts of package executor still
// decide about each allocation. A statement that they refuse because of others releases all its memory and asks for a larger
// reservation, up to the whole limit, with which it runs alone.
//
// A statement with a reservation never waits for memory, and neither do its requests to the stores. If there is no reservation, the
// first statement is admitted however much memory is in use, unless it is patient.
type Queue struct {
	memory   Memory
	sizeMin  int64         // of a reservation, if the limit allows it
	pauseMax time.Duration // for which a statement may pause, in all, before it loses its reservation

	mu       sync.Mutex // guards the fields below, and those of all tickets
	waiting  []*Ticket  // the patient ones last, and otherwise by arrival
	arrivals uint64
	reserved int64
	window   *window // limits the patient statements further, or is nil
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
	return q.stats
}

// enqueue adds t at the position of its first arrival.
func (q *Queue) enqueue(t *Ticket) {
	if t.arrival == 0 {
		q.arrivals++
		t.arrival = q.arrivals
	}
	at, _ := slices.BinarySearchFunc(q.waiting, t, func(a, b *Ticket) int { return cmp.Compare(a.position(), b.position()) })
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

// dispatch admits statements from the front of the queue while they fit.
func (q *Queue) dispatch() {
	limit := q.memory.Limit()
	for len(q.waiting) > 0 {
		t := q.waiting[0]
		size := min(max(t.size, min(q.sizeMin, limit/concurrencyMin)), limit)
		if limit > 0 && (q.stats.Admitted > 0 || t.patient) && max(q.reserved, q.memory.Used())+size > limit {
			q.scheduleRecheck()
			return
		}
		if t.patient && !q.window.admits(q.stats.Admitted, q.reserved+size) {
			return // until the end of a reservation
		}
		q.dequeue(t, admitted)
		q.setUnreserved(t, false)
		q.changes++
		t.size, t.paused, t.changes, t.usedBefore = size, 0, q.changes, q.memory.Used()
		q.reserved += size
		q.stats.Admitted++
		t.startPauseTimer()
	}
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
		t.stopPauseTimer()
		q.reserved -= t.size
		q.window.noteEnd(t.size)
		q.stats.Admitted--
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
