package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

// sorted is what Sort and TopN share.
//
//	morsels -> one sortReader per worker -> batches in input order -> rangeSort -> one morsel per range
//
// A small input is sorted as a whole. When memory is tight, the collected rows are sorted and written as a run, and the runs are
// merged at the end. Only the statement's goroutine changes the struct.
type sorted struct {
	in     Operator
	items  []*tipb.ByItem
	reader *sortReader
	sortLayout
	limit int        // how many of the first rows are wanted
	rows  *collector // all rows of a small input, or the last ones of a large one

	env        *Env
	usage      optimization.Usage
	input      orderedInput
	large      rangeSort // the other rows
	ranks      rankLimit
	ranksBytes atomic.Int64
	order      []int32      // the sorted rows of a small input that have not been copied
	batches    []Batch      // sorted rows that have not been returned
	ranges     *rangeSorter // of large or merge; nil for a small input
	out        parallelOutput
	// total is the number of rows that were collected, and next that of the returned ones.
	total, next int
	ready       bool
	runs        []*spill.Run
	frameRows   int         // the rows in a batch of a run
	marks       []frameMark // of the runs, for a TopN
	merge       *merger     // of the runs
	sources     []Operator  // that it reads
	workers     scheduler.Query
	count       *atomic.Uint64 // see Env.Sorted; nil after Close
	account
}

func newSorted(items []*tipb.ByItem, in Operator, env *Env) (*sorted, error) {
	r, err := newSortReader(items, in, env)
	if err != nil {
		return nil, err
	}
	s := &sorted{in: in, items: items, reader: r, rows: newCollector(r.types, r.places), limit: math.MaxInt}
	return s, s.reset(env)
}

// reset prepares a new or closed sort for its input.
func (s *sorted) reset(env *Env) error {
	r := s.reader
	s.rows.truncate()
	layout := sortLayout{x: env.Expr, specs: r.specs, types: r.types, places: r.places}
	*s = sorted{
		in: s.in, items: s.items, reader: r, sortLayout: layout, rows: s.rows, limit: s.limit,
		env: env, count: env.Sorted, account: newAccount(env), workers: env.workersFor(optimization.ParallelSort),
		input: orderedInput{env: env, id: optimization.ParallelSort, in: s.in, local: r, costly: r.computesKeys()},
		large: rangeSort{sortLayout: layout},
	}
	r.usage = 0
	return nil
}

func (s *sorted) Fields() []*tipb.FieldType { return s.in.Fields() }

func (s *sorted) Close() error {
	if s.count != nil {
		s.count.Add(uint64(s.next))
		s.count = nil
	}
	err := errors.Join(s.input.team.close(), s.out.close(), s.in.Close(), closeAll(s.sources))
	s.account.close()
	return errors.Join(err, removeRuns(s.runs))
}

// AcceptMorsels is called by the function of that name.
func (s *sorted) AcceptMorsels() { s.out.accepted = true }

// keptRowsMin is the number of rows from which a lasting batch is kept instead of copied.
const keptRowsMin = 256

// take collects a batch of a sortReader.
func (s *sorted) take(ctx context.Context, b Batch, lasting bool) error {
	full := (s.rows.rows >= chunkRows(s.x) || s.rows.filled() >= sortChunkBytes) &&
		len(s.specs) > 0 && s.x.Enabled(optimization.ParallelSort)
	keep := (full || s.large.rows > 0) && lasting && b.Sel == nil && b.Rows >= expr.Threshold(s.x, keptRowsMin, 4)
	if full || keep {
		s.flush(!keep)
	}
	if s.dir != nil && !s.rows.fits(b) {
		if err := s.spill(ctx); err != nil {
			return err
		}
	}
	if s.total += b.Len(); keep {
		s.large.add(Batch{Cols: slices.Clone(b.Cols), Rows: b.Rows}, column.Size(b))
	} else if err := s.rows.add(b); err != nil {
		return err
	}
	tight, err := s.resize(s.size())
	if tight {
		return s.spill(ctx)
	}
	return err
}

