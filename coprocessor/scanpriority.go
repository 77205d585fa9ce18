package coprocessor

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// ScanPriority lets large scans go before the work that a large write leaves behind: its secondary commits, flushes and
// compactions. That work occupies every CPU for seconds, and scans do not depend on it. It is safe for concurrent use.
type ScanPriority struct {
	now   func() time.Time
	sleep func(ctx context.Context, d time.Duration) error

	scans    atomic.Int64              // in progress
	lastScan atomic.Pointer[time.Time] // when one ended; a Time, so that a step of the wall clock has no effect
	commits  *semaphore.Weighted       // bounds the commits that are already under way when a scan arrives

	commitPauses, enginePauses ratelimit.Bucket // in seconds
}

const (
	// scanGap is the pause that may separate the scans of one query, or of consecutive queries.
	scanGap = 10 * time.Millisecond
	// pollInterval is how often waiting work checks for scans.
	pollInterval = 2 * time.Millisecond
	// commitQueueMax is how long a batch of commits waits for a slot before it goes without one.
	commitQueueMax = 3 * time.Second
)

// pauseLimit limits the pauses of all commits, and those of all flushes and compactions, so that a steady stream of scans cannot
// starve them.
var pauseLimit = ratelimit.Limit{Rate: 0.1, Burst: 2}

// NewScanPriority returns a ScanPriority for a store with the given number of CPUs.
func NewScanPriority(cpus int, now func() time.Time, sleep func(ctx context.Context, d time.Duration) error) *ScanPriority {
	return &ScanPriority{now: now, sleep: sleep, commits: semaphore.NewWeighted(int64(max(cpus/2, 1)))}
}

func (p *ScanPriority) beginScan() { p.scans.Add(1) }

func (p *ScanPriority) endScan() {
	now := p.now()
	p.lastScan.Store(&now)
	p.scans.Add(-1)
}

// scannedWithin reports whether a scan is in progress or has ended less than d ago.
func (p *ScanPriority) scannedWithin(d time.Duration) bool {
	if p.scans.Load() > 0 {
		return true
	}
	last := p.lastScan.Load()
	return last != nil && p.now().Sub(*last) < d
}

// AdmitCommit implements txn.ManagerOptions.Defer.
func (p *ScanPriority) AdmitCommit(ctx context.Context) (done func(), err error) {
	if !p.scannedWithin(replicas.ScannedFor) {
		return func() {}, nil
	}
	queued, cancel := context.WithTimeout(ctx, commitQueueMax)
	defer cancel()
	if p.commits.Acquire(queued, 1) != nil { // the slots may be held by a region that has no quorum
		return func() {}, ctx.Err()
	}
	if err := p.pause(ctx, &p.commitPauses); err != nil {
		p.commits.Release(1)
		return nil, err
	}
	return func() { p.commits.Release(1) }, nil
}

// PauseEngine implements engine.Options.Pace.
func (p *ScanPriority) PauseEngine() {
	_ = p.pause(context.Background(), &p.enginePauses) // only a cancelled context is an error
}

// pause waits while scans are running and the budget lasts.
func (p *ScanPriority) pause(ctx context.Context, budget *ratelimit.Bucket) error {
	for p.scannedWithin(scanGap) && budget.Consume(p.now(), pauseLimit, 0) == 0 {
		begin := p.now()
		if err := p.sleep(ctx, pollInterval); err != nil {
			return err
		}
		end := p.now()
		budget.Consume(end, pauseLimit, end.Sub(begin).Seconds())
	}
	return nil
}

// AfterLargeWrite implements txn.ManagerOptions.AfterLargeWrite. On a store that serves scans, the writer helps to apply its
// changes to the deltas before it is acknowledged, so that the next scan does not find a backlog.
func (e *Endpoint) AfterLargeWrite() {
	if e.replicas != nil && e.opts.Scans.scannedWithin(replicas.ScannedFor) {
		e.replicas.ApplyChanges()
	}
}
