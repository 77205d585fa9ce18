package replicas

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// The shares of a CPU that background work gets while the store is busy. An idle store does not pace it.
const (
	shareFull    = 1
	shareScanned = 4  // a quarter, for work that speeds up scans
	shareSpare   = 25 // 4 %, for all other work
)

// buildPacer implements columnar.Pacer. A build computes in a slot like a request, and pauses to keep to its share.
type buildPacer struct {
	m       *Manager
	request *kvrpcpb.Context // of the request that waits for the build; nil in the background
	share   int              // the build gets 1/share of a CPU while the store is busy
	slot    Slot
	since   time.Time // start of the work that the next pause is for; zero without a slot
}

const (
	// pauseAfter is the least work between two pauses, and pausedWorkMax the most that counts: more was a wait for the disk.
	pauseAfter    = 2 * time.Millisecond
	pausedWorkMax = 20 * time.Millisecond
)

// Yield implements columnar.Pacer.
func (p *buildPacer) Yield(ctx context.Context) error {
	host := &p.m.host
	if p.slot == nil {
		p.slot = host.NewSlot(p.request)
	}
	if now := host.Now(); p.since.IsZero() || p.share <= shareFull || !p.m.isBusy() {
		p.since = now
	} else if worked := now.Sub(p.since); worked >= pauseAfter {
		p.slot.Release()
		if err := host.Sleep(ctx, min(worked, pausedWorkMax)*time.Duration(p.share-1)); err != nil {
			return err
		}
		p.since = host.Now()
	}
	return p.slot.Yield(ctx)
}

// Spare implements columnar.Pacer.
func (p *buildPacer) Spare() (release func()) {
	if p.slot == nil || p.share > shareFull && p.m.isBusy() {
		return nil
	}
	return p.slot.Spare()
}

// release returns the slot until the next Yield.
func (p *buildPacer) release() {
	if p.slot != nil {
		p.slot.Release()
	}
	p.since = time.Time{}
}

// changesRecent is how long after a change of a delta a store counts as busy. Followers receive no requests.
const changesRecent = 3 * applyInterval

// isBusy reports whether the store is serving requests or applying writes.
func (m *Manager) isBusy() bool {
	now := m.host.Now()
	return m.host.Busy(now) || m.changedWithin(now, changesRecent)
}

// changedWithin reports whether a range with segments was written in the last d.
func (m *Manager) changedWithin(now time.Time, d time.Duration) bool {
	return now.UnixNano()-m.lastChange.Load() < int64(d)
}
