// Package priority shares CPU time between requests of different priority. Long-running requests pause cooperatively while requests
// of a higher priority are active.
package priority

import (
	"context"
	"sync/atomic"
	"time"
)

// Priority is the priority of a request, with the values of TiKV's ResourceControlContext.override_priority. 0 means Medium.
type Priority uint64

// The priorities of resource groups. Any other nonzero value is rounded down to one of them.
const (
	Low    Priority = 1
	Medium Priority = 8
	High   Priority = 16
)

// level maps Low, Medium and High to 0, 1 and 2.
func (p Priority) level() int {
	switch {
	case p >= High:
		return 2
	case p >= Medium, p == 0:
		return 1
	default:
		return 0
	}
}

// Compare returns a positive number if p is more urgent than other, a negative one if it is less urgent, and otherwise 0.
func (p Priority) Compare(other Priority) int { return p.level() - other.level() }

const (
	// activeFor is how long a priority stays active after a request. A busy client sends its next request within that time.
	activeFor = 10 * time.Millisecond
	// An outranked request runs for 1/outrankedShare of the time.
	outrankedShare = 10
	// computeMin is the minimum run time between two pauses.
	computeMin = 500 * time.Microsecond
	// computeMax caps the run time that a pause is computed from. Requests check for a pause more often than that, so any excess
	// was spent waiting for a CPU.
	computeMax = 5 * time.Millisecond
	// pauseStep is the interval at which a pause checks whether it is still needed.
	pauseStep = time.Millisecond
)

// Scheduler tracks which priorities are active in a process. All requests share it. It is safe for concurrent use: its only mutable
// state is one atomic timestamp per level, which may lag by pauseStep.
type Scheduler struct {
	now   func() time.Time
	sleep func(ctx context.Context, d time.Duration) error
	seen  [3]atomic.Int64 // per level: when a request was last active, in Unix nanoseconds
}

// NewScheduler returns a Scheduler that uses the given clock.
func NewScheduler(now func() time.Time, sleep func(ctx context.Context, d time.Duration) error) *Scheduler {
	return &Scheduler{now: now, sleep: sleep}
}

// Note records that a request of priority p is active.
func (s *Scheduler) Note(p Priority, now time.Time) {
	seen, ns := &s.seen[p.level()], now.UnixNano()
	if ns-seen.Load() > int64(pauseStep) { // write rarely: all CPUs read this cache line
		seen.Store(ns)
	}
}

// Outranked reports whether requests of a higher priority than p are active.
func (s *Scheduler) Outranked(p Priority, now time.Time) bool {
	for i := p.level() + 1; i < len(s.seen); i++ {
		if now.UnixNano()-s.seen[i].Load() < int64(activeFor) {
			return true
		}
	}
	return false
}

// Pacer decides when one goroutine of a request must pause. It belongs to that goroutine and is not safe for concurrent use.
type Pacer struct {
	s     *Scheduler
	p     Priority
	since time.Time // start of the run time that the next pause is computed from
}

// Pacer returns a Pacer for a request of priority p that starts running at now.
func (s *Scheduler) Pacer(p Priority, now time.Time) Pacer { return Pacer{s: s, p: p, since: now} }

// Another returns a Pacer for another goroutine of the same request.
func (p *Pacer) Another(now time.Time) Pacer { return p.s.Pacer(p.p, now) }

// Outranked reports whether requests of a higher priority are active.
func (p *Pacer) Outranked(now time.Time) bool { return p.s.Outranked(p.p, now) }

// Resume records that the request runs again after waiting for something else. The wait does not count as run time.
func (p *Pacer) Resume(now time.Time) { p.since = now }

// Due marks the request as active and returns how long it must pause now, or 0.
func (p *Pacer) Due(now time.Time) time.Duration {
	p.s.Note(p.p, now)
	switch computed := now.Sub(p.since); {
	case !p.s.Outranked(p.p, now):
		p.since = now
		return 0
	case computed < computeMin:
		return 0
	default:
		return min(computed, computeMax) * (outrankedShare - 1)
	}
}

// Pause waits for d, or until the request is no longer outranked.
func (p *Pacer) Pause(ctx context.Context, d time.Duration) error {
	now := p.s.now()
	for end := now.Add(d); now.Before(end) && p.s.Outranked(p.p, now); now = p.s.now() {
		if err := p.s.sleep(ctx, min(pauseStep, end.Sub(now))); err != nil {
			return err
		}
	}
	p.since = now
	return nil
}
