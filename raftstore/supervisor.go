package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/storage"
)

// jobsMax is the capacity of the job queue.
const jobsMax = 4096

// supervisor runs the goroutines and background jobs of a store, stops them, and records the first fatal error. It is safe for
// concurrent use. A store starts once and stops once; stopping is closed only after ctx is cancelled.
type supervisor struct {
	storeID uint64
	log     *slog.Logger
	tasks   Tasks // replaces goroutines in simulations; otherwise nil

	jobs     chan func() // snapshot installation, data removal, size checks
	stopping chan struct{}
	ctx      context.Context
	cancel   context.CancelFunc
	started  atomic.Bool
	stopOnce sync.Once
	wg       sync.WaitGroup

	failMu sync.Mutex // guards failed
	failed error
}

func newSupervisor(storeID uint64, tasks Tasks, log *slog.Logger) *supervisor {
	sv := &supervisor{storeID: storeID, log: log, tasks: tasks, jobs: make(chan func(), jobsMax), stopping: make(chan struct{})}
	sv.ctx, sv.cancel = context.WithCancel(context.Background())
	return sv
}

// markStarted marks the store as started. It fails on the second call.
func (sv *supervisor) markStarted() error {
	if sv.started.Swap(true) {
		return errors.New("raftstore: started twice")
	}
	return nil
}

// goRun runs f in a goroutine that Store.Stop waits for, or as a task in a simulation.
func (sv *supervisor) goRun(f func()) {
	if sv.tasks != nil {
		sv.tasks.Go(f)
		return
	}
	sv.wg.Add(1)
	go func() {
		defer sv.wg.Done()
		f()
	}()
}

// runWorker is the loop of a worker goroutine.
func (sv *supervisor) runWorker() {
	for {
		select {
		case <-sv.stopping:
			return
		case job := <-sv.jobs:
			job()
		}
	}
}

// enqueue queues a job for the workers without blocking. If the queue is full, a new goroutine waits for space in it.
func (sv *supervisor) enqueue(job func()) {
	if sv.tasks != nil {
		sv.tasks.Go(job)
		return
	}
	select {
	case sv.jobs <- job:
		return
	default:
	}
	sv.goRun(func() {
		select {
		case sv.jobs <- job:
		case <-sv.stopping:
		}
	})
}

// yieldUntilReady yields to the simulator until outcome is ready or the store stops. Outside a simulation it returns immediately.
// It reports whether outcome is ready: a select would choose at random between that and a cancellation, which no seed replays.
func (sv *supervisor) yieldUntilReady(ctx context.Context, outcome <-chan error) bool {
	if sv.tasks != nil {
		sv.tasks.Await(ctx, func() bool { return len(outcome) > 0 || sv.ctx.Err() != nil })
	}
	return len(outcome) > 0
}

// halt signals all goroutines to exit. It does not wait for them.
func (sv *supervisor) halt() {
	sv.stopOnce.Do(func() {
		sv.log.Info("stopping raft store")
		sv.cancel()
		close(sv.stopping)
	})
}

// fail stops the store after an error that leaves its state in memory inconsistent with the disk.
func (sv *supervisor) fail(err error) {
	sv.failMu.Lock()
	if sv.failed == nil {
		sv.failed = fmt.Errorf("raftstore: store %d failed: %w", sv.storeID, err)
	}
	sv.failMu.Unlock()
	sv.log.Error("raft store failed", "err", err)
	sv.stopOnce.Do(func() {
		sv.cancel()
		close(sv.stopping)
	})
}

// failure returns the first fatal error, or nil.
func (sv *supervisor) failure() error {
	sv.failMu.Lock()
	defer sv.failMu.Unlock()
	return sv.failed
}

// stoppedError returns the error for a write that was in flight when the store stopped.
func (sv *supervisor) stoppedError() error {
	return errors.Join(fmt.Errorf("%w: %w", storage.ErrUndetermined, ErrStopped), sv.failure())
}

// awaitResult waits for the result of a request to a write loop, which delivers none once it has stopped.
func (sv *supervisor) awaitResult(ctx context.Context, done <-chan error) error {
	if sv.yieldUntilReady(ctx, done) {
		return <-done
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-sv.stopping:
		return ErrStopped
	}
}