// flush moves the copied rows to s.large. See collector.detach for reserve.
func (s *sorted) flush(reserve bool) {
	if rows, bytes := s.rows.rows, s.rows.bytes(); rows > 0 {
		s.large.add(Batch{Cols: arrays(s.rows.detach(reserve)), Rows: rows}, bytes)
	}
}

// collected returns the number of rows in memory.
func (s *sorted) collected() int { return s.large.rows + s.rows.rows }

// size is the memory to hold the rows and to sort them. The keys of strings take as much as those of one column.
func (s *sorted) size() int64 {
	held := s.rows.bytes() + s.ranksBytes.Load()
	if s.large.rows > 0 {
		return held + s.large.bytes + int64(2*s.collected()) + int64(s.rangesPerRound())*s.large.rangeBytes()
	}
	texts := 0
	for _, at := range s.reader.places {
		texts = max(texts, len(s.rows.out[at].Data))
	}
	return held + int64(sortRowBytes*s.rows.rows+texts)
}

// rangesPerRound returns how many ranges are sorted before their rows are returned: several for each worker, if memory permits.
func (s *sorted) rangesPerRound() int {
	const rangesPerWorker = 4
	if s.merge != nil { // a range is about a frame
		return s.fileWorkers().Width()
	}
	most := min(int64(rangesPerWorker*s.workers.Width()), int64(s.large.rangeCount()))
	return int(max(min(s.memory.Share(16, math.MaxInt64)/s.large.rangeBytes(), most), 1))
}

// roundWorkers returns the workers that have memory for a range.
func (s *sorted) roundWorkers() scheduler.Query { return s.workers.AtMost(s.rangesPerRound()) }

// sort prepares the collected rows for nextSorted.
func (s *sorted) sort(ctx context.Context) error {
	if s.large.rows > 0 {
		s.ranges = &rangeSorter{sortLayout: s.sortLayout, next: s.large.nextRange}
		_, err := s.split(ctx)
		return err
	}
	s.order = rowNumbers(s.rows.rows)
	err := sortRows(ctx, s.x, s.order, s.specs, s.rows.values())
	s.order = s.order[:min(s.limit, len(s.order))]
	return err
}

// split is rangeSort.split for all collected rows.
func (s *sorted) split(ctx context.Context) (bound []arrow.Array, err error) {
	s.usage.Record(optimization.ParallelSort)
	s.flush(false)
	return s.large.split(ctx, s.limit, s.roundWorkers())
}

// nextSorted returns copies of the next rows up to the limit, or none at the end. A small input yields at most count batches.
func (s *sorted) nextSorted(ctx context.Context, count int, shape batchShape) (batches []Batch, err error) {
	if s.ranges != nil {
		return s.ranges.sortNext(ctx, s.rangesPerRound(), s.roundWorkers(), shape)
	}
	for len(s.order) > 0 && len(batches) < count {
		n := min(shape.rows, len(s.order))
		batches, s.order = append(batches, batchOfRows(arrays(s.rows.out[:shape.columns]), s.order[:n])), s.order[n:]
	}
	return batches, nil
}

// finish orders what was collected, once there is no more.
func (s *sorted) finish(ctx context.Context) (err error) {
	s.ready = true
	if len(s.runs) == 0 {
		if err := s.sort(ctx); err != nil {
			return err
		}
		if s.large.rows > 0 {
			return s.set(min(s.size(), s.held)) // not more than take has charged, which would have spilled
		}
		return s.set(s.rows.bytes() + int64(4*s.rows.rows))
	}
	if err = s.spill(ctx); err != nil {
		return err
	}
	if err := s.mergeDown(ctx); err != nil {
		return err
	}
	return s.startMerge(s.runs)
}

func rowNumbers(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}

