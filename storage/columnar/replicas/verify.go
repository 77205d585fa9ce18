package replicas

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// Check is the result of Verify.
type Check struct {
	Rows    int64 // that are equal in both forms
	Dropped int   // segments that differed
	Skipped int   // segments that were detached, locked or being replaced
}

// Verify compares this store's columnar segments in a region with its rows. It reads both as a query at the present time
// would. A segment that differs is dropped and built again. pace is called with the size of the rows that have been read.
func (m *Manager) Verify(
	ctx context.Context, region *metapb.Region, pace func(context.Context, int) error,
) (check Check, err error) {
	if m == nil {
		return check, nil
	}
	start, end := memcmp.Ceil(region.GetStartKey()), []byte(nil)
	if len(region.GetEndKey()) > 0 {
		end = memcmp.Ceil(region.EndKey)
	}
	for _, g := range m.store.Segments(start, end) {
		if !g.Attached {
			check.Skipped++
			continue
		}
		v := segmentCheck{m: m, region: region, pace: pace}
		if v.scan = (columnar.Scan{Start: storage.MaxKey(start, g.Start), End: g.End, Columns: g.Columns}); end != nil {
			v.scan.End = storage.MinKey(end, g.End)
		}
		if err := m.guarded(func() error { return v.run(ctx, &check) }); err != nil {
			return check, err
		}
	}
	return check, nil
}

// segmentCheck verifies the part of one segment that is in a region.
type segmentCheck struct {
	m      *Manager
	region *metapb.Region
	scan   columnar.Scan
	pace   func(context.Context, int) error
}

// run adds the segment's result to check. A mismatch counts only if it occurs twice, because an ingestion writes rows with a past
// timestamp, and may come between the snapshot and the plan.
func (c *segmentCheck) run(ctx context.Context, check *Check) error {
	var first, second *columnar.MismatchError
	rows, err := c.compare(ctx)
	if errors.As(err, &first) {
		rows, err = c.compare(ctx)
	}
	switch {
	case err == nil:
		check.Rows += rows
	case errors.As(err, &second) && bytes.Equal(first.Key, second.Key), errors.Is(err, columnar.ErrDamaged):
		check.Dropped++
		c.m.host.Logger.Error("columnar segment differs from the rows and will be built again", "region", c.region.Id, "err", err)
		c.rebuild()
	case second != nil, errors.Is(err, columnar.ErrNotComparable), errors.As(err, new(*mvcc.LockedError)):
		check.Skipped++
	default:
		return err
	}
	return nil
}

// compare reads at a new timestamp, and waits briefly for the commits that are in flight below it.
func (c *segmentCheck) compare(ctx context.Context) (rows int64, err error) {
	ts, err := c.m.opts.TS(ctx)
	if err != nil {
		return 0, fmt.Errorf("no timestamp: %w", err)
	}
	region := &kvrpcpb.Context{RegionId: c.region.Id, RegionEpoch: c.region.RegionEpoch, ReplicaRead: true, NotFillCache: true}
	err = c.m.retryLocked(ctx, func() (err error) {
		var snap storage.Snapshot
		if snap, c.scan.Options, err = c.m.host.Open(ctx, region, c.scan.Start, c.scan.End, ts); err != nil {
			return err
		}
		rows, err = c.m.store.Verify(ctx, snap, c.scan, c.pace)
		return errors.Join(err, snap.Close())
	})
	return rows, err
}

func (c *segmentCheck) rebuild() {
	m := c.m
	m.store.Drop(c.scan.Start, c.scan.End)
	if space, ok := SpaceAt(c.scan.Start); ok {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.addColumns(space, c.scan.Columns, true)
	}
}
