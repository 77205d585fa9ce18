package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// columnScan is the leaf of a scan, of records or of an index, that may find rows in columnar segments. A plan says which parts of the ranges come
// from there: of those it hands out the blocks' columns as they are, and leaves the parts in between to the scan of rows.
// Blocks that can have no row for the selection above are passed over.
//
// Where there is no segment, all is left to the scan of rows. When the scan is closed, the endpoint's segments learn what it
// has read, and perhaps have a segment built for the next one.
type columnScan struct {
	executor.ResumableScan // of the rows, through reader
	blockBatch             // where that was the last; else its block is nil
	run                    *dagRun
	reader                 *rangeReader // of what is not in columns, once planned
	scan                   *tipb.Executor
	space                  keySpace // that the ranges are in: partitions have ids of their own
	keys                   []columnar.ColumnKey
	zones                  *zoneFilter
	planned                bool
	plans                  []*columnar.Plan
	pieces                 []piece // that are yet to be read
	desc                   bool    // blocks and rows come from the last to the first
	origin, blockEnd       []byte  // where the first range and the block begin and end in reading order; see scanned
}

var _ executor.Scan = (*columnScan)(nil)

// piece is a part of what a scan reads: a block, or, where that is nil, the reader's ranges before the one numbered until.
type piece struct {
	block *columnar.Block
	end   []byte // of the block in reading order, if the reader is tracked
	until int
}

// columnCounts is what a scan has had from columns.
type columnCounts struct {
	rows, skipped int64
	bytes         uint64
	metNewer      bool // see mvcc.ScanStats
	ranges        int
	unplanned     int // ranges without a segment that was worth the while
}

// rangesMax bounds the ranges of a scan that looks for segments: where there are more, they are short.
const rangesMax = 64

// newColumnScan makes the leaf of e over what reader would read; nil where columns are of no use.
func (r *dagRun) newColumnScan(e *tipb.Executor, reader *rangeReader) (executor.Scan, error) {
	if r.e.segments == nil || !r.env.Expr.Enabled(optimization.ColumnarReplica) || !r.readsMany(e, reader) {
		return nil, nil
	}
	space, ok := spaceOf(reader.ranges)
	if !ok {
		return nil, nil
	}
	keys, ok := columnKeys(e)
	if !ok {
		return nil, nil
	}
	rows, err := newScan(e, reader, r.env.Expr)
	if err != nil {
		return nil, err
	}
	s := &columnScan{ResumableScan: rows, run: r, reader: reader, scan: e, space: space, keys: keys,
		blockBatch: newBlockBatch(rows.Fields(), r.env.Expr), desc: reader.opts.Desc, origin: reader.ranges[0].Start}
	if s.desc {
		s.origin, s.descending = reader.ranges[0].End, true
	}
	s.minMaxOnly = r.needsOnlyMinMax(e)
	above := parentOf(r.root, e)
	if above != nil && above.Tp == tipb.ExecType_TypeSelection && r.env.Expr.Enabled(optimization.ZoneMaps) {
		s.zones = newZoneFilter(above.Selection.GetConditions(), rows.Fields(), r.env.Expr)
	}
	r.columns = append(r.columns, s)
	return s, nil
}

// readsMany tells scans that may read whole blocks, and do so from a copy: to the end, and at a timestamp that says which version that is. One that
// is to fail if there are newer rows has to look at these.
func (r *dagRun) readsMany(e *tipb.Executor, reader *rangeReader) bool {
	o := &reader.opts
	switch {
	case (e.GetTp() != tipb.ExecType_TypeTableScan || e.TblScan == nil) && (e.GetTp() != tipb.ExecType_TypeIndexScan || e.IdxScan == nil),
		o.Isolation == kvrpcpb.IsolationLevel_RCCheckTS || o.TS == mvcc.TSMax,
		reader.paged || r.dag.GetCollectRangeCounts(),
		len(reader.ranges) > rangesMax || r.readsFew(e, reader):
		return false
	}
	return slices.ContainsFunc(reader.ranges, func(kr *coprocessor.KeyRange) bool { return !isPoint(kr, reader.keyLen) })
}

// fewPairs is how many pairs are read sooner than a copy of them is looked for.
const fewPairs = 512

// readsFew tells plans that are done with the first rows of their scan, and scans of a few rows.
func (r *dagRun) readsFew(scan *tipb.Executor, reader *rangeReader) bool {
	if most, ok := reader.PairsMost(); ok && most <= expr.Threshold(r.env.Expr, fewPairs, 4) {
		return true
	}
	return rowLimit(r.root) < expr.Threshold[uint64](r.env.Expr, column.BatchSize, 4) && r.root.Limit.Child == scan
}

// parentOf is the executor that reads from e, nil for the root.
func parentOf(root, e *tipb.Executor) *tipb.Executor {
	for _, x := range executor.PostOrder(root) {
		for _, kid := range executor.Children(x) {
			if kid == e {
				return x
			}
		}
	}
	return nil
}

