package backup

import (
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/tso"
)

// gap is a span after the oldest full backup that is followed by log segments, but is not covered by any.
type gap struct {
	span
	// expected is set if no file is missing: the log was restarted with a full backup, or its beginning was deleted up to one.
	expected bool
}

// gaps returns the gaps of the log, oldest first.
func (c *Contents) gaps() (all []gap) {
	whole := c.wholeCluster()
	if len(whole) == 0 {
		return nil
	}
	reach := whole[0].TS
	for _, s := range c.log {
		if s.From > reach {
			restarted := slices.ContainsFunc(whole, func(f Full) bool { return f.TS == s.From })
			trimmed := reach == whole[0].TS && s.From <= whole[len(whole)-1].TS
			all = append(all, gap{span{reach, s.From}, restarted || trimmed})
		}
		reach = max(reach, s.To)
	}
	return all
}

// gapAfter returns the gap that begins at reach, the end of a run of contiguous segments. ok is false if the log ends there.
func (c *Contents) gapAfter(reach uint64) (_ span, ok bool) {
	for _, s := range c.log {
		if s.From > reach {
			return span{reach, s.From}, true
		}
	}
	return span{}, false
}

// gapAfterNewestFull returns the first gap that prevents a restore of the newest state.
func (c *Contents) gapAfterNewestFull() (_ span, ok bool) {
	whole := c.wholeCluster()
	if len(whole) == 0 {
		return span{}, false
	}
	_, reach := c.contiguousSegments(whole[len(whole)-1].TS, latest)
	return c.gapAfter(reach)
}

func (c *Contents) gapError(s span) error {
	return fmt.Errorf("the log in %s has a gap between %s and %s", c.location, formatTS(s.From), formatTS(s.To))
}

// Interruptions returns the time ranges for which there is no log although no file is missing, oldest first.
func (c *Contents) Interruptions() (all []Range) {
	for _, g := range c.gaps() {
		if g.expected {
			all = append(all, Range{utc(g.From), utc(g.To)})
		}
	}
	return all
}

func utc(ts uint64) time.Time { return tso.Time(ts).UTC() }