// output returns the next sorted rows.
func (s *sorted) output(ctx context.Context) (b Batch, err error) {
	shape := batchShape{batchRows(s.x), len(s.Fields())}
	if s.out.team == nil && s.hasManyRanges() && s.env.runsPipelines(optimization.ParallelSort) && s.roundWorkers().Width() > 1 {
		m := s.ranges.morsels(s.Fields(), s.roundWorkers().Width(), shape)
		if s.ranges = nil; s.out.start(ctx, m, s.env, optimization.ParallelSort) != nil {
			s.next = min(s.total, s.limit)
			return Batch{}, m
		}
	}
	if s.out.team != nil {
		b, err = s.out.next(ctx)
	} else {
		b, err = s.nextBatch(ctx, shape)
	}
	s.next += b.Rows
	return b, err
}

// hasManyRanges reports whether the remaining rows are worth a pipeline. The length of merged streams is unknown.
func (s *sorted) hasManyRanges() bool {
	return s.ranges != nil && len(s.batches) == 0 && max(s.total, s.next) >= parallelThreshold(s.x)
}

// nextBatch returns the next rows in memory, without a pipeline.
func (s *sorted) nextBatch(ctx context.Context, shape batchShape) (b Batch, err error) {
	if len(s.batches) == 0 {
		if s.batches, err = s.nextSorted(ctx, 1, shape); err != nil || len(s.batches) == 0 {
			return Batch{}, cmp.Or(err, io.EOF)
		}
	}
	return popBatch(&s.batches), nil
}

func batchOfRows(cols []arrow.Array, rows []int32) Batch {
	return Batch{Cols: gatherAll(make([]arrow.Array, 0, len(cols)), cols, rows), Rows: len(rows)}
}

// Lasting implements Lasting: sorted rows are copies.
func (s *sorted) Lasting() bool { return true }

// sortOp is Sort.
type sortOp struct{ *sorted }

func newSort(e *tipb.Executor, inputs []Operator, env *Env) (Operator, error) {
	s, err := newSorted(e.Sort.ByItems, inputs[0], env)
	if err != nil {
		return nil, err
	}
	return sortOp{s}, nil
}

// NewRanked sorts, and may leave out rows whose rank in their partition is beyond the limit: the partition's keys are the first items. With dense ranks, the rows that are equal
// count as one.
func NewRanked(items []*tipb.ByItem, keys int, limit uint64, dense bool, in Operator, env *Env) (Operator, error) {
	s, err := newSorted(items, in, env)
	if err != nil {
		return nil, err
	}
	if s.x.Enabled(optimization.TopNThreshold) && limit <= partitionThresholdLimitMax && keys < len(items) {
		s.ranks = rankLimit{columns: keys, limit: int(limit), distinct: dense, size: &s.ranksBytes}
	}
	s.reader.ranks, err = s.ranks.threshold(s.reader)
	return sortOp{s}, err
}

// newReader is the Stage of a sort.
func (s sortOp) newReader(w *Worker, in Operator) (Operator, error) {
	r, err := newSortReader(s.items, in, w.Env)
	if err == nil {
		r.ranks, err = s.ranks.threshold(r)
	}
	return r, err
}

func (s sortOp) Next(ctx context.Context) (Batch, error) {
	return s.consumeAndOutput(ctx, s.newReader, s.take)
}

// consumeAndOutput is Next. Its first call passes the results of the stage to take.
func (s *sorted) consumeAndOutput(ctx context.Context, stage Stage, take func(context.Context, Batch, bool) error) (Batch, error) {
	if !s.ready && s.env.hasWorkers(optimization.ParallelSort) {
		s.input.allowWorkers(s.items, stage)
	}
	for !s.ready {
		b, lasting, err := s.input.next(ctx)
		if errors.Is(err, io.EOF) {
			err = s.finish(ctx)
		} else if err == nil {
			err = take(ctx, b, lasting)
		}
		if err != nil {
			return Batch{}, err
		}
	}
	return s.output(ctx)
}
