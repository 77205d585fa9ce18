package txn

import (
	"context"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
)

// Range locks do not survive a change of leader or a merge, so one that can wait is made when the region has none:
//
//	wait for the present holders, and admit others -> close the region to new holders -> wait for the rest
//
// The first step delays no request, and finds out whether a long transaction is in the way. The second is about as long. A
// request that meets a closed region fails as stale, and its client sends it again. Nothing here is needed for safety.

const (
	// drainWaitMax bounds the first step. The second lasts twice as long as the first did, within drainStallMin and drainStallMax.
	drainWaitMax                 = 2 * time.Second
	drainStallMin, drainStallMax = 20 * time.Millisecond, time.Second
	drainPoll                    = 2 * time.Millisecond
	// closedMax is how long a region stays closed if neither Resume nor a new leadership opens it.
	closedMax = 3 * time.Second
)

// closure keeps transactions that have no range lock in a leadership from getting one.
type closure struct {
	at    leadership
	until time.Time
}

// DrainRanges waits until a region that is led here in term has no range locks, and reports whether that has happened. If so, it
// grants none for a moment, in which the caller ends the leadership or merges the region.
func (m *Manager) DrainRanges(ctx context.Context, region *metapb.Region, term uint64) bool {
	t, begin := m.rangeLocks, m.opts.Now()
	at := leadership{region: region.GetId(), term: term, version: region.GetRegionEpoch().GetVersion()}
	if !m.awaitRelease(ctx, at, drainWaitMax) {
		return false
	}
	t.close(at)
	if !m.awaitRelease(ctx, at, min(max(2*m.opts.Now().Sub(begin), drainStallMin), drainStallMax)) {
		t.reopen(at.region, term)
		return false
	}
	return true
}

// awaitRelease reports whether the transactions that have range locks in a leadership now release them within limit.
func (m *Manager) awaitRelease(ctx context.Context, at leadership, limit time.Duration) bool {
	until, awaited := m.opts.Now().Add(limit), m.rangeLocks.holdersOf(at)
	for poll := drainPoll; len(awaited) > 0; poll += poll / 4 {
		if !m.opts.Now().Before(until) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-m.opts.After(poll):
		}
		holders := m.rangeLocks.holdersOf(at)
		awaited = slices.DeleteFunc(awaited, func(txn uint64) bool { return !slices.Contains(holders, txn) })
	}
	return true
}

func (t *rangeTable) holdersOf(at leadership) (list []uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, _ := t.of(at)
	for _, h := range region.all() {
		list = append(list, h.txn)
	}
	return list
}

func (t *rangeTable) close(at leadership) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	t.closed = slices.DeleteFunc(t.closed, func(c closure) bool { return now.After(c.until) })
	t.closed = append(t.closed, closure{at, now.Add(closedMax)})
}

func (t *rangeTable) reopen(region, term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = slices.DeleteFunc(t.closed, func(c closure) bool { return c.at.region == region && c.at.term <= term })
}

// isClosed reports whether a leadership takes no new holders. The caller holds t.mu.
func (t *rangeTable) isClosed(at leadership) bool {
	return slices.ContainsFunc(t.closed, func(c closure) bool {
		return c.at.region == at.region && c.at.term == at.term && c.at.version == at.version && !t.now().After(c.until)
	})
}
