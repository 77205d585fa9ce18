package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/optimization"
)

// passFactor is how many rows go straight to the files for each row of a table that has not reduced them.
const passFactor = 8

// noteSpill decides what happens to the next input rows, after tables with so many groups were spilled. If these were nearly as
// many as their rows, a new table would only repeat the work of the final merge. The rows then bypass it for a while, each as the
// state of a group (optimization.SingletonBypass).
func (a *aggregation) noteSpill(groups int) {
	if 2*groups > a.tableRows && a.plan.partitionable() && a.plan.env.Expr.Enabled(optimization.SingletonBypass) {
		a.passRows = passFactor * a.tableRows
	}
	a.tableRows = 0
}

// passToFiles spills dense input rows without grouping them.
func (a *aggregation) passToFiles(cols []arrow.Array, rows int) error {
	a.usage.Record(optimization.SingletonBypass)
	a.passRows -= rows
	b, err := a.plan.ungrouped(Batch{Cols: cols, Rows: rows}, true)
	if err != nil {
		return err
	}
	if err := a.parts.add(b, b.Cols[len(b.Cols)-a.plan.groupBy:]); err != nil {
		return err
	}
	_, err = a.resize(a.bytes()) // nothing is left to spill
	return err
}

// mergeWorkers returns how many of the pending files can be merged at a time (optimization.ParallelAggregation).
func (a *aggregation) mergeWorkers() int {
	const bytesPerGroup = 32 // of a table, beside keys and states
	if a.isWorker || a.state == nil || !a.plan.partitionable() {
		return 0
	}
	largest := int64(1)
	for _, p := range a.pending {
		largest = max(largest, p.run.RawBytes()*3/2+bytesPerGroup*p.run.Rows())
	}
	workers := a.plan.env.pipelineWidth(optimization.ParallelAggregation)
	return int(min(int64(min(workers, len(a.pending))), a.memory.Share(spillAbove, math.MaxInt64)/largest))
}

// startMergers hands the pending files to workers.
func (a *aggregation) startMergers(ctx context.Context, workers int) error {
	a.usage.Record(optimization.ParallelAggregation)
	a.table, a.next = &groupTable{}, 0
	a.mergers = newWorkerPool(ctx, workers, mergedAhead, a.nextMergeJob)
	return a.set(0)
}

// mergedAhead is the number of result batches that a worker may buffer.
const mergedAhead = 16

// nextMergeJob returns the job that merges the last pending file, and removes it. The job has an aggregation of its own, which
// splits the file further if its groups do not fit after all.
func (a *aggregation) nextMergeJob(context.Context) (poolJob, error) {
	if len(a.pending) == 0 {
		return nil, io.EOF
	}
	last := len(a.pending) - 1
	own := &aggregation{
		in: NewValues(nil), plan: a.plan, state: a.state, table: &groupTable{}, ready: true, isWorker: true,
		pending: slices.Clone(a.pending[last:]), account: account{memory: a.memory, dir: a.dir},
	}
	a.pending = a.pending[:last]
	return func(ctx context.Context, _ int, emit func(Batch) error) (err error) {
		defer func() { err = errors.Join(err, own.Close()) }()
		return emitAll(ctx, own, func(b Batch) Batch { return b }, emit)
	}, nil
}

func (e *Env) pipelineWidth(id optimization.ID) int {
	if !e.runsPipelines(id) {
		return 1
	}
	return e.Parallel.Width()
}
