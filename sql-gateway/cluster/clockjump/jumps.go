package clockjump

import (
	"slices"
	"time"
)

const (
	// jumpMin is the gap between two readings of a clock from which it counts as a jump.
	jumpMin = time.Hour
	// noteEvery is how often a reading is stored. A jump therefore seems longer by at most that time.
	noteEvery = time.Minute
	// jumpsMax bounds the jumps of a clock. Beyond it, the oldest two become one.
	jumpsMax = 64
)

// Jump is an interval that a clock has passed without the cluster seeing it.
type Jump struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Jumps are disjoint, and in ascending order.
type Jumps []Jump

// Discount takes the time before which things have expired, and moves it back so that the jumps do not count as age.
func (js Jumps) Discount(cutoff time.Time) time.Time {
	for _, j := range slices.Backward(js) {
		if cutoff.Before(j.To) {
			cutoff = cutoff.Add(-j.To.Sub(j.From))
		}
	}
	return cutoff
}

// track is the history of one clock. No jump ends after Seen.
type track struct {
	Seen  time.Time `json:"seen"`
	Jumps Jumps     `json:"jumps,omitempty"`
}

// observe notes a reading of the clock, and forgets the jumps that have ended by the time confirmed. A gap is a jump only if the
// machine is alone. It reports whether the track has changed, and whether it has a new jump.
func (t *track) observe(now, confirmed time.Time, alone bool) (changed, jumped bool) {
	known, gap := len(t.Jumps), now.Sub(t.Seen)
	// A clock that is back before a jump has been corrected. Its times until then are still to come.
	t.Jumps = slices.DeleteFunc(t.Jumps, func(j Jump) bool { return !j.To.After(confirmed) || !j.From.Before(now) })
	if changed = len(t.Jumps) < known || gap.Abs() >= noteEvery; !changed {
		return false, false
	}
	if last := len(t.Jumps) - 1; last >= 0 && t.Jumps[last].To.After(now) {
		t.Jumps[last].To = now
	}
	if jumped = alone && gap >= jumpMin && !t.Seen.IsZero() && now.After(confirmed); jumped {
		t.Jumps = append(t.Jumps, Jump{t.Seen, now})
	}
	if len(t.Jumps) > jumpsMax {
		t.Jumps[1].From = t.Jumps[0].From
		t.Jumps = t.Jumps[1:]
	}
	t.Seen = now
	return true, jumped
}
