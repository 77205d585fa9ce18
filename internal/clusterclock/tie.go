package clusterclock

import (
	"context"
	"errors"
	"time"
)

// TieMax is how far the clocks of a tie may differ. The earlier one is then near enough to the right time.
const TieMax = time.Minute

// ErrTie describes the state that Undecidable reports.
var ErrTie = errors.New("the machines' clocks differ by more than a minute, and no majority decides; " +
	"correct the wrong clock, or start another machine")

// isTie reports whether no agreed time is known, and no second clock is within TieMax of the median.
func (v *verdict) isTie() bool {
	if v.clocks == nil {
		return false
	}
	near := 0
	for _, s := range v.clocks {
		if s.within(v.clocks[(len(v.clocks)-1)/2], TieMax) {
			near++
		}
	}
	return near < 2
}

// Undecidable reports whether the clocks are in a tie. The cluster's last known time cannot break it: a clock that has stood still
// during a downtime continues from that time, and is the wrong one.
func (c *Clock) Undecidable() bool { return c != nil && c.verdict.Load().isTie() }

// AwaitDecision returns when a majority has agreed or the clocks have come within TieMax of each other, or ctx is done.
func (c *Clock) AwaitDecision(ctx context.Context) {
	c.await(ctx, func() bool {
		v := c.verdict.Load()
		return v.state != Unknown && !v.isTie()
	})
}
