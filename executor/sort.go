package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

// sorted is what Sort and TopN share: rows collected, ordered, and put out batch by batch. When memory is tight the rows at
// hand are ordered and go to a file; in the end the files are merged.
type sorted struct {
	in    Operator
	x     *expr.Context
	usage optimization.Usage
	specs []sortSpec
	rows  *collector // all rows of a small input, or the last chunk of a large one
	large rangeSort  // the other chunks
	// inChunks is false if rows is to hold an input of any size.
	inChunks bool
	limit    int                 // how many of the first rows are wanted
	keys     int                 // of specs: those of the partition that bar is about
	bar      *partitionThreshold // nil: all rows are wanted
	order    []int32             // the sorted rows of a small input that have not been copied
	batches  []Batch             // sorted rows that have not been returned
	// ahead sorts the next ranges into following while batches are returned. It then owns large.
	ahead     background
	following []Batch
	next      int // the number of returned rows
	ready     bool
	runs      []*spill.Run
	marks     []frameMark // of the runs, for a TopN
	merge     *merger     // of the runs
	workers   scheduler.Query
	count     *atomic.Uint64 // see Env.Sorted; nil after Close
	account
}

func newSorted(items []*tipb.ByItem, in Operator, env *Env) (*sorted, error) {
	exprs, err := itemExprs(items)
	if err != nil {
		return nil, err
	}
	compiled, err := compileAll(exprs, in.Fields(), env)
	if err != nil {
		return nil, err
	}
	specs, err := newSortSpecs(items, typesOf(compiled))
	if err != nil {
		return nil, err
	}
	rows := newCollector(in.Fields(), compiled, columnRefs(exprs, len(in.Fields())))
	s := &sorted{in: in, specs: specs, rows: rows, limit: math.MaxInt}
	return s, s.reset(env)
}

// reset prepares a new or closed sort for its input.
func (s *sorted) reset(env *Env) error {
	specs, rows := s.specs, s.rows
	rows.truncate()
	*s = sorted{in: s.in, x: env.Expr, specs: specs, rows: rows, limit: s.limit, count: env.Sorted, account: newAccount(env)}
	if env.Expr.Enabled(optimization.ParallelSort) {
		s.workers = env.Parallel
		s.inChunks, s.large = len(specs) > 0, rangeSort{x: env.Expr, specs: specs, places: rows.places}
	}
	return nil
}

func itemExprs(items []*tipb.ByItem) ([]*tipb.Expr, error) {
	exprs := make([]*tipb.Expr, len(items))
	for i, item := range items {
		if exprs[i] = item.Expr; item.Expr == nil {
			return nil, &UnsupportedError{What: "ORDER BY without an expression"}
		}
	}
	return exprs, nil
}

func (s *sorted) Fields() []*tipb.FieldType { return s.in.Fields() }

func (s *sorted) Close() error {
	if s.count != nil {
		s.count.Add(uint64(s.next))
		s.count = nil
	}
	_ = s.ahead.wait() // concerns rows that are not needed
	s.account.close()
	err := s.in.Close()
	if s.merge != nil {
		err = errors.Join(err, s.merge.close())
	}
	return errors.Join(err, removeRuns(s.runs))
}

// take keeps the rows of b that sel lists; the collector's eval has seen b.
func (s *sorted) take(ctx context.Context, b Batch, sel []int32) error {
	if s.inChunks && (s.rows.rows >= expr.Threshold(s.x, sortChunkRows, 2*loweredBatchRows) || s.rows.filled() >= sortChunkBytes) {
		s.large.add(s.rows.detach(true))
	}
	if s.dir != nil && !s.rows.fits(b) {
		if err := s.spill(ctx); err != nil {
			return err
		}
	}
	if err := s.rows.add(b, sel); err != nil {
		return err
	}
	tight, err := s.resize(s.size())
	if tight {
		return s.spill(ctx)
	}
	return err
}

// collected returns the number of rows in memory.
func (s *sorted) collected() int { return s.large.rows + s.rows.rows }

// size is the memory to hold the rows and to sort them. The keys of strings take as much as those of one column.
func (s *sorted) size() int64 {
	held := s.rows.bytes() + s.bar.bytes()
	if s.large.rows > 0 {
		return held + s.large.bytes + int64(2*s.collected()) + int64(s.rangesPerRound())*s.large.rangeBytes()
	}
	texts := 0
	for _, at := range s.rows.places {
		texts = max(texts, len(s.rows.out[at].Data))
	}
	return held + int64(sortRowBytes*s.rows.rows+texts)
}

// rangesPerRound returns how many ranges are sorted before their rows are returned: several for each worker, if memory permits.
func (s *sorted) rangesPerRound() int {
	const rangesPerWorker = 4
	most := min(int64(rangesPerWorker*s.workers.Width()), int64(s.large.rangeCount()))
	return int(max(min(s.memory.Share(16, math.MaxInt64)/s.large.rangeBytes(), most), 1))
}

