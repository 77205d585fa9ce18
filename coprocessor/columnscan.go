package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/mvcc"
)

// columnScan is the leaf of a table or index scan that may find its rows in columnar segments. Its plans divide the ranges between
// blocks and the row store. It returns the columns of blocks as they are, and skips blocks that cannot satisfy the selection above.
// When it is closed, it reports what it has read to the endpoint's replicas, which may build segments for the next scan.
type columnScan struct {
	executor.ResumableScan // of the rows, through reader
	blockBatch             // where that was the last; else its block is nil
	run                    *dagRun
	reader                 *rangeReader // of what is not in columns, once planned
	scan                   *tipb.Executor
	spaces                 []replicas.KeySpace // of each range
	keys                   []columnar.ColumnKey
	zones                  *zonemap.Filter
	served                 bool // segments serve a part of the ranges
	prioritized            bool
	planned                bool
	plans                  []*columnar.Plan // of each range; nil until open
	taskPlans              []*columnar.Plan // of the other regions of a batch; see planTasks
	pieces                 []piece          // that are yet to be read
	desc                   bool             // blocks and rows come from the last to the first
	origin, blockEnd       []byte           // where the first range and the block begin and end in reading order; see scanned
	claimBlocks            func()           // if not nil, may take blocks out of pieces; see vectorScan
	accepted               bool             // see AcceptMorsels
	openedAt               time.Time        // of the last block, if a core was idle then
}

var _ executor.Scan = (*columnScan)(nil)

// piece is a part of what a scan reads: a block, or, where that is nil, the reader's ranges before the one numbered until.
type piece struct {
	block *columnar.Block
	end   []byte // of the block in reading order
	until int
}

// columnCounts counts what a scan has read from blocks.
type columnCounts struct {
	rows, skipped int64
	delta         int64 // those of rows that came from deltas
	bytes         uint64
	metNewer      bool // see mvcc.ScanStats
}

func (c *columnCounts) add(other columnCounts) {
	c.rows, c.skipped, c.delta, c.bytes = c.rows+other.rows, c.skipped+other.skipped, c.delta+other.delta, c.bytes+other.bytes
}

// rangesMax bounds the ranges of a scan that looks for segments: where there are more, they are short.
const rangesMax = 256

// newColumnScan makes the leaf of e over what reader would read; nil where columns are of no use.
func (r *dagRun) newColumnScan(e *tipb.Executor, reader *rangeReader) (executor.Scan, error) {
	if r.e.replicas == nil || !r.env.Expr.Enabled(optimization.ColumnarReplica) || !r.readsMany(e, reader) {
		return nil, nil
	}
	spaces, ok := replicas.SpacesOf(reader.ranges)
	if !ok {
		return nil, nil
	}
	keys, ok := r.columnKeys(e)
	if !ok {
		return nil, nil
	}
	rows, err := r.rowScan(e, reader)
	if err != nil {
		return nil, err
	}
	s := &columnScan{ResumableScan: rows, run: r, reader: reader, scan: e, spaces: spaces, keys: keys,
		blockBatch: newBlockBatch(rows.Fields(), r.env.Expr), desc: reader.opts.Desc, origin: reader.ranges[0].Start}
	if s.desc {
		s.origin, s.descending = reader.ranges[0].End, true
	}
	s.minMaxOnly = r.needsOnlyMinMax(e)
	above := parentOf(r.root, e)
	if above != nil && above.Tp == tipb.ExecType_TypeSelection && r.env.Expr.Enabled(optimization.ZoneMaps) {
		s.zones = zonemap.New(above.Selection.GetConditions(), rows.Fields(), r.env.Expr)
	}
	r.columns = append(r.columns, s)
	return s.withVectorSearch(), nil
}

