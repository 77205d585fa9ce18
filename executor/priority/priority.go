// Package priority shares the processors between requests of different priority: those that compute for long pause while more urgent ones are
// active.
package priority

import (
	"context"
	"sync/atomic"
	"time"
)

// Priority is how urgent a request is, in the numbers of TiKV's ResourceControlContext.override_priority. 0 means Medium.
type Priority uint64

// The priorities of resource groups. Others are treated as the next lower one.
const (
	Low    Priority = 1
	Medium Priority = 8
	High   Priority = 16
)

// level numbers the priorities from 0.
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

const (
	// activeFor is how long a priority counts as active after a request: the next one of a busy client comes sooner.
	activeFor = 10 * time.Millisecond
	// outrankedShare is which part of the time a request computes while others outrank it: one in outrankedShare.
	outrankedShare = 10
	// computeMin is how long a request computes at least before it pauses.
	computeMin = 500 * time.Microsecond
	// computeMax bounds what a request pays for: between two pauses it computes for less, and waits for a processor in the rest of the time.
	computeMax = 5 * time.Millisecond
	// pauseStep is how often a pause checks whether it is still needed.
	pauseStep = time.Millisecond
)

// Scheduler knows which priorities are active in a process. Safe for concurrent use.
type Scheduler struct {
	now   func() time.Time
	sleep func(ctx context.Context, d time.Duration) error
	seen  [3]atomic.Int64 // by level: when the last request was active, in Unix nanoseconds
}

// NewScheduler makes a Scheduler with a clock.
func NewScheduler(now func() time.Time, sleep func(ctx context.Context, d time.Duration) error) *Scheduler {
	return &Scheduler{now: now, sleep: sleep}
}

// Note records that a request of priority p is active.
func (s *Scheduler) Note(p Priority, now time.Time) {
	seen, ns := &s.seen[p.level()], now.UnixNano()
	if ns-seen.Load() > int64(pauseStep) { // seldom: all processors read it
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

// Pacer tells one goroutine when to pause.
type Pacer struct {
	s     *Scheduler
	p     Priority
	since time.Time // it has computed since, but for pauses
}

// Pacer makes a Pacer for a request of priority p that begins to compute now.
func (s *Scheduler) Pacer(p Priority, now time.Time) Pacer { return Pacer{s: s, p: p, since: now} }

// Another makes a Pacer for another goroutine of the same request.
func (p *Pacer) Another(now time.Time) Pacer { return p.s.Pacer(p.p, now) }

// Outranked reports whether more urgent requests are active.
func (p *Pacer) Outranked(now time.Time) bool { return p.s.Outranked(p.p, now) }

// Resume says that the request goes on after it has waited for something else.
func (p *Pacer) Resume(now time.Time) { p.since = now }

// Due returns for how long the request has to pause by now; 0: not at all.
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
