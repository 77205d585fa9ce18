package executor

import (
	"context"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// parallelProbe implements the parallel probe phase of a hash join (optimization.ParallelJoin). Each job is one probe batch, and
// the results keep the order of a serial join.
//
//	probe input -> workerPool[one hashJoin per worker, over the shared table] -> reader
//
// See hashJoin.shouldParallelize for the precondition. The join's goroutine owns the struct and reads in. The hash table is shared
// and read-only. Worker i owns workers[i] while it runs a job, so gatherStates and collectWarnings require that no job is in
// progress.
type parallelProbe struct {
	*workerPool
	in       Operator
	stable   bool // batches of in stay valid without a copy
	workers  []probeWorker
	warnings *expr.Warnings // receives the workers' warnings
}

// probeWorker is the private join of one worker, and its probe input.
type probeWorker struct {
	*hashJoin
	source *singleBatchSource
}

// joinOutputs is the number of result batches that a job may buffer.
const joinOutputs = 2

// shouldParallelize reports whether to start a parallelProbe now. The join must have probed many rows, have keys or a range index,
// and have no volatile expression and no build-side condition. Its probe side must not be a scan that decodes columns on demand.
// A nullAwareIndex cannot be shared.
func (j *hashJoin) shouldParallelize() bool {
	workers := j.env.workersFor(optimization.ParallelJoin)
	if j.team != nil || workers < 2 || j.probed < parallelThreshold(j.env.Expr) || j.probe.scan != nil || j.index != nil {
		return false
	}
	d := j.desc
	volatile := slices.ContainsFunc(slices.Concat(d.LeftJoinKeys, d.RightJoinKeys,
		d.LeftConditions, d.RightConditions, d.OtherConditions, d.OtherEqConditionsFromIn),
		expr.IsVolatile)
	return !volatile && j.build.filter == nil && (j.build.grouper != nil || j.build.shortcut != nil)
}

func newParallelProbe(ctx context.Context, j *hashJoin) (*parallelProbe, error) {
	t := &parallelProbe{in: j.probe.in, stable: hasStableBatches(j.probe.in), warnings: j.env.Expr.Warnings}
	for range j.env.Workers {
		m, err := j.newProbeWorker(ctx)
		if err != nil {
			return nil, err
		}
		t.workers = append(t.workers, m)
	}
	optimization.ParallelJoin.Applied()
	t.workerPool = newWorkerPool(ctx, len(t.workers), joinOutputs, t.nextJob)
	return t, nil
}

// newProbeWorker returns a join that shares the hash table of j.
func (j *hashJoin) newProbeWorker(ctx context.Context) (probeWorker, error) {
	table := j.build.joinTable
	shared := &Broadcast{fields: j.build.in.Fields(), table: &table}
	source := &singleBatchSource{fields: j.probe.in.Fields()}
	inputs := []Operator{source, shared.Source()}
	if j.buildLeft {
		slices.Reverse(inputs)
	}
	w, err := newHashJoin(j.desc, inputs, j.env.forWorker())
	if err != nil {
		return probeWorker{}, err
	}
	w.member = true
	w.build.elsewhere = j.build.elsewhere
	w.output.need, w.output.lazy, w.output.apart = j.output.need, j.output.lazy, true
	return probeWorker{w, source}, w.prepare(ctx)
}

// nextJob reads the next probe batch and returns the job that joins it.
func (t *parallelProbe) nextJob(ctx context.Context) (poolJob, error) {
	b, err := t.in.Next(ctx)
	if err != nil {
		return nil, err
	}
	if !t.stable {
		b = column.Compact(b)
	}
	return func(ctx context.Context, worker int, emit func(Batch) error) error {
		m := t.workers[worker]
		m.source.batch = &b
		defer func() { m.done = false }() // let the join accept the next batch
		return emitAll(ctx, m.hashJoin, withOwnSelection, emit)
	}, nil
}

func withOwnSelection(b Batch) Batch {
	b.Sel = slices.Clone(b.Sel)
	return b
}

// gatherStates merges the workers' match flags of the build rows into all. Call it after the last batch.
func (t *parallelProbe) gatherStates(all []rowState) {
	for _, m := range t.workers {
		for row, s := range m.builtState {
			all[row] |= s
		}
	}
}

// stop ends the workers and collects their warnings.
func (t *parallelProbe) stop() {
	if t == nil {
		return
	}
	t.workerPool.stop()
	t.collectWarnings()
}

func (t *parallelProbe) collectWarnings() {
	for _, m := range t.workers {
		collectWarnings(t.warnings, m.env)
	}
}

// singleBatchSource returns its batch once, and then io.EOF until it is assigned another.
type singleBatchSource struct {
	fields []*tipb.FieldType
	batch  *Batch
}

func (s *singleBatchSource) Fields() []*tipb.FieldType { return s.fields }
func (s *singleBatchSource) Close() error              { return nil }

func (s *singleBatchSource) Next(context.Context) (Batch, error) {
	if s.batch == nil {
		return Batch{}, io.EOF
	}
	b := *s.batch
	s.batch = nil
	return b, nil
}