// plan divides the ranges into pieces, and leaves the reader those that are to be read as rows.
func (s *columnScan) plan() error {
	ranges := s.reader.ranges
	s.planned, s.reader.ranges, s.counts.ranges = true, nil, len(ranges)
	for _, kr := range ranges {
		p, ok, err := s.run.e.segments.store.Plan(s.run.view.snap, kr.Start, kr.End, s.keys, s.reader.opts.TS)
		if err != nil {
			return fmt.Errorf("plan a scan of columns: %w", err)
		}
		if !ok {
			s.counts.unplanned++
			s.addRows(kr)
			continue
		}
		if s.reader.opts.Isolation == kvrpcpb.IsolationLevel_SI { // others keep nobody from committing below their timestamp
			p.Advance(s.run.view.horizon)
		}
		s.plans = append(s.plans, p)
		s.counts.metNewer = s.counts.metNewer || p.MetNewer
		if s.desc {
			slices.Reverse(p.Spans)
		}
		for _, span := range p.Spans {
			if err := s.addSpan(span); err != nil {
				return err
			}
		}
	}
	s.reader.counts = make([]int64, len(s.reader.ranges))
	s.shareBlocks()
	return nil
}

func (s *columnScan) addSpan(span columnar.Span) error {
	if span.Blocks == nil {
		s.addRows(&coprocessor.KeyRange{Start: span.Start, End: span.End})
		return nil
	}
	kept, err := s.zones.keep(span.Blocks)
	if err != nil {
		return err
	}
	if len(kept) < len(span.Blocks) {
		s.usage.Record(optimization.ZoneMaps)
	}
	for _, b := range span.Blocks {
		s.counts.skipped += int64(b.Rows())
	}
	if s.desc {
		kept = slices.Clone(kept)
		slices.Reverse(kept)
	}
	for _, b := range kept {
		s.counts.skipped -= int64(b.Rows())
		p := piece{block: b}
		if s.reader.tracked {
			start, end, err := b.Bounds()
			if err != nil {
				return err
			}
			if p.end = end; s.desc {
				p.end = start
			}
		}
		s.pieces = append(s.pieces, p)
	}
	return nil
}

// addRows adds a range for the reader. Ones without blocks between them are one piece.
func (s *columnScan) addRows(kr *coprocessor.KeyRange) {
	s.reader.ranges = append(s.reader.ranges, kr)
	until := len(s.reader.ranges)
	if last := len(s.pieces) - 1; last >= 0 && s.pieces[last].block == nil {
		s.pieces[last].until = until
		return
	}
	s.pieces = append(s.pieces, piece{until: until})
}

// NextRows implements executor.Scan.
func (s *columnScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if err := ctx.Err(); err != nil {
		return executor.Batch{}, err
	}
	if !s.planned {
		if err := s.plan(); err != nil {
			return executor.Batch{}, err
		}
	}
	for {
		if len(s.pieces) == 0 {
			if err := s.refill(); err != nil {
				return executor.Batch{}, err
			}
			if len(s.pieces) == 0 {
				return executor.Batch{}, io.EOF
			}
		}
		p := s.pieces[0]
		if p.block != nil {
			if s.pieces, s.blockEnd = s.pieces[1:], p.end; s.skips(p.block) {
				continue
			}
			return s.open(p.block), nil
		}
		s.block, s.reader.until = nil, p.until
		b, err := s.ResumableScan.NextRows(ctx)
		if !errors.Is(err, io.EOF) {
			return b, err
		}
		s.Resume()
		s.pieces = s.pieces[1:]
	}
}

// scanned is the interval that the batches so far have all rows of, see rangeReader.scanned.
func (s *columnScan) scanned() *coprocessor.KeyRange {
	reached := s.blockEnd
	if s.block == nil {
		if s.reader.reached == nil {
			return nil
		}
		reached = bytes.Clone(s.reader.reached)
	}
	if s.desc {
		return &coprocessor.KeyRange{Start: reached, End: s.origin}
	}
	return &coprocessor.KeyRange{Start: s.origin, End: reached}
}

// Load implements executor.Scan.
func (s *columnScan) Load(col int, sel []int32) error {
	if s.block == nil {
		return s.ResumableScan.Load(col, sel)
	}
	return s.loadColumn(col, sel)
}

// LoadEncoded implements executor.Scan.
func (s *columnScan) LoadEncoded(col int, sel []int32) error {
	if s.block == nil {
		return s.ResumableScan.LoadEncoded(col, sel)
	}
	return s.loadEncoded(col, sel)
}

// Next implements executor.Operator.
func (s *columnScan) Next(ctx context.Context) (executor.Batch, error) { return nextLoaded(ctx, s) }

// Close implements executor.Operator.
func (s *columnScan) Close() error {
	s.run.e.segments.note(s)
	for _, p := range s.plans {
		p.Close()
	}
	return s.ResumableScan.Close()
}

// stats are the counts as those of a scan of rows.
func (c *columnCounts) stats() mvcc.ScanStats {
	return mvcc.ScanStats{ProcessedKeys: int(c.rows), TotalKeys: int(c.rows), MetNewer: c.metNewer}
}

// summary is what EXPLAIN ANALYZE shows of the columns.
func (c *columnCounts) summary() *tipb.ExecutorExecutionSummary_TiflashScanContext {
	rows, skipped := uint64(c.rows), uint64(c.skipped)
	return &tipb.ExecutorExecutionSummary_TiflashScanContext{TiflashScanContext: &tipb.TiFlashScanContext{
		DmfileDataScannedRows: &rows, DmfileDataSkippedRows: &skipped,
	}}
}
