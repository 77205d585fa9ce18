package coprocessor

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/executor/priority"
)

// The shares of a CPU that background work gets while the store is busy. An idle store does not pace it.
const (
	shareFull    = 1
	shareScanned = 4  // a quarter, for work that speeds up scans
	shareSpare   = 25 // 4 %, for all other work
)

// buildPacer implements columnar.Pacer. A build computes in a slot like a request, and pauses to keep to its share.
type buildPacer struct {
	r       *replicas
	request *kvrpcpb.Context // of the request that waits for the build; nil in the background
	share   int              // the build gets 1/share of a CPU while the store is busy
	slot    *slot
	since   time.Time // start of the work that the next pause is for; zero without a slot
}

const (
	// pauseAfter is the least work between two pauses, and pausedWorkMax the most that counts: more was a wait for the disk.
	pauseAfter    = 2 * time.Millisecond
	pausedWorkMax = 20 * time.Millisecond
)

// Yield implements columnar.Pacer.
func (p *buildPacer) Yield(ctx context.Context) error {
	e := p.r.e
	if p.slot == nil {
		p.slot = &slot{s: e.slots, pacer: e.slots.priorities.Pacer(priorityOf(p.request), e.opts.Now()), background: p.request == nil}
	}
	if now := e.opts.Now(); p.since.IsZero() || p.share <= shareFull || !p.r.isBusy() {
		p.since = now
	} else if worked := now.Sub(p.since); worked >= pauseAfter {
		p.slot.give()
		if err := e.opts.Sleep(ctx, min(worked, pausedWorkMax)*time.Duration(p.share-1)); err != nil {
			return err
		}
		p.since = e.opts.Now()
	}
	if err := p.slot.take(ctx); err != nil {
		return err
	}
	if err := p.slot.yield(ctx); err != nil {
		return err
	}
	return ctx.Err()
}

// Spare implements columnar.Pacer.
func (p *buildPacer) Spare() (release func()) {
	if p.slot == nil || p.share > shareFull && p.r.isBusy() {
		return nil
	}
	if t := p.slot.spare(); t != nil {
		return t.give
	}
	return nil
}

// release returns the slot until the next Yield.
func (p *buildPacer) release() {
	p.slot.give()
	p.since = time.Time{}
}

// changesRecent is how long after a change of a delta a store counts as busy. Followers receive no requests.
const changesRecent = 3 * applyInterval

// isBusy reports whether the store is serving requests or applying writes.
func (r *replicas) isBusy() bool {
	now := r.e.opts.Now()
	return r.e.Running() > 0 || r.e.slots.priorities.Outranked(priority.Low, now) ||
		now.UnixNano()-r.lastChange.Load() < int64(changesRecent)
}
