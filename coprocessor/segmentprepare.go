package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// prepareAnalysis builds the missing columns of a large part before it is analyzed. A table is analyzed with all its columns after
// it has been loaded, so the first queries then find a columnar replica. The analysis itself also runs faster.
func (s *segments) prepareAnalysis(ctx context.Context, req *coprocessor.Request) error {
	if s == nil || len(req.Ranges) == 0 || req.GetContext().GetStaleRead() || checkMessage(req.Data, analyzeType) != nil {
		return nil
	}
	in := new(tipb.AnalyzeReq)
	if err := in.Unmarshal(req.Data); err != nil || in.ColReq == nil {
		return nil // the analysis reports the error
	}
	space, ok := spaceOf(req.Ranges)
	if !ok {
		return nil
	}
	keys, ok := columnKeys(analyzedRows(in, req.Ranges).Executors[0])
	if !ok || len(keys) == 0 || len(keys) > wantedMax {
		return nil
	}
	view, err := s.e.open(ctx, req, in.GetStartTsFallback())
	if err != nil {
		return err
	}
	id := partID{view.snap.Region().Id, space}
	s.mu.Lock()
	s.recordColumns(space, keys, true)
	s.mu.Unlock()
	order, ok := s.orderNow(id, view, req, keys)
	if ok {
		ok, err = s.isWorthwhile(id, view, req.Ranges, s.rowsMin)
	}
	if err = errors.Join(err, view.snap.Close()); !ok || err != nil {
		return err
	}
	return s.buildNow(ctx, id, order, view.horizon, s.runPreemptible)
}

// preparedRows is the minimum size of a part whose columns are built before a scan. Smaller parts are about as fast to read as
// rows.
const preparedRows = 32 << 10

// prepareScan builds the missing columns before a full scan of a part starts. Building takes little longer than a row scan, and
// later queries benefit. For partial scans and scans that may end early, columns are built in the background afterwards, see
// segments.note.
func (s *segments) prepareScan(ctx context.Context, scan *columnScan) error {
	r := scan.run
	if len(scan.keys) == 0 || len(scan.keys) > wantedMax || r.req.GetContext().GetStaleRead() {
		return nil
	}
	if !scan.x.Enabled(optimization.SizeThresholds) {
		if small, err := s.prepareSmall(ctx, scan); small || err != nil {
			return err
		}
	}
	if rowLimit(r.root) < math.MaxUint64 || !scan.coversPart() {
		return nil
	}
	id := partID{r.view.snap.Region().Id, scan.space}
	s.preempt(ctx, id, scan.keys)
	order, ok := s.orderNow(id, r.view, r.req, slices.Clone(scan.keys))
	if !ok {
		return nil
	}
	rowsMin := expr.Threshold(scan.x, max(s.rowsMin, preparedRows), smallPartRows)
	if ok, err := s.isWorthwhile(id, r.view, scan.reader.ranges, rowsMin); !ok || err != nil {
		return err
	}
	return s.buildNow(ctx, id, order, r.view.horizon, s.runAll)
}

// coversPart reports whether the scan, which is not planned yet, reads all of its table or index in the region.
func (s *columnScan) coversPart() bool {
	start, end := partBounds(s.run.view.snap.Region(), s.space)
	ranges := s.reader.ranges
	return len(ranges) == 1 && bytes.Compare(ranges[0].Start, start) <= 0 && bytes.Compare(ranges[0].End, end) >= 0
}

// orderNow returns the build order for the missing columns of a part, and marks the part as pending. The order has the timestamp of
// the existing segment, or else that of the request, so that the request can read the result. ok is false if no column is missing,
// if another build is pending, if the existing segments cannot be extended, or if the part changes so much that its segment should
// be rebuilt or not built at all.
func (s *segments) orderNow(id partID, v *view, req *coprocessor.Request, keys []columnar.ColumnKey) (o buildOrder, ok bool) {
	start, end := partBounds(v.snap.Region(), id.space)
	o = buildOrder{context: buildContext(req.GetContext()), space: id.space, start: start, end: end}
	slices.Sort(keys)
	o.keys, o.addsTo = slices.Compact(keys), v.opts.TS
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.parts[id]
	if p == nil {
		p = s.add(id)
	}
	s.recordColumns(id.space, keys, false)
	present := s.store.Segments(start, end)
	if len(present) > 0 {
		only := present[0]
		o.keys, o.addsTo = missing(o.keys, only.Columns), only.TS
		if len(present) > 1 || !bytes.Equal(only.Start, start) || !bytes.Equal(only.End, end) || only.TS < s.e.locks.SafePoint() {
			return o, false
		}
	}
	if p.pending || p.patience > 1 || p.changed > 0 || len(o.keys) == 0 {
		return o, false
	}
	p.start, p.end, p.context, p.pending = start, end, o.context, true
	return o, true
}

// isWorthwhile reports whether ranges contain at least the given number of rows. If not, it withdraws the part's pending order.
func (s *segments) isWorthwhile(id partID, v *view, ranges []*coprocessor.KeyRange, rows int64) (bool, error) {
	many, err := v.hasRows(ranges, rows)
	if err != nil || !many {
		s.withdraw(id)
	}
	return many, err
}

// buildNow executes an order synchronously. A failed build is not an error, because the request falls back to a row scan. A
// timestamp above horizon may not have been allocated yet. In that case the segment is built at a new timestamp: this request may
// be unable to read it, but later ones can.
func (s *segments) buildNow(
	ctx context.Context, id partID, order buildOrder, horizon uint64, run func(context.Context, partID, buildOrder) error,
) error {
	if order.addsTo > horizon {
		if now, err := s.e.opts.TS(ctx); err != nil || order.addsTo > now {
			order.addsTo = 0
		}
	}
	_ = run(ctx, id, order) // run records and logs its error
	return ctx.Err()
}

// withdraw cancels the pending order of a part before its build has started.
func (s *segments) withdraw(id partID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.parts[id].pending = false
}

// hasRows reports whether ranges contain at least n rows.
func (v *view) hasRows(ranges []*coprocessor.KeyRange, n int64) (_ bool, err error) {
	reader := newRangeReader(v.snap, ranges, 0, v.opts)
	defer func() { err = errors.Join(err, reader.close()) }()
	var pairs kvbatch.Pairs
	for seen := int64(0); seen < n; {
		pairs.Reset()
		more, err := reader.NextBatch(&pairs, int(n-seen))
		if seen += int64(pairs.Len()); err != nil || !more {
			return seen >= n, err
		}
	}
	return true, nil
}