// roundWorkers returns the workers that have memory for a range.
func (s *sorted) roundWorkers() scheduler.Query { return s.workers.AtMost(s.rangesPerRound()) }

// sort prepares the collected rows for nextSorted.
func (s *sorted) sort(ctx context.Context) error {
	if s.large.rows > 0 {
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
	if s.rows.rows > 0 {
		s.large.add(s.rows.detach(false))
	}
	return s.large.split(ctx, s.limit, s.roundWorkers())
}

// nextSorted returns copies of the next rows up to the limit, or none at the end. A small input yields at most count batches.
func (s *sorted) nextSorted(ctx context.Context, count int, shape batchShape) (batches []Batch, err error) {
	if s.large.rows > 0 {
		return s.large.sortNext(ctx, s.rangesPerRound(), s.roundWorkers(), shape)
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
	s.runs, err = mergeDown(ctx, s.runs, s.layout(), s.fanIn())
	if err != nil {
		return err
	}
	s.merge, err = newMerger(s.runs, s.layout())
	return err
}

func rowNumbers(n int) []int32 {
	rows := make([]int32, n)
	for i := range rows {
		rows[i] = int32(i)
	}
	return rows
}

// output puts out the next ordered rows.
func (s *sorted) output(ctx context.Context) (Batch, error) {
	if s.merge != nil {
		if err := checkpoint(ctx); err != nil {
			return Batch{}, err
		}
		b, err := s.merge.nextBatch(min(batchRows(s.x), s.limit-s.next))
		if err != nil {
			return Batch{}, err
		}
		s.next += b.Rows
		b.Cols = b.Cols[:s.rows.inputs]
		return b, nil
	}
	if len(s.batches) == 0 {
		if err := s.refill(ctx); err != nil {
			return Batch{}, err
		}
		if len(s.batches) == 0 {
			return Batch{}, io.EOF
		}
	}
	b := s.batches[0]
	s.batches[0], s.batches, s.next = Batch{}, s.batches[1:], s.next+b.Rows
	return b, nil
}

// refill sets s.batches. With several workers, it begins to sort the following rows, which overlaps with the work of the consumer.
func (s *sorted) refill(ctx context.Context) (err error) {
	shape := batchShape{batchRows(s.x), s.rows.inputs}
	if s.ahead.done == nil {
		s.batches, err = s.nextSorted(ctx, 1, shape)
	} else {
		err = errors.Join(s.ahead.wait(), checkpoint(ctx))
		s.batches, s.following = s.following, nil
	}
	if err == nil && s.overlaps(s.x, s.workers.Width()) && s.large.next < len(s.large.wanted) {
		count := (s.rangesPerRound() + 1) / 2 // two rounds share the memory
		s.ahead.start(func() (err error) {
			s.following, err = s.large.sortNext(context.WithoutCancel(ctx), count, s.workers, shape) // ctx may end with this call
			return err
		})
	}
	return err
}

func batchOfRows(cols []arrow.Array, rows []int32) Batch {
	return Batch{Cols: gatherAll(make([]arrow.Array, 0, len(cols)), cols, rows), Rows: len(rows)}
}

// Lasting implements Lasting: rows from memory are copies.
func (s *sorted) Lasting() bool { return s.ready && s.merge == nil }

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
	s.expectFirst(keys, limit, dense)
	return sortOp{s}, nil
}

// expectFirst has the sort leave out what it can of the rows beyond a limit in each partition.
func (s *sorted) expectFirst(keys int, limit uint64, dense bool) {
	if !s.x.Enabled(optimization.TopNThreshold) {
		return
	}
	types := make([]*tipb.FieldType, keys)
	for i := range types {
		types[i] = s.specs[i].ft
	}
	s.keys, s.bar = keys, newPartitionThreshold(s.x, types, len(s.specs)-keys, limit, dense)
}

func (s sortOp) Next(ctx context.Context) (Batch, error) {
	if !s.ready {
		if err := s.consume(ctx); err != nil {
			return Batch{}, err
		}
	}
	return s.output(ctx)
}

func (s sortOp) consume(ctx context.Context) error {
	for {
		b, err := s.in.Next(ctx)
		if err == io.EOF {
			return s.finish(ctx)
		}
		if err != nil {
			return err
		}
		if err := s.rows.eval(b); err != nil {
			return err
		}
		if err := s.take(ctx, b, s.wanted(b)); err != nil {
			return err
		}
	}
}

// wanted selects the rows of b that may be among those wanted of each partition; the collector's eval has seen b.
func (s *sorted) wanted(b Batch) []int32 {
	if s.bar == nil {
		return b.Sel
	}
	rows, goOn := s.bar.filter(b, s.rows.evals[:s.keys], &s.specs[s.keys], s.rows.evals[s.keys])
	if rows != nil && len(rows) < b.Len() {
		s.usage.Record(optimization.TopNThreshold)
	}
	if !goOn {
		s.bar = nil
	}
	return rows
}
