package clusterclock

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

const (
	// readingLife is how long a machine counts after its last reading.
	readingLife = 10 * time.Second
	// aloneAfter is how long the agreed time is kept after the last other machine has left the cluster.
	aloneAfter = 10 * time.Minute
	// stepMin is the change of the wall clock, relative to the monotonic clock, from which it counts as a step.
	stepMin = time.Second
	// votersMax bounds the number of readings that are kept.
	votersMax = 4096
)

// span is an interval that contains the origin of a clock.
type span struct{ lo, hi origin }

func exactly(o origin) span { return span{o, o} }

// agrees reports whether the two clocks can be within MaxOffset of each other.
func (s span) agrees(other span) bool { return s.within(other, MaxOffset) }

func (s span) within(other span, d time.Duration) bool {
	return s.lo <= other.hi+d && other.lo <= s.hi+d
}

func (s span) nearest(o origin) origin { return min(max(o, s.lo), s.hi) }

func (s span) plus(d time.Duration) span { return span{s.lo + d, s.hi + d} }

// reading is the last observation of another machine's clock.
type reading struct {
	clock span
	opinion
	at time.Duration // on the monotonic clock
	// void is set after a step of this machine's clock, or if another one is suddenly far ahead. If the machine was suspended, the
	// monotonic clock has stood still, and all earlier readings are off. The other machine then abstains until its next reading.
	void bool
}

// opinion is a process's knowledge of the agreed time.
type opinion struct {
	State State `json:"state"`
	// The process's Now is Correction ahead of its wall clock, and Lag ahead of its Reached.
	Correction time.Duration `json:"correction,omitempty"`
	Lag        time.Duration `json:"lag,omitempty"`
	// Agreed is set if a majority has confirmed that time.
	Agreed bool `json:"agreed,omitempty"`
	// Votes is the size of the majority if it exists at present, and the process has read these clocks itself.
	Votes int `json:"votes,omitempty"`
}

func (r reading) agreedTime() span { return r.clock.plus(r.Correction) }

// verdict is the result of a decision. It is immutable.
type verdict struct {
	state        State
	now, reached origin
	offset       time.Duration // by which the wall clock is ahead of now
	// agreed is set if a majority has confirmed now, at present or earlier. now then equals reached.
	agreed bool
	votes  int // see opinion
	// clocks are those that take part, in ascending order, if there are several and no majority has ever agreed.
	clocks []span
}

// record stores the reading of a voter. The caller holds mu, and calls decide.
func (c *Clock) record(voter string, r reading) {
	c.noticeStep()
	_, known := c.readings[voter]
	if voter == c.voter || r.clock.lo > r.clock.hi || r.clock.hi-r.clock.lo > MaxOffset || !known && len(c.readings) >= votersMax {
		return
	}
	c.noticeLead(voter, r)
	c.readings[voter], c.heard = r, r.at
}

// noticeLead voids the readings if a clock is suddenly far ahead: this machine may have been suspended. The caller holds mu.
func (c *Clock) noticeLead(voter string, r reading) {
	last, known := c.readings[voter]
	if v := c.verdict.Load(); v.agreed && r.clock.lo > v.now+TieMax && !(known && last.clock.agrees(r.clock)) {
		c.voidReadings()
	}
}

// voidReadings has the other machines abstain until they are read again. The caller holds mu.
func (c *Clock) voidReadings() {
	for voter, r := range c.readings {
		r.void = true
		c.readings[voter] = r
	}
	if c.local != nil {
		c.local.void = true
	}
	c.wakeUp()
}

// noticeStep updates own, and voids the readings if it has stepped. The caller holds mu.
func (c *Clock) noticeStep() (elapsed time.Duration) {
	own, elapsed := c.readOwn()
	if step := own - c.own; step.Abs() >= stepMin {
		c.log.Warn("this machine's clock has stepped", "by", step.Round(time.Millisecond))
		c.voidReadings()
	}
	c.own = own
	return elapsed
}

// decide publishes the verdict on the current readings. The caller holds mu.
func (c *Clock) decide() {
	elapsed, last := c.noticeStep(), c.verdict.Load()
	maps.DeleteFunc(c.readings, func(_ string, r reading) bool { return elapsed-r.at > readingLife })
	b := ballot{own: c.own, voters: c.countVoters(), last: *last, floor: math.MinInt64 / 2}
	if r := c.local; r != nil && !r.void && elapsed-r.at <= readingLife {
		b.local = r
	}
	for _, r := range c.readings {
		if !r.void {
			b.others = append(b.others, r)
		}
	}
	slices.SortFunc(b.others, func(x, y reading) int { return cmp.Compare(x.clock.lo, y.clock.lo) })
	if b.voters == 1 && elapsed-c.heard > aloneAfter {
		b.last.agreed = false
	}
	if c.timestamp != nil {
		if t := c.timestamp(); !t.IsZero() {
			b.floor = originOf(t, elapsed)
		}
	}
	v := b.decide()
	v.offset = c.own - v.now
	if invariants.Enabled && (v.reached > v.now || v.agreed && v.reached != v.now) {
		panic("the time that a majority has reached is inconsistent with the cluster's time")
	}
	c.verdict.Store(&v)
	c.report(last, &v)
	close(c.changed)
	c.changed = make(chan struct{})
}

