// Package scheduler shares the cores of a process among queries: coprocessor requests, exchange tasks and the gateway's statements.
//
//	request or statement   runs on its caller's goroutine; a request holds a Slot while it computes
//	Job                    morsels of one query that other goroutines may take
//	helper                 a goroutine that runs jobs on a core that no slot occupies
//
// Requests queue for slots, those first that have computed least, and never wait for helpers. A helper runs a job for one quantum,
// and then takes the next of the highest priority, so jobs share the idle cores equally. It ends when there is no job or no idle
// core.
//
// Invariants: a helper never blocks, and the owner of a job can do all of its work alone. Waiting for a helper can therefore not
// deadlock, even with a slot.
package scheduler

import (
	"cmp"
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/internal/clock"
)

// Options configure a Scheduler. The zero value suits the process.
type Options struct {
	// Cores is the number of slots and helpers from which no further helper runs. 0 means GOMAXPROCS.
	Cores int
	// Slots is the number of requests that compute at a time. 0 means Cores.
	Slots int
	Now   func() time.Time
	Sleep func(context.Context, time.Duration) error
}

// Scheduler is safe for concurrent use.
type Scheduler struct {
	cores, slots int64
	now          func() time.Time
	// Priorities hold back what is less urgent than others.
	Priorities *priority.Scheduler

	queue   slotQueue
	turn    atomic.Int64 // how long a slot is held while others wait, smoothed, in nanoseconds
	added   atomic.Int64 // see AddSlot
	yielded atomic.Int64 // when the owner of some job last did, in Unix nanoseconds
	busy    atomic.Int64 // held slots and running helpers

	mu     sync.Mutex
	jobs   []*Job      // that want helpers; the one that has waited longest is first
	queued atomic.Bool // jobs is not empty
}

// New returns a Scheduler. It has no goroutines while it has no work, and needs no closing.
func New(o Options) *Scheduler {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Sleep == nil {
		o.Sleep = clock.Sleep
	}
	cores := int64(cmp.Or(o.Cores, runtime.GOMAXPROCS(0)))
	s := &Scheduler{cores: cores, slots: cmp.Or(int64(o.Slots), cores), now: o.Now, Priorities: priority.NewScheduler(o.Now, o.Sleep)}
	s.queue.add(s.slots)
	return s
}

// Query returns the share of a query that may use all cores. s may be nil.
func (s *Scheduler) Query(p priority.Priority) Query {
	if s == nil {
		return Query{}
	}
	return Query{Scheduler: s, Priority: p, Workers: int(s.cores)}
}

// Query is the right of one query to use a Scheduler. The zero value runs everything on the caller's goroutine.
type Query struct {
	Scheduler *Scheduler
	Priority  priority.Priority
	// Workers is the greatest number of goroutines that work on one job, including its owner. 0 means one.
	Workers int
	// Helped, if not nil, counts the nanoseconds that helpers spend in ForEach.
	Helped *atomic.Int64
}

// Width returns the number of workers, at least one.
func (q Query) Width() int {
	if q.Scheduler == nil {
		return 1
	}
	return max(q.Workers, 1)
}

// HasIdleCore reports whether a helper could begin to work for the query now.
func (q Query) HasIdleCore() bool {
	return q.Width() > 1 && q.Scheduler.busy.Load() < q.Scheduler.cores
}

// AtMost returns q with no more than so many workers.
func (q Query) AtMost(workers int) Query {
	q.Workers = min(q.Workers, workers)
	return q
}
