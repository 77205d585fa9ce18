package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/scree-db/scree/internal/invariants"
)

// The chain of a location is its newest link and the predecessors of that. Readers and writers use nothing else of the log, and
// combine it only with the full backups that it confirms.

// followChain reduces c.log to the chain, and moves the other segments to c.stray.
func (c *Contents) followChain() {
	rest := c.log // newest first; an empty end marker precedes the segment that it continues
	slices.SortFunc(rest, func(a, b segment) int {
		return cmp.Or(cmp.Compare(b.To, a.To), cmp.Compare(b.From, a.From), cmp.Compare(b.Timeline, a.Timeline))
	})
	c.log, c.reached = nil, make(map[timeline]uint64)
	if len(rest) == 0 {
		return
	}
	need := rest[0].end()
	for need.timeline != "" {
		c.reached[need.timeline] = max(c.reached[need.timeline], need.ts)
		if before, ok := c.beforeRestart(need); ok {
			need = before
			continue
		}
		i := findPredecessor(rest, need)
		if i < 0 {
			break
		}
		if c.addStray(rest[:i]...); rest[i].Timeline == "" {
			need, rest = rest[i].end(), rest[i:]
		} else {
			c.log, need, rest = append(c.log, rest[i]), rest[i].start(), rest[i+1:]
		}
	}
	for _, s := range rest { // links of format 1 are related by their timestamps alone, and may overlap
		if need.timeline == "" && s.Timeline == "" && s.To <= need.ts {
			c.log = append(c.log, s)
		} else {
			c.addStray(s)
		}
	}
	slices.SortFunc(c.log, func(a, b segment) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
}

func (c *Contents) addStray(links ...segment) {
	for _, s := range links {
		if s.name != "" {
			c.stray = append(c.stray, s)
		}
	}
}

// beforeRestart returns where the log had ended, if p is a full backup with which it was started or restarted.
func (c *Contents) beforeRestart(p position) (_ position, ok bool) {
	for _, f := range c.Full {
		if f.position() == p && f.Previous != nil && f.Previous.ts < p.ts {
			return *f.Previous, true
		}
	}
	return position{}, false
}

// findPredecessor returns the index of the link that ends at need. If that is missing, it returns that of the link before the gap,
// which ends earlier and so is never replayed together with the later ones. It returns -1 if there is neither.
func findPredecessor(newestFirst []segment, need position) int {
	if i := slices.IndexFunc(newestFirst, func(s segment) bool { return s.Timeline == need.timeline && s.To <= need.ts }); i >= 0 {
		return i
	}
	return slices.IndexFunc(newestFirst, func(s segment) bool { return s.To < need.ts })
}

// end returns the position of the newest link, which is zero without a log.
func (c *Contents) end() (p position) {
	for _, s := range c.log {
		if s.To >= p.ts {
			p = s.end()
		}
	}
	return p
}

// hasPosition reports whether the chain or a full backup has the history up to p.
func (c *Contents) hasPosition(p position) bool {
	return c.reached[p.timeline] >= p.ts || slices.ContainsFunc(c.Full, func(f Full) bool { return f.position() == p })
}

// standing is the relation of a full backup or a raw key copy to the chain.
type standing int

const (
	onChain     standing = iota // it has the history of all links that a restore would combine with it
	pending                     // the log has not reached the time at which it was recorded
	unconfirmed                 // the segment of that time is missing or unreadable
	offChain                    // it has another history
)

// classify sets the standing of the full backups, and drops the raw key copies that are not on the chain.
func (c *Contents) classify(ctx context.Context) {
	for i := range c.Full {
		if f := &c.Full[i]; !f.Part {
			f.standing = c.standingOfFull(ctx, f)
		}
	}
	c.raw = slices.DeleteFunc(c.raw, func(raw rawCopy) bool { return c.standingOf(ctx, raw.TS, &raw.provenance) != onChain })
}

func (c *Contents) standingOfFull(ctx context.Context, f *Full) standing {
	switch end := c.end(); {
	case f.Timeline != "" && c.reached[f.Timeline] == f.TS: // a link names it
		return onChain
	case f.TS > end.ts && f.excludes(end): // it is of a copy, or has overtaken a flush
		return pending
	case f.TS > end.ts, !slices.ContainsFunc(c.log, func(s segment) bool { return s.From <= f.TS && f.TS <= s.To }):
		return onChain // no link continues it
	}
	return c.standingOf(ctx, f.TS, &f.provenance)
}

// standingOf returns what the log says about a snapshot at ts.
func (c *Contents) standingOf(ctx context.Context, ts uint64, p *provenance) standing {
	if p.Timeline == "" { // trusted where the log has format 1 too, or has just left that
		if slices.ContainsFunc(c.log, func(s segment) bool { return s.Previous != "" && s.From <= ts && ts < s.To }) {
			return offChain
		}
		return onChain
	}
	links, reach := c.contiguousSegments(p.Recorded.From, p.Recorded.To)
	result := offChain
	for _, s := range links {
		if s.name == "" {
			continue
		}
		if head, err := readSegmentHead(ctx, c.location, s); err != nil { // Verify reports the error, and so does a restore of its time
			result = unconfirmed
		} else if slices.Contains(head.Snapshots, p.Timeline) {
			return onChain
		}
	}
	switch {
	case c.end().ts < p.Recorded.To:
		return pending
	case reach < p.Recorded.To, p.Recorded.To == 0:
		return unconfirmed
	}
	return result
}

// assertOneHistory panics unless each link of s continues the one before it.
func (s *Source) assertOneHistory() {
	for i := 1; invariants.Enabled && i < len(s.log); i++ {
		before, next := s.log[i-1], s.log[i]
		if before.Timeline != "" && before.name != "" && next.start() != before.end() || before.Timeline == "" && next.Previous != "" {
			panic(fmt.Sprintf("%s does not continue %s", next.start(), before.end()))
		}
	}
}

// unusedError says why no restore of the location uses f, which is not on the chain.
func (c *Contents) unusedError(f *Full) error {
	reason := "the log does not confirm that it has the same history"
	if f.standing == offChain {
		reason = "it is a backup of another cluster or history than the log"
	}
	return fmt.Errorf("%s is not used, because %s: restore it from its own directory, or move it out of %s",
		f.location(c), reason, c.location)
}

// unusedWarnings describes the full backups in s that are not on the chain, except for those that the log makes redundant while it
// has yet to confirm them.
func (c *Contents) unusedWarnings(s span) (all []string) {
	for _, f := range c.Full {
		if s.From < f.TS && f.TS <= s.To && (f.standing == offChain || f.standing != onChain && f.TS > c.end().ts) {
			all = append(all, c.unusedError(&f).Error())
		}
	}
	return all
}
