package coprocessor

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// This file makes the blocks of a columnScan the source of a parallel pipeline (optimization.ParallelScan).
//
//	blocks -> blockScan of a worker -> its copy of the streaming operators -> its sink, or the request's output
//
// The scan begins serially. It hands its next blocks over once they justify a worker and a core is idle, so the requests of a busy
// store build no second copy of their operators. The request's goroutine reads the rows between blocks, so the order is kept.

const (
	// morselBlocks is the greatest number of blocks in a morsel. They are adjacent, because adjacent rows often belong to the same
	// groups. Morsels shrink towards the end, so that the workers end together.
	morselBlocks = 8
	// Workers are justified by workerBlocksMin blocks, or by fewer that are expected to take workerTimeMin.
	workerBlocksMin = 16
	workerTimeMin   = time.Millisecond
)

// AcceptMorsels is called by executor.AcceptMorsels. A client that does not merge results gets those of a serial scan.
func (s *columnScan) AcceptMorsels() {
	s.accepted = s.run.merges() && s.x.Enabled(optimization.ParallelScan) && s.run.slot != nil
}

// isUnordered reports whether e is a scan whose client has declared that it needs no order.
func isUnordered(e *tipb.Executor) bool {
	return e.TblScan != nil && e.TblScan.KeepOrder != nil && !*e.TblScan.KeepOrder
}

// arrangePieces puts all blocks last if the order does not matter, so that they make one pipeline, and in the order that suits a
// TopN.
func (s *columnScan) arrangePieces() {
	var rows, blocks []piece
	for _, p := range s.pieces {
		if p.block == nil {
			rows = append(rows, p)
		} else {
			blocks, s.blockRows = append(blocks, p), s.blockRows+int64(p.block.Rows())
		}
	}
	if isUnordered(s.scan) && s.run.merges() && !s.run.tracks() && len(blocks) >= expr.Threshold(s.x, workerBlocksMin, 2) {
		s.top.sort(blocks)
		s.pieces = append(rows, blocks...)
	}
}

// handOver returns the next blocks as a pipeline, or nil if the scan should read the first of them itself.
func (s *columnScan) handOver(ctx context.Context) error {
	run, lowered := s.run, !s.x.Enabled(optimization.SizeThresholds)
	if !s.accepted || !lowered && !run.env.Parallel.HasIdleCore() {
		s.openedAt = time.Time{}
		return nil
	}
	last, n := s.openedAt, slices.IndexFunc(s.pieces, func(p piece) bool { return p.block == nil })
	if s.openedAt = run.e.opts.Now(); n < 0 {
		n = len(s.pieces)
	}
	costly := !lowered && n > 1 && time.Duration(n-1)*s.openedAt.Sub(last) >= workerTimeMin
	if last.IsZero() || n < expr.Threshold(s.x, workerBlocksMin, 2) && !costly {
		return nil
	}
	run.slot.Free = 0
	if err := run.slot.Acquire(ctx); err != nil || !lowered && !run.env.Parallel.HasIdleCore() {
		return err
	}
	s.usage.Record(optimization.ParallelScan)
	blocks := s.pieces[:n]
	s.pieces, s.openedAt = s.pieces[n:], time.Time{}
	return s.morsels(blocks)
}

// morsels returns the pipeline of some blocks.
func (s *columnScan) morsels(blocks []piece) *executor.Morsels {
	scans := make([]*blockScan, s.run.env.Parallel.Width())
	var morsels [][]piece
	var sizes []int64
	decoded := int64(0) // of the last block
	for _, c := range s.cols {
		if c != nil {
			decoded += column.SizeOf(c)
		}
	}
	for len(blocks) > 0 {
		n := min(expr.Threshold(s.x, morselBlocks, 1), max(len(blocks)/(2*len(scans)), 1))
		size := decoded
		for _, p := range blocks[:n] {
			size = max(size, p.block.Size())
		}
		morsels, sizes, blocks = append(morsels, blocks[:n]), append(sizes, size), blocks[n:]
	}
	open := func(w *executor.Worker, i int) (executor.Operator, error) {
		if scans[w.Number] == nil {
			scans[w.Number] = &blockScan{blockBatch: s.forWorker(w.Env.Expr)}
			w.Env.Progress = scans[w.Number]
		}
		scans[w.Number].blocks = morsels[i]
		return scans[w.Number], nil
	}
	return executor.ScanMorsels(s.fields, s.run.slot, sizes, open, func() {
		for _, scan := range scans {
			if scan != nil {
				s.counts.add(scan.counts)
			}
		}
	})
}

// Scanned implements executor.ScanProgress for the request's goroutine.
func (r *dagRun) Scanned() float64 {
	if r.scans > 1 || len(r.columns) == 0 {
		return 0
	}
	return r.columns[0].Scanned()
}

// blockScan reads the morsels of one worker.
type blockScan struct {
	blockBatch
	blocks []piece // the rest of the current morsel
}

var _ executor.Scan = (*blockScan)(nil)

func (s *blockScan) Fields() []*tipb.FieldType              { return s.fields }
func (s *blockScan) Close() error                           { return nil }
func (s *blockScan) Load(col int, sel []int32) error        { return s.loadColumn(col, sel) }
func (s *blockScan) LoadEncoded(col int, sel []int32) error { return s.loadEncoded(col, sel) }
func (s *blockScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// NextRows implements executor.Scan.
func (s *blockScan) NextRows(ctx context.Context) (executor.Batch, error) {
	for len(s.blocks) > 0 {
		next := s.blocks[0].block
		if s.blocks = s.blocks[1:]; !s.skips(next) {
			return s.open(next), ctx.Err()
		}
	}
	return executor.Batch{}, io.EOF
}
