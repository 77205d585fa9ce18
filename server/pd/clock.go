package pd

import "time"

// Clock is the time as a placement driver reads it.
type Clock struct {
	// Now is the wall clock, which may be set to any time.
	Now func() time.Time
	// Elapsed is the monotonic clock: the time since some fixed moment.
	Elapsed func() time.Duration
}

// ClockOf returns the Clock of a function whose results have a monotonic reading, as those of time.Now do.
func ClockOf(now func() time.Time) Clock {
	start := now()
	return Clock{Now: now, Elapsed: func() time.Duration { return now().Sub(start) }}
}

// slewDivisor sets how much slower a slewedClock runs while it is ahead: by 2 %. A faster slew would end the lead sooner, but
// stretch the TTLs of locks beyond the time for which readers wait.
const slewDivisor = 50

// slewedClock is the time of timestamps. It equals the wall clock, except that it never goes back or stops: while it is ahead, it
// runs a little slower than the monotonic clock, until the wall clock has caught up. It follows a step forward at once, because
// that cannot be told from the correction of a clock that was late. Not safe for concurrent use.
type slewedClock struct {
	source Clock
	// The clock showed at when the monotonic clock showed since. at has no monotonic reading.
	at    time.Time
	since time.Duration
}

func newSlewedClock(source Clock) slewedClock {
	return slewedClock{source: source, at: source.Now().Round(0), since: source.Elapsed()}
}

// read returns the time, and how far that is ahead of the wall clock.
func (c *slewedClock) read() (now time.Time, lead time.Duration) {
	wall := c.source.Now().Round(0) // first, so that a pause between the two readings cannot put the clock ahead for long
	elapsed := c.source.Elapsed()
	passed := elapsed - c.since
	if now = c.at.Add(passed - passed/slewDivisor); now.After(wall) {
		return now, now.Sub(wall)
	}
	c.at, c.since = wall, elapsed
	return wall, 0
}

// advanceTo sets the clock forward to t, unless it is past it.
func (c *slewedClock) advanceTo(t time.Time) {
	if now, _ := c.read(); t.After(now) {
		c.at, c.since = t, c.source.Elapsed()
	}
}
