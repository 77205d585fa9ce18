// Package executor has the vectorized operators. It knows tipb and Arrow, not where rows come from: leaves are handed in.
//
// Build turns a tree of tipb executors into a tree of operators; Tree makes such a tree of a DAG's list. Rows flow as
// batches (package column), pulled from the root by Next:
//
//	scan -> Selection -> Projection -> Aggregation, TopN, Sort, Limit, Window, Join ...
//
// A Selection marks rows instead of copying them; an operator that keeps rows copies what is marked. Memory that grows
// with the input is charged to the query's Memory; Sort, Aggregation, Window and Join put rows into files (package spill)
// before it is used up.
//
// # Parallelism
//
// Blocking operators cut the tree into pipelines. Each begins serially, and continues as Morsels once its input is large:
//
//	statement's goroutine    workers, run by package scheduler                      statement's goroutine
//
//	                      /- morsel -> Selection -> Join probe -> local sink -\
//	source of morsels ------ morsel -> Selection -> Join probe -> local sink ---- partitions or ranges: the next source
//	                      \- morsel -> Selection -> Join probe -> local sink -/
//
// A source is the batches of any operator, or the output of a blocking one. docs/internals/execution.md has the design.
package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

// Batch is column.Batch.
type Batch = column.Batch

// Operator produces batches. One goroutine at a time calls it; a batch is valid until the next call of Next or Close;
// io.EOF ends. Batches are never empty of selected rows. Close may be called at any time, once.
type Operator interface {
	Fields() []*tipb.FieldType
	Next(ctx context.Context) (Batch, error)
	Close() error
}

// Env is what operators of one query share.
type Env struct {
	Expr *expr.Context
	// Partial makes every aggregation emit partial state whatever its mode says: what a store does for its clients.
	Partial bool
	// Repeats allows partial results to have a group more than once: who reads them merges them with others in any case.
	Repeats bool
	// Memory accounts for hash tables, sort runs and the like; nil is unbounded.
	Memory *Memory
	// Stats, when not nil, collects one entry per executor, keyed by the executor's pointer.
	Stats *Stats
	// Spill is where sorts, aggregations and joins put rows once half of Memory is used; nil: they fail at its limit.
	Spill *spill.Dir
	// Parallel is the query's share of the idle cores. The zero value keeps all work on the caller's goroutine.
	Parallel scheduler.Query
	// Slot, if not nil, is that of the goroutine that runs the operators. They release it while they wait for other requests.
	Slot *scheduler.Slot
	// Sequential forbids operators to read their input ahead for a parallel pipeline. They still join one that a leaf has started, and
	// loops over rows in memory may use Parallel.
	Sequential bool
	// Progress may be nil.
	Progress ScanProgress
	// Withhold, if not nil, is told when an operator begins (1) and ceases (-1) to hold back rows of its last input batch. Meanwhile
	// the output does not cover all that the scan has read.
	Withhold func(delta int32)
	// Sorted, if not nil, counts the rows that sorts have returned. A sort adds its rows when it is closed.
	Sorted *atomic.Uint64
	// SortKeys, if not nil, is shown the first ORDER BY column of each batch that a TopN reads.
	SortKeys func(keys arrow.Array, b Batch)

	inWorker bool // see forWorker
}

// UnsupportedError names a part of a plan that no operator runs.
type UnsupportedError struct{ What string }

func (e *UnsupportedError) Error() string { return "plan is not supported: " + e.What }

// compileAll compiles expressions over input columns of the given types.
func compileAll(exprs []*tipb.Expr, input []*tipb.FieldType, env *Env) ([]expr.Expr, error) {
	out := make([]expr.Expr, len(exprs))
	for i, e := range exprs {
		var err error
		if out[i], err = expr.Compile(e, input, env.Expr); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// typesOf are the result types of expressions.
func typesOf(exprs []expr.Expr) []*tipb.FieldType {
	types := make([]*tipb.FieldType, len(exprs))
	for i, e := range exprs {
		types[i] = e.Type()
	}
	return types
}

// loweredBatchRows is the unit of lowered size thresholds: a small input then has several batches.
const loweredBatchRows = optimization.DefaultBatchRows

// batchRows returns the maximum number of rows in the batches that an operator produces.
func batchRows(x *expr.Context) int { return x.BatchRows() }

// UseScheduler sets Parallel, once Expr is set. If size thresholds are lowered, an optimization.Variation may replace it.
func (e *Env) UseScheduler(q scheduler.Query) {
	if e.Parallel = q; e.Expr.Enabled(optimization.SizeThresholds) {
		return
	}
	if n := optimization.CurrentVariation().Workers; n > 0 {
		e.Parallel.Scheduler, e.Parallel.Workers = scheduler.New(scheduler.Options{Cores: n}), n
	}
}

// workersFor returns the workers that a parallel fast path may use: only the caller if it is disabled.
func (e *Env) workersFor(id optimization.ID) scheduler.Query {
	if !e.Expr.Enabled(id) {
		return scheduler.Query{}
	}
	return e.Parallel
}

// workersWithin returns as many workers as the query's memory allows if each needs so many bytes, but at least two.
func (e *Env) workersWithin(bytes int64) scheduler.Query {
	return e.Parallel.AtMost(int(max(min(e.Memory.Share(1, math.MaxInt64)/bytes, math.MaxInt32), 2)))
}

// hasWorkers reports whether the operator of a parallel fast path may join a parallel pipeline.
func (e *Env) hasWorkers(id optimization.ID) bool { return e.workersFor(id).Width() > 1 }

// runsPipelines reports whether it may also start one.
func (e *Env) runsPipelines(id optimization.ID) bool { return !e.Sequential && e.hasWorkers(id) }

// lazyScan returns op as a scan whose columns are decoded on demand, if it is one and late materialization is enabled.
func (e *Env) lazyScan(op Operator) (Scan, bool) {
	scan, ok := op.(Scan)
	return scan, ok && e.Expr.Enabled(optimization.LateMaterialization)
}

// readLazily has exprs load their columns from in, and returns that, if it is a lazyScan. Otherwise it allows encoded columns.
func readLazily(in Operator, exprs []expr.Expr, env *Env) Scan {
	scan, ok := env.lazyScan(in)
	if !ok {
		AllowEncoded(in)
		return nil
	}
	for _, x := range exprs {
		x.LoadFrom(scan)
	}
	return scan
}

// EachBatch calls f with each remaining batch of op, until one of them fails. It does not close op.
func EachBatch(ctx context.Context, op Operator, f func(Batch) error) error {
	return eachBatch(ctx, op.Next, f)
}

func eachBatch(ctx context.Context, next func(context.Context) (Batch, error), f func(Batch) error) error {
	for {
		b, err := next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = f(b)
		}
		if err != nil {
			return err
		}
	}
}

// Drain reads and drops the remaining batches of op. It does not close op.
func Drain(ctx context.Context, op Operator) error {
	return EachBatch(ctx, op, func(Batch) error { return nil })
}
