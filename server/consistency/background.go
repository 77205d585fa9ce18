package consistency

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/scree-db/scree/raftstore"
)

const (
	// pollMax bounds a sleep, after which the number of regions is counted again.
	pollMax = time.Minute
	// A check in the background is abandoned after timeoutBase plus the time in which the rate limit admits timeoutBytes, which
	// allows for a large region, a second round, and other checks that share the limit.
	timeoutBase  = 10 * time.Minute
	timeoutBytes = 16 << 30
)

// Run checks the regions that this store leads, one at a time and evenly spread over Options.Interval, until ctx is done.
func (c *Checker) Run(ctx context.Context) {
	if c.opts.Interval <= 0 {
		return
	}
	s := schedule{interval: c.opts.Interval, last: c.d.Now()}
	for {
		region, wait := s.next(c.d.Now(), c.d.Raft.Regions())
		if region != 0 {
			c.checkInBackground(ctx, region)
		}
		if c.d.Sleep(ctx, wait) != nil || ctx.Err() != nil {
			return
		}
	}
}

func (c *Checker) checkInBackground(ctx context.Context, region uint64) {
	limited, cancel := context.WithTimeout(ctx, timeoutBase+time.Duration(timeoutBytes/c.opts.Rate)*time.Second)
	defer cancel()
	if _, err := c.check(limited, region, true); err != nil && ctx.Err() == nil {
		c.d.Logger.Info("cannot check a region; it is checked again in the next pass", "region", region, "err", err)
	}
}

// schedule walks through the regions of a store in key order.
type schedule struct {
	interval time.Duration
	last     time.Time // when the last check began
	started  bool
	cursor   []byte // the end key of the last region
}

// next returns the region to check now, or 0 and how long to wait. regions are in key order.
func (s *schedule) next(now time.Time, regions []raftstore.RegionStatus) (region uint64, wait time.Duration) {
	led := slices.DeleteFunc(regions, func(r raftstore.RegionStatus) bool { return !r.IsLeader || r.Region == nil })
	if len(led) == 0 {
		return 0, min(s.interval, pollMax)
	}
	step := s.interval / time.Duration(len(led))
	if wait := s.last.Add(step).Sub(now); wait > 0 {
		return 0, min(wait, pollMax)
	}
	at := max(0, slices.IndexFunc(led, func(r raftstore.RegionStatus) bool { return bytes.Compare(r.Region.StartKey, s.cursor) >= 0 }))
	if !s.started { // start where a store that had never been restarted would be, so that restarts starve no region
		at = int(time.Duration(now.UnixNano()) % s.interval / max(step, 1) % time.Duration(len(led)))
	}
	s.last, s.started, s.cursor = now, true, led[at].Region.EndKey
	return led[at].Region.Id, 0
}
