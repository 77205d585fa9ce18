package backfill

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/channel"
)

const (
	// openTimeout is how long a store may take to start a worker.
	openTimeout = 5 * time.Second
	// stopTimeout is how long it may take to stop one. That exceeds the time for which an ingestion in flight is awaited.
	stopTimeout = time.Minute
)

// storeError is the failure of a call to a store. It hides its cause, which is never the job's error.
type storeError struct {
	store uint64
	cause error
}

// Error implements error.
func (e *storeError) Error() string {
	return fmt.Sprintf("store %d: %s", e.store, status.Convert(e.cause).Message())
}

// isPermanent reports whether another attempt would fail too.
func (e *storeError) isPermanent() bool {
	return slices.Contains([]codes.Code{codes.FailedPrecondition, codes.Unimplemented, codes.PermissionDenied}, status.Code(e.cause))
}

// remoteWorker is the gateway's end of a worker.
type remoteWorker struct {
	store  uint64
	name   string
	conn   grpc.ClientConnInterface
	slots  int
	stream grpc.ClientStream // of opOpen
	abort  context.CancelFunc
}

// workerSet has the workers of one attempt.
type workerSet []*remoteWorker

// openWorkers starts a worker in each of the stores that responds. It fails if none does, or if one refuses. The caller must close
// the result in either case.
func (c *Copier) openWorkers(ctx context.Context, stores []uint64) (open workerSet, err error) {
	conns, err := c.Stores.connect(ctx)
	if err != nil {
		return nil, err
	}
	r := request{Op: opOpen, Worker: rand.Text(), Conversion: c.conversion()}
	all, errs := make(workerSet, len(stores)), make([]error, len(stores))
	var opening sync.WaitGroup
	for i, id := range stores {
		all[i], errs[i] = &remoteWorker{store: id, name: r.Worker, conn: conns[id]}, errors.New("the store is being removed")
		if conns[id] != nil {
			opening.Go(func() { errs[i] = all[i].open(ctx, r) })
		}
	}
	opening.Wait()
	var failed *storeError
	for i, w := range all {
		if errs[i] == nil {
			open = append(open, w)
		} else if failed == nil || !failed.isPermanent() {
			failed = &storeError{w.store, errs[i]}
		}
	}
	if failed != nil && (failed.isPermanent() || len(open) == 0) {
		return open, failed
	}
	return open, nil
}

// open starts the worker. Its stream outlasts ctx, so that close can wait for the store.
func (w *remoteWorker) open(ctx context.Context, r request) error {
	ctx, w.abort = context.WithCancel(context.WithoutCancel(ctx))
	defer time.AfterFunc(openTimeout, w.abort).Stop()
	stream, answer, err := startCall(ctx, w.conn, r, nil)
	if err != nil {
		w.abort()
		return err
	}
	w.stream, w.slots = stream, max(answer.Slots, 1)
	return nil
}

// close returns when each store has stopped its worker, is unreachable, or has not done so for stopTimeout.
func (s workerSet) close() {
	var closing sync.WaitGroup
	for _, w := range s {
		closing.Go(func() {
			defer w.abort()
			defer time.AfterFunc(stopTimeout, w.abort).Stop()
			if w.stream.CloseSend() == nil {
				_, _ = channel.ReceiveFrame[reply](w.stream) // the stream ends with the worker, whatever its status
			}
		})
	}
	closing.Wait()
}

func (w *remoteWorker) call(ctx context.Context, r request) (reply, error) {
	r.Worker = w.name
	answer, err := call(ctx, w.conn, r, nil)
	if err != nil {
		return answer, &storeError{w.store, err}
	}
	return answer, nil
}

// scan sends r for each task, and calls collect with one reply at a time. A store runs the tasks of the regions that it leads, and
// then those of the store that has most left.
func (s workerSet) scan(ctx context.Context, tasks []scanTask, r request, collect func(reply) error) error {
	queue := &taskQueue{byLeader: make(map[uint64][]scanTask)}
	for _, t := range tasks {
		queue.byLeader[t.leader] = append(queue.byLeader[t.leader], t)
	}
	var collecting sync.Mutex
	run := func(ctx context.Context, w *remoteWorker, t scanTask) error {
		r := r
		r.Ranges = t.ranges
		answer, err := w.call(ctx, r)
		if err != nil {
			return err
		}
		collecting.Lock()
		defer collecting.Unlock()
		return collect(answer)
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, w := range s {
		for range w.slots {
			g.Go(func() error {
				for t, ok := queue.next(w.store); ok; t, ok = queue.next(w.store) {
					if err := run(ctx, w, t); err != nil {
						return err
					}
				}
				return nil
			})
		}
	}
	return g.Wait()
}

// taskQueue holds the tasks that have not started. It is safe for concurrent use.
type taskQueue struct {
	mu       sync.Mutex
	byLeader map[uint64][]scanTask
}

func (q *taskQueue) next(store uint64) (t scanTask, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.byLeader[store]) == 0 {
		for id, tasks := range q.byLeader {
			if len(tasks) > len(q.byLeader[store]) {
				store = id
			}
		}
	}
	tasks := q.byLeader[store]
	if len(tasks) == 0 {
		return t, false
	}
	q.byLeader[store] = tasks[1:]
	return tasks[0], true
}
