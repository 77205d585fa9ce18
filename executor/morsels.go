package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
)

// Morsels is a parallel pipeline: a source of morsels, and the streaming operators that each worker applies to them.
//
// An operator returns it from Next in place of an error, but only to a consumer that has called AcceptMorsels. It stands for the
// operator's next rows. The consumer either adds a stage and returns it in turn, or runs it to its end with a workerTeam. Then it
// calls Next again, which returns any further rows, or the error that has ended the source.
type Morsels struct {
	fields []*tipb.FieldType // of the source
	// next returns the next morsel in the order of rows, or io.EOF. Only the statement's goroutine calls it, so it may block.
	next func(context.Context) (morsel, error)
	// at replaces next for a source in memory. It is called for the numbers 0, 1, 2 and so on until it returns false, by one worker
	// at a time. The workers then do not depend on the statement's goroutine.
	at     func(number int) (morsel, bool)
	stages []Stage
	// width, if not 0, bounds the morsels that are in progress.
	width int
	// kept says that the consumer holds the results in memory anyway, so that morsels may buffer many more of them.
	kept bool
	// anyOrder lets the results of a morsel overtake those of earlier ones.
	anyOrder bool
	// dense has the workers copy the selected rows of each result.
	dense bool
	// scans says that the operators of the morsels are Scans, whose batches need not be lasting.
	scans bool
	// explain, if not nil, is called by the statement's goroutine with the error of a morsel, and returns the one to report.
	explain func(context.Context, error) error
	// slot, if not nil, is yielded between the steps of the statement's goroutine, in place of Env.Slot.
	slot *scheduler.Slot
	// columns, if not nil, are the only ones that the consumer reads.
	columns []uint32
	// ended, if not nil, is called by the statement's goroutine once no worker runs, also after an error.
	ended func()
}

// morsel is a part of a source's rows.
type morsel struct {
	// open runs on a worker. The operator must not block, and its batches must be lasting unless Morsels.scans is set.
	open func(w *Worker) (Operator, error)
	// bytes is the memory that the morsel holds until it is done, unless its source accounts for that.
	bytes int64
}

// Stage builds a worker's copy of a streaming operator. The copy must pass on an error of its input, and continue at the next call.
// It must not hold back rows, and is never closed. Several workers may call it at a time.
type Stage func(w *Worker, in Operator) (Operator, error)

// Error implements error. Users see it only if an operator fails to handle what it has accepted.
func (*Morsels) Error() string { return "executor: a parallel pipeline was not run" }

// Then appends a stage.
func (m *Morsels) Then(s Stage) { m.stages = append(m.stages, s) }

// numberedMorsels returns a pipeline of n morsels, numbered from 0.
func numberedMorsels(fields []*tipb.FieldType, n int, open func(w *Worker, number int) (Operator, error)) *Morsels {
	m := morsel{open: func(w *Worker) (Operator, error) { return open(w, w.morsel) }}
	return &Morsels{fields: fields, at: func(number int) (morsel, bool) { return m, number < n }}
}

// ScanMorsels returns a pipeline of Scans for the request that has the slot. Each has the estimated size of its largest batch in
// batchBytes. It calls ended once no worker runs.
func ScanMorsels(
	fields []*tipb.FieldType, slot *scheduler.Slot, batchBytes []int64, open func(*Worker, int) (Operator, error), ended func(),
) *Morsels {
	m := numberedMorsels(fields, len(batchBytes), open)
	numbered := m.at
	m.scans, m.slot, m.ended, m.at = true, slot, ended, func(number int) (morsel, bool) {
		next, ok := numbered(number)
		if ok {
			next.bytes = max(batchCopies*batchBytes[number]-workerBytes, 0)
		}
		return next, ok
	}
	return m
}

// Run runs the pipeline. It passes the given columns of the rows to use in any order, in dense batches that use owns.
func (m *Morsels) Run(ctx context.Context, env *Env, columns []uint32, use func(Batch) error) error {
	m.anyOrder, m.dense, m.columns = true, true, append([]uint32{}, columns...)
	team := newWorkerTeam(ctx, m, env)
	return errors.Join(eachBatch(ctx, team.next, use), team.close())
}

// AsMorsels returns the pipeline that Next has returned as err, or nil.
func AsMorsels(err error) *Morsels {
	m, _ := err.(*Morsels) //nolint:errorlint // it is never wrapped, and this runs for every statement
	return m
}

// WithStage returns err, which has one more stage if it is a pipeline.
func WithStage(err error, s Stage) error {
	if m := AsMorsels(err); m != nil {
		m.Then(s)
	}
	return err
}

// AcceptMorsels declares that the consumer of op handles Morsels. Call it just before the first batch: the reuse of an operator
// revokes it.
func AcceptMorsels(op Operator) {
	if p, ok := op.(interface{ AcceptMorsels() }); ok {
		p.AcceptMorsels()
	}
}

// isSerialExpr reports whether workers must not evaluate e. A volatile expression needs the order of rows. Long generated strings
// are not charged, so each worker would add a whole batch of them to the query's memory.
func isSerialExpr(e *tipb.Expr) bool { return expr.IsVolatile(e) || hasLongGenerator(e, expr.MaxDepth) }