// countVoters counts this machine, those of the placement drivers, and those with a reading. The caller holds mu.
func (c *Clock) countVoters() int {
	silent := map[string]bool{c.voter: true}
	for _, addr := range c.members {
		voter := c.voterAt(addr)
		if _, ok := c.readings[voter]; !ok {
			silent[voter] = true
		}
	}
	return len(silent) + len(c.readings)
}

// ballot is the input of a decision.
type ballot struct {
	own    origin
	others []reading // ascending
	voters int       // includes this machine, and those that abstain
	local  *reading  // see Clock.local; may be nil
	last   verdict
	floor  origin // that of timestamps; far in the past if there are none
}

func (b *ballot) decide() verdict {
	if r := b.local; r != nil && b.voters == 1 { // only the placement driver hears from other machines
		v := verdict{state: r.State, now: b.own + r.Correction, agreed: r.Agreed}
		if v.reached = v.now; !v.agreed {
			v.reached -= max(r.Lag, 0)
		}
		return v
	}
	if agreed, votes, ok := b.majority(); ok {
		v := verdict{state: Confirmed, now: b.adopt(agreed), agreed: true, votes: votes}
		if v.reached = v.now; v.now != b.own {
			v.state = Outlier
		}
		return v
	}
	if earlier, ok := b.earlierAgreement(); ok {
		v := verdict{state: Unconfirmed, now: earlier, reached: earlier, agreed: true}
		// A step alone does not make an outlier: all clocks may have stepped together.
		contradicts := func(r reading) bool { return !r.clock.agrees(exactly(b.own)) }
		if (b.own-earlier).Abs() > MaxOffset && slices.ContainsFunc(b.others, contradicts) {
			v.state = Outlier
		}
		return v
	}
	switch {
	case b.voters == 1:
		return verdict{state: Alone, now: b.own, reached: b.own}
	case len(b.others) == 0:
		return verdict{state: Unknown, now: b.own, reached: b.own}
	}
	clocks := b.clocks()
	v := verdict{state: Unconfirmed, now: b.own, reached: min(b.own, clocks[(len(clocks)-1)/2].hi), clocks: clocks}
	if late := b.floor - MaxOffset; b.own < late && clocks[len(clocks)-1].hi >= late {
		v.state, v.now = Outlier, b.floor
	}
	return v
}

// clocks returns all clocks that take part, in ascending order.
func (b *ballot) clocks() []span {
	all := make([]span, 0, len(b.others)+1)
	for _, r := range b.others {
		all = append(all, r.clock)
	}
	at, _ := slices.BinarySearchFunc(all, b.own, func(s span, own origin) int { return cmp.Compare(s.lo, own) })
	return slices.Insert(all, at, exactly(b.own))
}

// majority returns a clock with which more than half of the voters agree, and their number. Stores and gateways read only the
// clocks of placement drivers, so a larger majority that one of those has found prevails; votes is then 0.
func (b *ballot) majority() (agreed span, votes int, ok bool) {
	clocks := b.clocks()
	// If a majority agrees with this machine, it is no outlier. Otherwise the median is in the majority, if there is one.
	for _, candidate := range []span{exactly(b.own), clocks[(len(clocks)-1)/2]} {
		n := 0
		for _, s := range clocks {
			if s.agrees(candidate) {
				n++
			}
		}
		if n > max(b.voters/2, 1) {
			agreed, votes, ok = candidate, n, true
			break
		}
	}
	largest := votes
	for _, r := range b.others {
		if r.Agreed && r.Votes > largest {
			if largest = r.Votes; !ok || !agreed.agrees(r.agreedTime()) {
				agreed, votes, ok = r.agreedTime(), 0, true
			}
		}
	}
	return agreed, votes, ok
}

// earlierAgreement returns the time that a majority has confirmed before. That is only a lower bound, because the monotonic clock
// of a suspended machine stands still. One machine's word therefore never outweighs a clock that is far ahead of it.
func (b *ballot) earlierAgreement() (origin, bool) {
	known, ok := b.last.now, b.last.agreed
	for _, r := range b.others {
		t := r.agreedTime()
		switch {
		case !r.Agreed:
		case ok:
			if t.agrees(r.clock) && t.lo > known+TieMax { // this machine was suspended
				known = b.adopt(t)
			}
		case t.agrees(exactly(b.own)), t.agrees(r.clock) && (b.own <= t.hi+TieMax || b.othersAgreeing(t) > 1):
			known, ok = b.adopt(t), true
		}
	}
	overrules := func(r reading) bool { return r.clock.lo > known+TieMax && b.othersAgreeing(r.clock) > 1 }
	return known, ok && !slices.ContainsFunc(b.others, overrules)
}

// othersAgreeing counts the other machines whose clocks agree with s.
func (b *ballot) othersAgreeing(s span) (n int) {
	for _, r := range b.others {
		if r.clock.agrees(s) {
			n++
		}
	}
	return n
}

// adopt chooses the origin for an agreed time: this machine's if it agrees, and otherwise the one closest to the last.
func (b *ballot) adopt(agreed span) origin {
	if agreed.agrees(exactly(b.own)) {
		return b.own
	}
	return agreed.nearest(b.last.now)
}

// report logs when this machine becomes an outlier, and when that ends.
func (c *Clock) report(last, v *verdict) {
	switch {
	case v.state == Outlier && last.state != Outlier:
		c.log.Error("this machine's clock is wrong; using the cluster's time, and leaving timestamps and jobs to others",
			"ahead", v.offset.Round(time.Millisecond))
	case v.state != Outlier && last.state == Outlier:
		c.log.Info("this machine's clock is no longer an outlier")
	}
}
