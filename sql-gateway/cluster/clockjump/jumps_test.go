package clockjump

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const day = 24 * time.Hour

var start = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// run has a sole machine read its clock without gaps between two times after start.
func (t *track) run(from, to time.Duration) {
	for at := from; at <= to; at += jumpMin / 2 {
		t.observe(start.Add(at), time.Time{}, true)
	}
}

// expired returns the time after start before which things of the given age have expired.
func (t *track) expired(age time.Duration) time.Duration {
	return t.Jumps.Discount(t.Seen.Add(-age)).Sub(start)
}

// Only the time for which the cluster has run counts as age, until the jumps are confirmed.
func TestJumpsDoNotCountAsAge(t *testing.T) {
	var c track
	c.run(0, 2*day)
	c.run(32*day, 33*day)
	c.run(40*day, 41*day)
	require.Equal(t, 41*day-time.Hour, c.expired(time.Hour))
	require.Equal(t, 33*day-time.Hour, c.expired(day+time.Hour))
	require.Equal(t, day, c.expired(3*day))
	c.observe(c.Seen, start.Add(35*day), true)
	require.Equal(t, 31*day, c.expired(3*day))
	c.observe(c.Seen, c.Seen, true)
	require.Equal(t, 38*day, c.expired(3*day))
}

// A correction takes back the wrong part of a jump, and a repeated jump is found again.
func TestCorrectedClock(t *testing.T) {
	var c track
	c.run(0, 2*day)
	for range 2 {
		c.run(32*day, 32*day)
		require.Equal(t, day, c.expired(day))
		c.run(2*day, 2*day)
		require.Empty(t, c.Jumps)
	}
	c.run(32*day, 32*day)
	c.run(3*day, 3*day)
	require.Equal(t, Jumps{{start.Add(2 * day), start.Add(3 * day)}}, c.Jumps)
}

// Several machines vouch for each other, and the record of a sole one stays small without letting anything expire earlier.
func TestWhichGapsAreKept(t *testing.T) {
	var c track
	c.run(0, 0)
	c.observe(start.Add(day), time.Time{}, false)
	require.Empty(t, c.Jumps)
	for i := range time.Duration(2 * jumpsMax) {
		c.run((i+2)*day, (i+2)*day)
	}
	require.Len(t, c.Jumps, jumpsMax)
	require.Equal(t, day-time.Hour, c.expired(time.Hour))
}
