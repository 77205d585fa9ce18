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

// prepareAnalysis builds the columns that a part of a table lacks before the part is analyzed, if it has many rows. A table is analyzed after it was
// loaded, with all of its columns: then the first queries find them, and the analysis itself takes less time.
func (s *segments) prepareAnalysis(ctx context.Context, req *coprocessor.Request) error {
	if s == nil || len(req.Ranges) == 0 || req.GetContext().GetStaleRead() || checkMessage(req.Data, analyzeType) != nil {
		return nil
	}
	in := new(tipb.AnalyzeReq)
	if err := in.Unmarshal(req.Data); err != nil || in.ColReq == nil {
		return nil // the analysis says what is wrong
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
	s.learn(space, keys, true)
	s.mu.Unlock()
	order, ok := s.orderNow(id, view, req, keys)
	if ok {
		ok, err = s.isWorthwhile(id, view, req.Ranges, s.rowsMin)
	}
	if err = errors.Join(err, view.snap.Close()); !ok || err != nil {
		return err
	}
	return s.buildNow(ctx, id, order, view.horizon, s.run)
}

// preparedRows is how many rows of a part a query reads, at least, for columns to be made before it goes on. Fewer are read about as fast.
const preparedRows = 32 << 10

// prepareScan builds the columns that a scan of all of a part's rows lacks, before the scan begins: to copy them takes little longer than to read the rows,
// and the query after this one finds them. Scans that may end early, or of some rows, have them built behind them, see note.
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

// orderNow orders the columns that a part lacks, at a timestamp that lets the request read them. The part is pending then. It is false if there are none,
// if another build is under way, or if the part changes so much that its segment is better built anew, or not at all.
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
	s.learn(id.space, keys, false)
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

// isWorthwhile tells whether ranges have as many rows as an order that was made needs; else it is withdrawn.
func (s *segments) isWorthwhile(id partID, v *view, ranges []*coprocessor.KeyRange, rows int64) (bool, error) {
	many, err := v.hasRows(ranges, rows)
	if err != nil || !many {
		s.withdraw(id)
	}
	return many, err
}

// buildNow carries out an order. Where that fails, the rows are read as ever. A timestamp above the horizon may be one that has not been handed out yet:
// then the request cannot read the segment, but those after it can.
func (s *segments) buildNow(ctx context.Context, id partID, order buildOrder, horizon uint64, run func(context.Context, partID, buildOrder) error) error {
	if order.addsTo > horizon {
		if now, err := s.e.opts.TS(ctx); err != nil || order.addsTo > now {
			order.addsTo = 0
		}
	}
	_ = run(ctx, id, order) // which is noted and logged
	return ctx.Err()
}

// withdraw ends an order that is not worth a build.
func (s *segments) withdraw(id partID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.parts[id].pending = false
}

// hasRows tells whether ranges have n rows.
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
