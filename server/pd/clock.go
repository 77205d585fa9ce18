package pd

import (
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/clusterclock"
)

// Clock is the time as a placement driver reads it.
type Clock struct {
	// Now is the wall clock, which may be set to any time.
	Now func() time.Time
	// Elapsed is the monotonic clock: the time since some fixed moment.
	Elapsed func() time.Duration
	// Cluster, if not nil, replaces Now wherever a wrong time could outlast this leader or release data.
	Cluster *clusterclock.Clock

	// These are required with Cluster; see wrongclock.go. NewCore sets held.
	isLocal func(storeAddr string) bool
	held    *atomic.Bool // set while this machine's clock alone does not count
}

// agreed is clusterclock.Clock.Now.
func (c Clock) agreed() time.Time {
	if c.Cluster == nil {
		return c.Now()
	}
	return c.Cluster.Now()
}

// reached is clusterclock.Clock.Reached.
func (c Clock) reached() time.Time {
	if c.Cluster == nil {
		return c.Now()
	}
	if c.held.Load() && c.Cluster.State() == clusterclock.Alone {
		return time.Time{}
	}
	return c.Cluster.Reached()
}

// ClockOf returns the Clock of a function whose results have a monotonic reading, as those of time.Now do.
func ClockOf(now func() time.Time) Clock {
	start := now()
	return Clock{Now: now, Elapsed: func() time.Duration { return now().Sub(start) }}
}

// slewDivisor sets how much slower a slewedClock runs while it is ahead: by 2 %. A faster slew would end the lead sooner, but
// stretch the TTLs of locks beyond the time for which readers wait.
const slewDivisor = 50

// slewedClock is the time of timestamps. It equals the time that a majority of the clocks have reached, except that it never goes
// back or stops: while it is ahead, it runs a little slower than the monotonic clock, until that time has caught up. It follows a
// step forward at once. Not safe for concurrent use.
type slewedClock struct {
	source Clock
	// The clock showed at when the monotonic clock showed since. at has no monotonic reading.
	at    time.Time
	since time.Duration
}

// peek is read without its effect, so a wrong time that no timestamp has used is forgotten.
func (c *slewedClock) peek() (now time.Time, lead time.Duration) {
	unchanged := *c
	return unchanged.read()
}

// read returns the time, and how far that is ahead of the source. The clock never returns an earlier time afterwards.
func (c *slewedClock) read() (now time.Time, lead time.Duration) {
	wall := c.source.reached().Round(0) // first, so that a pause between the two readings cannot put the clock ahead for long
	elapsed := c.source.Elapsed()
	passed := elapsed - c.since
	switch now = c.at.Add(passed - passed/slewDivisor); {
	case wall.IsZero(): // the time is unknown
		return now, 0
	case now.After(wall):
		return now, now.Sub(wall)
	}
	c.at, c.since = wall, elapsed
	return wall, 0
}

// advanceTo sets the clock forward to t, unless it is past it.
func (c *slewedClock) advanceTo(t time.Time) {
	if now, _ := c.peek(); t.After(now) {
		c.at, c.since = t, c.source.Elapsed()
	}
}
