package coprocessor

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
)

const (
	// smallPartRows bounds the parts that get a segment of small blocks. Larger parts get regular blocks even if size thresholds
	// are lowered, because all sessions share a segment.
	smallPartRows = 1024
	// smallBlockRows is the block size of such a segment.
	smallBlockRows = 32
)

// prepareSmall is prepareScan for a statement with lowered size thresholds. If the part is small, it builds the segment that the
// scan needs, whatever the scan's ranges are. It reports false if the part is not small.
func (s *segments) prepareSmall(ctx context.Context, scan *columnScan) (small bool, err error) {
	v := scan.run.view
	id := partID{v.snap.Region().Id, scan.space}
	start, end := partBounds(v.snap.Region(), scan.space)
	if large, err := v.hasRows([]*coprocessor.KeyRange{{Start: start, End: end}}, smallPartRows); large || err != nil {
		return false, err
	}
	// A segment that is still usable stays, so that scans also combine blocks with changed rows.
	plan, usable, err := s.store.Plan(v.snap, start, end, scan.keys, v.opts.TS)
	if err != nil {
		return true, err
	}
	if usable {
		plan.Close()
		return true, nil
	}
	order := buildOrder{
		context: buildContext(scan.run.req.GetContext()), space: scan.space, start: start, end: end,
		keys: slices.Compact(slices.Sorted(slices.Values(scan.keys))), addsTo: v.opts.TS, small: true,
	}
	for _, present := range s.store.Segments(start, end) {
		if present.Rows >= smallPartRows { // the part was larger at another timestamp, whose readers keep their segment
			return true, nil
		}
		lacks := missing(order.keys, present.Columns)
		if len(lacks) > 0 && present.TS == v.opts.TS && bytes.Equal(present.Start, start) && bytes.Equal(present.End, end) {
			order.keys = lacks
		} else if len(order.keys)+len(present.Columns) <= wantedMax {
			order.keys = append(order.keys, missing(present.Columns, order.keys)...)
		}
	}
	return true, s.buildNow(ctx, id, order, v.horizon, s.runSmall)
}

// runSmall builds a small segment. It leaves the part's statistics alone, which schedule the builds for other sessions.
func (s *segments) runSmall(ctx context.Context, id partID, o buildOrder) error {
	_, err := s.e.buildSegment(ctx, o)
	if err != nil {
		s.e.opts.Logger.Debug("small columnar segment not built", "region", id.region, "table", id.space.table, "err", err)
	}
	return err
}
