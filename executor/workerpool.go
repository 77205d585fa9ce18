package executor

import (
	"context"
	"errors"
	"io"
	"sync"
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
	// jobsPerWorker is the number of pending jobs per worker.
	jobsPerWorker = 2
)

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
