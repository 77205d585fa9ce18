package replicas

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

const (
	// preparedRows is the minimum size of a part whose columns are built before a scan. Smaller parts are about as fast to read as
	// rows.
	preparedRows = 32 << 10
	// preparedLocksMax is the number of locks from which a scan does not wait for a build. They are those of a large transaction,
	// and the build would put all of its rows into a delta, twice.
	preparedLocksMax = 8 << 10
	// smallPartRows bounds the parts that get small blocks if a statement has lowered size thresholds. Larger parts get
	// regular blocks, because all sessions share a segment.
	smallPartRows  = 1024
	smallBlockRows = 32
)

// Read is a request's read of columns in one region.
type Read struct {
	Context *kvrpcpb.Context
	Snap    storage.Snapshot
	TS      uint64
	Columns []columnar.ColumnKey
	// Unlimited means that a query reads its ranges to their end. Lowered means that it has lowered size thresholds.
	Unlimited, Lowered bool
	// SmallBlockRows is the size of the blocks of a small part if Lowered is set. 0 selects a default.
	SmallBlockRows int
}

// requestTask returns a task for a part of the read's region, for which the request waits.
func (m *Manager) requestTask(read Read, part partRange) *task {
	return &task{
		m: m, partRange: part, readTS: read.TS,
		columns: missing(read.Columns, []columnar.ColumnKey{columnar.NoColumn}),
		pacer:   buildPacer{m: m, request: read.Context, share: shareFull},
	}
}

// loadNow builds the part's segments if it has at least rowsMin rows, and reports whether it may have changed any. A failed build
// is not an error, because the request falls back to the row store.
func (t *task) loadNow(ctx context.Context, snap storage.Snapshot, rowsMin int64) (changed bool, err error) {
	if _, _, needed := t.nextRange(t.start); !needed || len(t.columns) > columnsMax {
		return false, nil
	}
	if len(t.m.store.Segments(t.start, t.end)) == 0 {
		if enough, err := hasRows(snap, t.start, t.end, t.readTS, rowsMin); !enough || err != nil {
			return false, err
		}
	}
	_ = t.run(ctx, func(ctx context.Context) error { return t.load(ctx, 0, nil) }) // run records and logs its error
	return true, ctx.Err()
}

// PrepareAnalysis builds the missing columns of a large part before it is analyzed. A table is analyzed with all its columns after
// it has been loaded, so the first queries then find a columnar replica. The analysis itself also runs faster.
func (m *Manager) PrepareAnalysis(ctx context.Context, read Read, spaces []KeySpace) error {
	for _, space := range spaces {
		t := m.requestTask(read, newPartRange(read.Snap.Region(), space))
		t.preemptible = true
		if _, err := t.loadNow(ctx, read.Snap, m.opts.RowsMin); err != nil {
			return err
		}
		if len(m.store.Segments(t.start, t.end)) > 0 {
			m.mu.Lock()
			m.addColumns(space, read.Columns, false)
			m.mu.Unlock()
		}
	}
	return nil
}

// prepareRanges builds the segments of ranges that a bulk load has completed, at full speed, but without evicting any. It does not
// register the key space, because background builds of the rest would be discarded by each ingestion. What fails here is built once
// the table is announced.
func (m *Manager) prepareRanges(
	ctx context.Context, space KeySpace, columns []columnar.ColumnKey, ranges []*coprocessor.KeyRange,
) error {
	for _, p := range m.partsOf(space) {
		for _, kr := range ranges {
			t := m.backgroundTask(p, missing(columns, nil), shareFull)
			t.start, t.end = storage.MaxKey(t.start, kr.Start), storage.MinKey(t.end, kr.End)
			if _, _, needed := t.nextRange(t.start); needed {
				_ = t.run(ctx, func(ctx context.Context) error { return t.load(ctx, 0, nil) }) // run records and logs its error
			}
		}
	}
	return ctx.Err()
}

// PrepareScan builds what a scan's plan for one range lacks, and reports whether planning again may help.
//
// A scan of a whole part builds the missing columns first: that takes little longer than a row scan, and later queries benefit.
// Other scans only attach segments, and have the rest built in the background afterwards.
func (m *Manager) PrepareScan(
	ctx context.Context, read Read, space KeySpace, kr *coprocessor.KeyRange, plan *columnar.Plan,
) (changed bool, err error) {
	if read.Context.GetStaleRead() || read.TS < m.host.SafePoint() {
		return false, nil
	}
	part := newPartRange(read.Snap.Region(), space)
	whole := read.Unlimited && bytes.Compare(kr.Start, part.start) <= 0 && bytes.Compare(kr.End, part.end) >= 0
	if !whole && !read.Lowered && !plan.Detached {
		return false, nil
	}
	t, rowsMin := m.requestTask(read, part), max(m.opts.RowsMin, preparedRows)
	if read.Lowered {
		rowsMin = smallPartRows
		large, err := hasRows(read.Snap, t.start, t.end, t.readTS, smallPartRows)
		if err != nil {
			return false, err
		}
		if !large && !slices.ContainsFunc(m.store.Segments(t.start, t.end), isLarge) {
			t.smallBlocks = cmp.Or(read.SmallBlockRows, smallBlockRows)
			return t.loadNow(ctx, read.Snap, 1)
		}
	}
	if whole {
		if _, _, needed := t.nextRange(t.start); !needed {
			return false, nil
		}
		switch locked, err := hasLocks(read.Snap, t.start, t.end, preparedLocksMax); {
		case err != nil:
			return false, err
		case !locked:
			return t.loadNow(ctx, read.Snap, rowsMin)
		}
	}
	if !plan.Detached {
		return false, nil
	}
	segments := m.store.Segments(kr.Start, kr.End)
	if len(segments) == 0 {
		return false, nil
	}
	t.start, t.end = storage.MaxKey(t.start, segments[0].Start), storage.MinKey(t.end, segments[len(segments)-1].End)
	t.attachOnly = true
	return t.loadNow(ctx, read.Snap, 0)
}

// hasLocks reports whether [start, end) has at least n stored locks.
func hasLocks(snap storage.Snapshot, start, end []byte, n int) (bool, error) {
	it, err := snap.NewIterator(storage.IterOptions{CF: storage.CFLock, Lower: mvcc.EncodeKey(start), Upper: mvcc.EncodeKey(end)})
	if err != nil {
		return false, err
	}
	for ok := it.First(); ok && n > 0; ok = it.Next() {
		n--
	}
	return n == 0, errors.Join(it.Error(), it.Close())
}

func isLarge(g columnar.SegmentInfo) bool { return g.Rows >= smallPartRows }