// readsMany tells scans that may read whole blocks, and do so from a copy: to the end, and at a timestamp that says which version that is. One that
// is to fail if there are newer rows has to look at these.
func (r *dagRun) readsMany(e *tipb.Executor, reader *rangeReader) bool {
	o := &reader.opts
	switch {
	case (e.GetTp() != tipb.ExecType_TypeTableScan || e.TblScan == nil) && (e.GetTp() != tipb.ExecType_TypeIndexScan || e.IdxScan == nil),
		executor.IsKeyValueScan(e),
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
	for _, child := range executor.Children(root) {
		if child == e {
			return root
		}
		if child == nil {
			continue
		}
		if parent := parentOf(child, e); parent != nil {
			return parent
		}
	}
	return nil
}

// planRanges is openPlans for the given columns.
func (s *columnScan) planRanges(ctx context.Context, keys []columnar.ColumnKey) error {
	run, store := s.run, s.run.e.opts.Columnar.Store
	read := replicas.Read{Context: run.req.Context, Snap: run.view.snap, TS: run.view.opts.TS, Columns: keys}
	if run.req.Tp != dag.RequestAnalyze { // which has had prepareAnalysis
		read.Unlimited = rowLimit(run.root) == math.MaxUint64
		if !s.x.Enabled(optimization.SizeThresholds) {
			read.Lowered, read.SmallBlockRows = true, min(2*s.x.BatchRows(), column.BatchSize)
		}
	}
	for i, kr := range s.reader.ranges {
		scan := &columnar.Scan{
			Start: kr.Start, End: kr.End, Columns: keys, Options: &s.reader.opts, Writes: s.reader.writes, Served: s.markServed,
			NoFillCache: s.run.req.Tp == dag.RequestAnalyze, // it reads all columns, also those that no query needs
		}
		p, err := store.Plan(scan)
		if err != nil {
			return err
		}
		s.plans = append(s.plans, p)
		if !readsRows(p) {
			continue
		}
		if read.Unlimited && len(read.Context.GetCommittedLocks()) > 0 {
			s.prioritize() // it reads through locks, so it does not depend on their commit either
		}
		changed, err := run.e.replicas.PrepareScan(ctx, read, s.spaces[i], kr, p)
		if err == nil && (changed || p.Detached) { // another task may have attached the segments meanwhile
			var better *columnar.Plan
			if better, err = store.Plan(scan); err == nil {
				p.Close()
				s.plans[i] = better
			}
		}
		if err != nil {
			return err
		}
	}
	return s.run.e.locks.CheckSafePoint(s.reader.opts.TS)
}

func readsRows(p *columnar.Plan) bool {
	return slices.ContainsFunc(p.Spans, func(span columnar.Span) bool { return span.FromRows })
}

func (s *columnScan) markServed() {
	s.served = true
	s.prioritize()
}

// prioritize lets the scan go before background work; see ScanPriority.
func (s *columnScan) prioritize() {
	if !s.prioritized {
		s.prioritized = true
		s.run.e.opts.Scans.beginScan()
	}
}

// servedSpans returns the spans that segments serve, in no particular order.
func (s *columnScan) servedSpans() (spans []columnar.Span) {
	for _, p := range s.plans {
		for _, span := range p.Spans {
			if !span.FromRows {
				spans = append(spans, span)
			}
		}
	}
	return spans
}

// plan turns the plans into pieces, and leaves the reader the ranges that are to be read as rows. It runs before the first batch,
// when runtime filters are known.
func (s *columnScan) plan() error {
	s.planned, s.reader.ranges = true, nil
	for _, p := range append(slices.Clip(s.plans), s.taskPlans...) {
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
	if s.claimBlocks != nil {
		s.claimBlocks()
	}
	s.arrangePieces()
	return nil
}

func (s *columnScan) addSpan(span columnar.Span) error {
	if span.FromRows {
		s.addRows(&coprocessor.KeyRange{Start: span.Start, End: span.End})
		return nil
	}
	if len(span.Blocks) == 0 {
		return nil
	}
	kept, err := zonemap.Keep(s.zones, span.Blocks)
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
		start, end := b.Bounds()
		if p.end = end; s.desc {
			p.end = start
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
	for len(s.pieces) > 0 {
		p := s.pieces[0]
		if p.block != nil && s.skips(p.block) {
			s.pieces, s.blockEnd = s.pieces[1:], p.end
			continue
		}
		if p.block != nil {
			if err := s.handOver(ctx); err != nil {
				return executor.Batch{}, err
			}
			s.pieces, s.blockEnd = s.pieces[1:], p.end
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
	return executor.Batch{}, io.EOF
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
func (s *columnScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// Close implements executor.Operator.
func (s *columnScan) Close() error {
	var scanned []replicas.KeySpace
	if s.run.req.Tp != dag.RequestAnalyze { // it reads every table
		scanned = slices.Compact(s.spaces)
	}
	s.run.e.replicas.NoteScan(scanned, s.keys, replicas.ScanCounts{
		RowsFromColumns: uint64(s.counts.rows - s.counts.delta), RowsFromDeltas: uint64(s.counts.delta),
		RowsSkipped: uint64(s.counts.skipped), RowsFromRows: uint64(s.reader.Stats().ProcessedKeys),
	})
	if s.prioritized {
		s.run.e.opts.Scans.endScan()
	}
	s.closePlans()
	for _, p := range s.taskPlans {
		p.Close()
	}
	return s.ResumableScan.Close()
}

func (s *columnScan) closePlans() {
	for _, p := range s.plans {
		p.Close()
	}
	s.plans = nil
}

// stats are the counts as those of a scan of rows.
func (c *columnCounts) stats() mvcc.ScanStats {
	return mvcc.ScanStats{ProcessedKeys: int(c.rows), TotalKeys: int(c.rows), MetNewer: c.metNewer}
}

// summary is what EXPLAIN ANALYZE shows of the columns.
func (c *columnCounts) summary() *tipb.ExecutorExecutionSummary_TiflashScanContext {
	rows, delta, skipped := uint64(c.rows-c.delta), uint64(c.delta), uint64(c.skipped)
	return &tipb.ExecutorExecutionSummary_TiflashScanContext{TiflashScanContext: &tipb.TiFlashScanContext{
		DmfileDataScannedRows: &rows, DmfileDataSkippedRows: &skipped, DeltaRows: &delta,
	}}
}
