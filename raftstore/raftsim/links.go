package raftsim

import "time"

// cutPair cuts the link between two machines in both directions. Both still reach all others, so they can disagree about who is up.
func (c *Cluster) cutPair(Mischief) {
	a, b := c.any(), c.any()
	c.w.Note("cut %d<>%d", a.ID, b.ID)
	c.cut(link{a.ID, b.ID}, link{b.ID, a.ID})
}

// jumpClock sets a machine's clock ahead without any ticks in between. Stores read only the monotonic clock, which never goes back.
func (c *Cluster) jumpClock(Mischief) {
	limit := []time.Duration{time.Second, time.Minute, time.Hour}[c.w.rng.IntN(3)]
	m, d := c.any(), time.Duration(c.w.rng.Int64N(int64(limit)))
	c.w.Note("store %d: the clock jumps by %v", m.ID, d)
	m.clock.jumped.Add(int64(d))
}
