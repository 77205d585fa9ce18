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
	"github.com/scree-db/scree/executor/spill"
)

// sorted is what Sort and TopN share: rows collected, ordered, and put out batch by batch. When memory is tight the rows at
// hand are ordered and go to a file; in the end the files are merged.
type sorted struct {
	in    Operator
	x     *expr.Context
	usage optimization.Usage
	specs []sortSpec
	rows  *collector
	limit int                 // how many of the first rows are wanted
	keys  int                 // of specs: those of the partition that bar is about
	bar   *partitionThreshold // nil: all rows are wanted
	order []int32             // nil: not sorted yet
	next  int                 // of order, or of the merged rows
	ready bool
	runs  []*spill.Run
	marks []frameMark // of the runs, for a TopN
	merge *merger     // of the runs
	team  *workerPool // that copies the rows in their order; nil: this goroutine does
	// workers is how many goroutines may sort, beside those that help gives.
	workers int
	help    func() (done func())
	count   *atomic.Uint64 // see Env.Sorted; nil after Close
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
	s := &sorted{in: in, x: env.Expr, specs: specs, rows: rows, limit: math.MaxInt, count: env.Sorted, account: newAccount(env)}
	if env.Expr.Enabled(optimization.ParallelSort) {
		s.workers, s.help = env.Workers, env.Help
	}
	return s, nil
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
	s.team.stop()
	if s.count != nil {
		s.count.Add(uint64(s.next))
		s.count = nil
	}
	s.account.close()
	err := s.in.Close()
	if s.merge != nil {
		err = errors.Join(err, s.merge.close())
	}
	return errors.Join(err, removeRuns(s.runs))
}

// take keeps the rows of b that sel lists; the collector's eval has seen b.
func (s *sorted) take(ctx context.Context, b Batch, sel []int32) error {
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

// size is the memory to hold the rows and to sort them: words and row numbers take some 48 bytes a row, and the keys of strings as much as those of one column.
func (s *sorted) size() int64 {
	texts := 0
	for _, at := range s.rows.places {
		texts = max(texts, len(s.rows.out[at].Data))
	}
	return s.rows.bytes() + int64(48*s.rows.rows+texts) + s.bar.bytes()
}

// sort makes the order of the collected rows.
func (s *sorted) sort(ctx context.Context) error {
	s.order = rowNumbers(s.rows.rows)
	workers := max(s.workers, 1)
	if len(s.order) < expr.Threshold(s.x, parallelSortMin, 2*loweredBatchRows) {
		workers = 1
	} else if s.help != nil {
		for done := s.help(); done != nil; done = s.help() {
			defer done()
			workers++
		}
	}
	if workers == 1 {
		return sortRows(ctx, s.x, s.order, s.specs, s.rows.values())
	}
	s.usage.Record(optimization.ParallelSort)
	return parallelSort(ctx, s.x, s.order, s.specs, s.rows.values(), workers)
}

// finish orders what was collected, once there is no more.
func (s *sorted) finish(ctx context.Context) (err error) {
	s.ready = true
	if len(s.runs) == 0 {
		if err := s.sort(ctx); err != nil {
			return err
		}
		return s.set(s.rows.bytes() + int64(4*len(s.order)))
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
		if err := ctx.Err(); err != nil {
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
	if s.team == nil && s.workers > 1 && s.next >= parallelThreshold(s.x) {
		s.team = newWorkerPool(ctx, min(s.workers, copiersMax), 1, s.nextJob)
	}
	if s.team != nil {
		return s.team.nextBatch(ctx)
	}
	rows := s.nextOrdered()
	if len(rows) == 0 {
		return Batch{}, io.EOF
	}
	return batchOfRows(s.rows.columns(), rows), nil
}

// copiersMax is how many goroutines copy sorted rows, which lie anywhere in memory: more would wait for the reader.
const copiersMax = 4

func (s *sorted) nextOrdered() []int32 {
	rows := s.order[s.next:min(s.next+batchRows(s.x), s.limit, len(s.order))]
	s.next += len(rows)
	return rows
}

// nextJob is to copy the rows of a batch.
func (s *sorted) nextJob(context.Context) (poolJob, error) {
	cols, rows := s.rows.columns(), s.nextOrdered()
	if len(rows) == 0 {
		return nil, io.EOF
	}
	return func(_ context.Context, _ int, put func(Batch) error) error { return put(batchOfRows(cols, rows)) }, nil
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
	if len(rows) < b.Len() {
		s.usage.Record(optimization.TopNThreshold)
	}
	if !goOn {
		s.bar = nil
	}
	return rows
}
