package executor

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/scree-db/scree/executor/expr"
)

// workerPool runs the jobs of one operator on several goroutines (intra-operator parallelism). It returns the results in job order,
// as if one goroutine had produced them.
//
// The operator's goroutine, the reader, owns the pool: it creates the jobs, reads their results, and calls stop exactly once.
// Workers share only the channels with it. At most cap(jobs) jobs are pending, so submitting one never blocks.
type workerPool struct {
	next    func(context.Context) (poolJob, error) // creates a job in the reader's goroutine; io.EOF means none for now
	jobs    chan *pendingJob
	pending []*pendingJob // jobs whose results have not been read completely, oldest first
	ended   bool          // next has returned io.EOF
	outputs int           // number of result batches that a job may buffer
	cancel  context.CancelFunc
	done    sync.WaitGroup
}

// poolJob is a unit of work. worker is the index of the goroutine that runs it. A batch must not be modified after it is emitted.
type poolJob func(ctx context.Context, worker int, emit func(Batch) error) error

// pendingJob is a submitted job and its results.
type pendingJob struct {
	run poolJob
	out chan Batch // closed when the job ends, after err is set
	err error
}

const (
	// parallelMinRows is the number of rows that an operator processes serially before it starts workers.
	parallelMinRows = 32 << 10
	// jobsPerWorker is the number of pending jobs per worker.
	jobsPerWorker = 2
)

// parallelThreshold returns parallelMinRows, or its lowered value.
func parallelThreshold(x *expr.Context) int {
	return expr.Threshold(x, parallelMinRows, loweredBatchRows)
}

func newWorkerPool(ctx context.Context, workers, outputs int, next func(context.Context) (poolJob, error)) *workerPool {
	t := &workerPool{next: next, jobs: make(chan *pendingJob, workers*jobsPerWorker), outputs: outputs}
	ctx, t.cancel = context.WithCancel(ctx)
	for worker := range workers {
		t.done.Go(func() { t.work(ctx, worker) })
	}
	return t
}

// work runs jobs until the job channel is closed.
func (t *workerPool) work(ctx context.Context, worker int) {
	for job := range t.jobs {
		emit := func(b Batch) error {
			select {
			case job.out <- b:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		job.err = Guarded(func() error { return job.run(ctx, worker, emit) })
		close(job.out)
	}
}

// nextBatch returns the next result batch. It refills the job queue before it waits. After io.EOF, another call asks for jobs
// again.
func (t *workerPool) nextBatch(ctx context.Context) (Batch, error) {
	for {
		for !t.ended && len(t.pending) < cap(t.jobs) {
			if err := t.submitNext(ctx); err != nil {
				return Batch{}, err
			}
		}
		if len(t.pending) == 0 {
			t.ended = false
			return Batch{}, io.EOF
		}
		select {
		case b, ok := <-t.pending[0].out:
			if ok {
				return b, nil
			}
			if err := t.pending[0].err; err != nil {
				return Batch{}, err
			}
			t.pending[0], t.pending = nil, t.pending[1:]
		case <-ctx.Done():
			return Batch{}, context.Cause(ctx)
		}
	}
}

// submitNext creates the next job and queues it.
func (t *workerPool) submitNext(ctx context.Context) error {
	run, err := t.next(ctx)
	if errors.Is(err, io.EOF) {
		t.ended = true
		return nil
	}
	if err != nil {
		return err
	}
	job := &pendingJob{run: run, out: make(chan Batch, t.outputs)}
	t.pending = append(t.pending, job)
	t.jobs <- job
	return nil
}

// stop cancels the workers and waits for them. It does nothing if t is nil.
func (t *workerPool) stop() {
	if t != nil {
		t.cancel()
		close(t.jobs)
		t.done.Wait()
	}
}

// forWorker returns the environment for operators that run inside a worker. They run serially, do not spill, collect no statistics,
// and have their own warnings.
func (e *Env) forWorker() *Env {
	env, x := *e, *e.Expr
	x.Warnings = &expr.Warnings{}
	if e.Expr.Warnings != nil {
		x.Warnings.Limit = e.Expr.Warnings.Limit
	}
	env.Expr, env.Workers, env.Spill, env.Stats = &x, 0, nil, nil
	return &env
}

// collectWarnings moves the warnings of a worker, which must be idle, to those of the statement.
func collectWarnings(to *expr.Warnings, worker *Env) {
	from := worker.Expr.Warnings
	to.Merge(from)
	from.List, from.Count = nil, 0
}

// Lasting is implemented by operators whose batches can stay valid after the next call of Next. The batches of other operators must
// be copied before they are passed to another goroutine.
type Lasting interface{ Lasting() bool }

func hasStableBatches(op Operator) bool {
	l, ok := op.(Lasting)
	return ok && l.Lasting()
}

// emitAll drains op into emit. retain makes each batch safe to keep.
func emitAll(ctx context.Context, op Operator, retain func(Batch) Batch, emit func(Batch) error) error {
	for {
		b, err := op.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = emit(retain(b))
		}
		if err != nil {
			return err
		}
	}
}
