package scheduler

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/yield"
)

// Job is work that helpers may share with its owner.
type Job struct {
	query Query
	step  func() bool
	done  sync.WaitGroup

	// Scheduler.mu guards the other fields. The job is in Scheduler.jobs exactly if wanted is positive.
	wanted, running int
	closed          bool
}

// NewJob returns a job without helpers. step does a short piece of work, and reports whether there was any. It is called
// concurrently, and must neither block nor panic.
func (q Query) NewJob(step func() bool) *Job { return &Job{query: q, step: step} }

// Offer declares that n further helpers would find work. They may come later, or never.
func (j *Job) Offer(n int) {
	if j.query.Width() == 1 {
		return
	}
	s := j.query.Scheduler
	s.mu.Lock()
	defer s.mu.Unlock()
	s.want(j, n)
	s.startHelpers()
}

// Close withdraws the offer, and waits for the job's helpers. They leave when step reports false.
func (j *Job) Close() {
	if j.query.Width() == 1 {
		return
	}
	s := j.query.Scheduler
	s.mu.Lock()
	j.closed = true
	s.want(j, 0)
	s.mu.Unlock()
	j.done.Wait()
}

// want sets the number of helpers that j waits for. The caller holds mu.
func (s *Scheduler) want(j *Job, n int) {
	if n = min(n, j.query.Workers-1-j.running); j.closed {
		n = 0
	}
	if invariants.Enabled && (n < 0 || j.wanted > 0 != slices.Contains(s.jobs, j)) {
		invariants.Failf("a job with %d helpers wants %d, after %d", j.running, n, j.wanted)
	}
	switch {
	case n > 0 && j.wanted == 0:
		s.jobs = append(s.jobs, j)
	case n == 0 && j.wanted > 0:
		s.jobs = slices.DeleteFunc(s.jobs, func(other *Job) bool { return other == j })
	}
	j.wanted = n
	s.queued.Store(len(s.jobs) > 0)
}

// assign reserves an idle core for the next job. It returns nil if either is lacking. The caller holds mu.
func (s *Scheduler) assign() *Job {
	if len(s.jobs) == 0 || s.busy.Load() >= s.cores {
		return nil
	}
	j := slices.MaxFunc(s.jobs, func(a, b *Job) int { return a.query.Priority.Compare(b.query.Priority) })
	if s.Priorities.Outranked(j.query.Priority, s.now()) {
		return nil
	}
	wanted := j.wanted
	s.want(j, 0)
	j.running++
	s.want(j, wanted-1) // at the end of the queue
	j.done.Add(1)
	s.busy.Add(1)
	return j
}

// startHelpers occupies the idle cores. The caller holds mu.
func (s *Scheduler) startHelpers() {
	for j := s.assign(); j != nil; j = s.assign() {
		go s.help(j)
	}
}

// coreReleased ends the use of a core by a slot.
func (s *Scheduler) coreReleased() {
	if s.busy.Add(-1) < s.cores && s.queued.Load() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.startHelpers()
	}
}

// quantum is how long a helper stays with a job, unless a step takes longer.
const quantum = time.Millisecond

// help is the goroutine of a helper.
func (s *Scheduler) help(j *Job) {
	for j != nil {
		begin, more := s.now(), j.step()
		for more && s.now().Sub(begin) < quantum {
			more = j.step()
		}
		if j = s.reassign(j, more); j != nil && more {
			yield.Now()
		}
	}
}

// reassign ends a helper's turn at j, and returns its next job or nil.
func (s *Scheduler) reassign(j *Job, more bool) *Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy.Add(-1)
	if j.running--; more {
		s.want(j, j.wanted+1)
	} else {
		s.want(j, 0)
	}
	j.done.Done()
	return s.assign()
}

// ForEach calls f for the tasks 0 to n-1, on the caller's goroutine and on helpers, and waits for all calls. worker is less than
// Width and than n, and no two calls with the same worker overlap. After an error or the end of ctx, no further task begins. It
// returns the first error.
func (q Query) ForEach(ctx context.Context, n int, f func(worker, task int) error) error {
	l := loop{ctx: ctx, tasks: n, f: f}
	j := q.NewJob(func() bool {
		if q.Helped != nil {
			defer func(begin time.Time) { q.Helped.Add(int64(q.Scheduler.now().Sub(begin))) }(q.Scheduler.now())
		}
		return l.step()
	})
	j.Offer(max(n-1, 0))
	for l.step() {
		q.BetweenSteps(ctx)
	}
	j.Close()
	return l.err
}

// BetweenSteps is called by the owner of a job. At times, it lets goroutines run that wait for the network.
func (q Query) BetweenSteps(ctx context.Context) {
	s := q.Scheduler
	if s == nil || s.busy.Load() < s.cores-1 { // an idle processor polls the network
		overload.Yield(ctx)
		return
	}
	if now, last := s.now().UnixNano(), s.yielded.Load(); now-last >= int64(yieldInterval) && s.yielded.CompareAndSwap(last, now) {
		yield.Now()
	}
}

// loop is the state of a ForEach.
type loop struct {
	ctx   context.Context
	tasks int
	f     func(worker, task int) error

	mu            sync.Mutex
	next, workers int
	idle          []int
	err           error
}

func (l *loop) step() bool {
	worker, task, ok := l.claim()
	if !ok {
		return false
	}
	err := Guarded(func() error { return l.f(worker, task) })
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.idle = append(l.idle, worker); l.err == nil {
		l.err = err
	}
	return true
}

func (l *loop) claim() (worker, task int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil && l.next < l.tasks {
		l.err = l.ctx.Err()
	}
	if l.err != nil || l.next == l.tasks {
		return 0, 0, false
	}
	if last := len(l.idle) - 1; last >= 0 {
		worker, l.idle = l.idle[last], l.idle[:last]
	} else {
		worker, l.workers = l.workers, l.workers+1
	}
	l.next++
	return worker, l.next - 1, true
}
