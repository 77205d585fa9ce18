package clusterclock

import (
	"context"
	"slices"
	"time"
)

// TieMax is how far the clocks of a tie may differ. The earlier one is then near enough to the right time.
const TieMax = time.Minute

// isTie reports whether no majority has ever agreed, and no second clock is within TieMax of the median.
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

// Undecidable reports whether the clocks are in a tie that last, the cluster's last known time, does not break. It breaks the
// tie if one of the clocks continues from it.
func (c *Clock) Undecidable(last time.Time) bool {
	if c == nil {
		return false
	}
	v := c.verdict.Load()
	_, elapsed := c.source()
	continues := func(s span) bool { return s.within(exactly(originOf(last, elapsed)), TieMax) }
	return v.isTie() && !slices.ContainsFunc(v.clocks, continues)
}

// AwaitDecision returns when a majority has agreed or the clocks have come within TieMax of each other, or ctx is done.
func (c *Clock) AwaitDecision(ctx context.Context) {
	c.await(ctx, func() bool {
		v := c.verdict.Load()
		return v.state != Unknown && !v.isTie()
	})
}
