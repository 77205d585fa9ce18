package coprocessor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/columnar/replicas"
)

// sleepClock advances only when it sleeps.
type sleepClock struct {
	now        time.Time
	afterSleep func()
}

func (c *sleepClock) sleep(ctx context.Context, d time.Duration) error {
	if c.now = c.now.Add(d); c.afterSleep != nil {
		c.afterSleep()
	}
	return ctx.Err()
}

// slept returns how long f sleeps.
func (c *sleepClock) slept(f func()) time.Duration {
	begin := c.now
	f()
	return c.now.Sub(begin)
}

// longestPause is in seconds. It exceeds the burst because the budget refills during the pause.
var longestPause = pauseLimit.Burst / (1 - pauseLimit.Rate)

func newTestPriority(cpus int) (*ScanPriority, *sleepClock) {
	c := &sleepClock{now: time.Unix(0, 0)}
	return NewScanPriority(cpus, func() time.Time { return c.now }, c.sleep), c
}

func TestCommitsWaitForScans(t *testing.T) {
	p, c := newTestPriority(2)
	commit := func() {
		done, err := p.AdmitCommit(t.Context())
		require.NoError(t, err)
		done()
	}
	require.Zero(t, c.slept(commit))
	p.beginScan()
	p.beginScan()
	p.endScan()
	require.InDelta(t, longestPause, c.slept(commit).Seconds(), 2*pollInterval.Seconds(), "one scan is still in progress")
	require.Zero(t, c.slept(commit), "all commits share one budget")
	c.now = c.now.Add(time.Hour)
	c.afterSleep = func() { p.endScan(); c.afterSleep = nil }
	require.Equal(t, pollInterval+scanGap, c.slept(commit))
	require.Zero(t, c.slept(commit))
}

// Concurrent commits are limited to half of the CPUs, but only on a store that serves scans.
func TestConcurrentCommitsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c := newTestPriority(4)
		admitted := make(chan func(), 3)
		admitThree := func() int {
			for range 3 {
				go func() {
					if done, err := p.AdmitCommit(t.Context()); err == nil {
						admitted <- done
					}
				}()
			}
			synctest.Wait()
			return len(admitted)
		}
		finishAll := func() {
			for range 3 {
				(<-admitted)()
			}
		}
		require.Equal(t, 3, admitThree())
		finishAll()
		p.beginScan()
		p.endScan()
		c.now = c.now.Add(scanGap)
		require.Equal(t, 2, admitThree())
		finishAll()
		c.now = c.now.Add(replicas.ScannedFor)
		require.Equal(t, 3, admitThree())
	})
}

func TestCanceledCommitReleasesItsSlot(t *testing.T) {
	p, c := newTestPriority(1)
	p.beginScan()
	ctx, cancel := context.WithCancel(t.Context())
	c.afterSleep = cancel
	_, err := p.AdmitCommit(ctx)
	require.ErrorIs(t, err, context.Canceled)
	require.True(t, p.commits.TryAcquire(1))
	_, err = p.AdmitCommit(ctx)
	require.ErrorIs(t, err, context.Canceled, "while it waits for a slot")
}

func TestEnginePausesWithinBudget(t *testing.T) {
	p, c := newTestPriority(2)
	require.Zero(t, c.slept(p.PauseEngine))
	p.beginScan()
	c.afterSleep = func() { p.endScan(); c.afterSleep = nil }
	require.Equal(t, pollInterval+scanGap, c.slept(p.PauseEngine))

	p.beginScan()
	for range 2 {
		c.now = c.now.Add(time.Hour)
		require.InDelta(t, longestPause, c.slept(p.PauseEngine).Seconds(), 2*pollInterval.Seconds())
		require.Zero(t, c.slept(p.PauseEngine))
	}
	var paused time.Duration
	total := c.slept(func() {
		for range 10_000 {
			c.now = c.now.Add(time.Millisecond)
			paused += c.slept(p.PauseEngine)
		}
	})
	require.InDelta(t, pauseLimit.Rate, paused.Seconds()/total.Seconds(), 0.001, "share of pauses under an endless scan")
}
