package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// errOtherHistory means that a cluster may not write to a location, or delete from it, because it lacks the end of the chain.
var errOtherHistory = errors.New("backups stopped")

// guard decides whether a cluster is at the end of a location's chain. It is immutable.
type guard struct {
	ledger   ledger
	location objectstore.Store
	origin   Origin
	// announced returns the timestamp up to which the cluster may have written links of format 1.
	announced func(context.Context) (uint64, error)
	// remedy says how to go on after errOtherHistory.
	remedy string
}

// reached returns the timestamp up to which the cluster has the history of t.
func (g *guard) reached(ctx context.Context, t timeline) (uint64, error) {
	if t == "" {
		return g.announced(ctx)
	}
	return g.ledger.reached(ctx, t)
}

// has reports whether the cluster has the history up to the end of a link.
func (g *guard) has(ctx context.Context, p position) (bool, error) {
	reached, err := g.reached(ctx, p.timeline)
	return reached >= p.ts, err
}

// hasNewestBackup is has for the newest full backup of c, which must exist. One of format 1 is trusted until the log has timelines.
func (g *guard) hasNewestBackup(ctx context.Context, c *Contents) (bool, error) {
	whole := c.wholeCluster()
	f := &whole[len(whole)-1]
	if f.Timeline == "" {
		return c.end().timeline == "", nil
	}
	return g.has(ctx, f.position())
}

// check returns errOtherHistory unless the cluster has the newest link of c, or without a log its newest full backup.
func (g *guard) check(ctx context.Context, c *Contents) (err error) {
	end, has := c.end(), true
	if whole := c.wholeCluster(); end.ts != 0 {
		has, err = g.has(ctx, end)
	} else if len(whole) > 0 {
		end = whole[len(whole)-1].position()
		has, err = g.hasNewestBackup(ctx, c)
	}
	if err != nil || has {
		return err
	}
	return fmt.Errorf("%w: %s continues up to %s with a history that this cluster does not have. The cluster is a copy, has returned "+
		"to an older state, or was displaced by a copy. %s", errOtherHistory, g.location, formatTS(end.ts), g.remedy)
}

// enforce is check for a running writer. It leaves a notice of errOtherHistory for the readers of the location.
func (g *guard) enforce(ctx context.Context, c *Contents) error {
	refusal := g.check(ctx, c)
	if !errors.Is(refusal, errOtherHistory) {
		return refusal
	}
	return errors.Join(refusal, g.leaveNotice(ctx, c))
}

func (g *guard) leaveNotice(ctx context.Context, c *Contents) error {
	common, err := g.lastCommon(ctx, c)
	if err != nil {
		return err
	}
	drivers, err := g.origin.drivers(ctx)
	notice := newNotice(siteOf(drivers), common)
	if err != nil || slices.Contains(c.notices, notice) {
		return err
	}
	return writeNotice(ctx, g.location, notice, drivers)
}

// lastCommon returns the newest position of the chain that the cluster has, or zero.
func (g *guard) lastCommon(ctx context.Context, c *Contents) (_ position, err error) {
	reached := make(map[timeline]uint64)
	for _, s := range slices.Backward(c.log) {
		p := s.start()
		if _, ok := reached[p.timeline]; !ok {
			if reached[p.timeline], err = g.reached(ctx, p.timeline); err != nil {
				return position{}, err
			}
		}
		if reached[p.timeline] >= p.ts {
			return p, nil
		}
	}
	return position{}, nil
}