func anySerialExpr(lists ...[]*tipb.Expr) bool {
	return slices.ContainsFunc(lists, func(list []*tipb.Expr) bool { return slices.ContainsFunc(list, isSerialExpr) })
}

// parallelMinRows is the number of rows that an operator processes serially before it starts workers.
const parallelMinRows = 32 << 10

// parallelThreshold returns parallelMinRows, or its lowered value.
func parallelThreshold(x *expr.Context) int {
	return expr.Threshold(x, parallelMinRows, loweredBatchRows)
}

// batchSource makes morsels of the batches of any operator, which stays on the statement's goroutine. The zero value is ready.
type batchSource struct{ err error } // that has ended the last pipeline

// next is in.Next, for the owner of the source.
func (s *batchSource) next(ctx context.Context, in Operator) (Batch, error) {
	if err := s.takeError(); err != nil {
		return Batch{}, err
	}
	return in.Next(ctx)
}

func (s *batchSource) takeError() (err error) {
	err, s.err = s.err, nil
	return err
}

// morsels returns the remaining batches of in, up to its first error, which next then returns. in must not return encoded columns
// unless its batches are lasting.
func (s *batchSource) morsels(in Operator) *Morsels {
	fields := in.Fields()
	return &Morsels{fields: fields, next: func(ctx context.Context) (m morsel, err error) {
		var b Batch
		if b, s.err = s.next(ctx, in); s.err != nil {
			return m, io.EOF
		}
		b = retain(b, in)
		return morsel{bytes: column.Size(b), open: func(*Worker) (Operator, error) { return NewValues(fields, b), nil }}, nil
	}}
}

// Lasting is implemented by operators whose columns can stay valid after the next call of Next. The batches of other operators must
// be copied before they are passed to another goroutine.
type Lasting interface{ Lasting() bool }

// IsLasting reports whether the last batch of op stays valid.
func IsLasting(op Operator) bool {
	l, ok := op.(Lasting)
	return ok && l.Lasting()
}

// retain returns a batch with the rows of b, the last batch of op, that stays valid.
func retain(b Batch, op Operator) Batch {
	b.Cols = slices.Clone(b.Cols)
	if IsLasting(op) {
		b.Sel = slices.Clone(b.Sel)
		return b
	}
	for i, c := range b.Cols {
		if column.IsEncoded(c) {
			b.Cols[i] = column.Plain(c, nil, b.Sel)
		}
	}
	return column.Compact(b)
}

// retainDense is retain for a consumer that needs a dense batch.
func retainDense(b Batch, op Operator) Batch {
	if b = retain(b, op); b.Sel != nil {
		return column.Compact(b)
	}
	return b
}

// parallelOutput is the part of an operator that returns a pipeline's rows: as Morsels if the consumer accepts them, and otherwise
// as batches in the order of the morsels.
type parallelOutput struct {
	accepted bool
	team     *workerTeam // nil unless it runs a pipeline
}

// start returns the error with which Next hands m over. If that is nil, next returns the rows.
func (o *parallelOutput) start(ctx context.Context, m *Morsels, env *Env, id optimization.ID) error {
	if id.Applied(); o.accepted {
		return m
	}
	o.team = newWorkerTeam(ctx, m, env)
	return nil
}

// next returns the next batch of the pipeline that is running, or io.EOF.
func (o *parallelOutput) next(ctx context.Context) (Batch, error) {
	if o.team == nil {
		return Batch{}, io.EOF
	}
	b, err := o.team.next(ctx)
	if errors.Is(err, io.EOF) {
		err = cmp.Or(o.close(), io.EOF)
	}
	return b, err
}

func (o *parallelOutput) close() error {
	t := o.team
	o.team = nil
	return t.close()
}

// ParallelReader is for a consumer that keeps the rows of an operator. It runs the operator's pipelines to their last stage, so
// that the workers also copy the batches.
type ParallelReader struct {
	Operator
	env *Env
	out parallelOutput
}

// ReadInParallel wraps op before its first batch.
func ReadInParallel(op Operator, env *Env) ParallelReader {
	AcceptMorsels(op)
	return ParallelReader{Operator: op, env: env}
}

// AcceptMorsels may be called at any time. A pipeline that is running continues to return batches.
func (r *ParallelReader) AcceptMorsels() { r.out.accepted = true }

// Lasting implements Lasting.
func (r *ParallelReader) Lasting() bool { return r.out.team != nil || IsLasting(r.Operator) }

// Next implements Operator.
func (r *ParallelReader) Next(ctx context.Context) (Batch, error) {
	for {
		if b, err := r.out.next(ctx); !errors.Is(err, io.EOF) {
			return b, err
		}
		b, err := r.Operator.Next(ctx)
		m := AsMorsels(err)
		if m == nil || r.out.accepted {
			return b, err
		}
		m.kept, m.dense = true, true
		r.out.team = newWorkerTeam(ctx, m, r.env)
	}
}

func (r *ParallelReader) stop() error { return r.out.close() }

// Close implements Operator.
func (r *ParallelReader) Close() error { return errors.Join(r.stop(), r.Operator.Close()) }
