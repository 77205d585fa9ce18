// Package distsql runs a pushed DAG over the regions of its key ranges and gives the batches that come back as an
// operator: cut by region, ask the stores concurrently, mend routing errors and locks, merge.
package distsql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/storage/kvclient"
)

// Request is one pushed DAG over key ranges.
type Request struct {
	// DAG is sent as it is. Executors are in list form.
	DAG *tipb.DAGRequest
	// Prepared is the result of Prepare for DAG, or nil.
	Prepared *Prepared
	// Given are the rows of the DAG's receivers, in their order.
	Given []*executor.Broadcast
	// Keyed lists those of Given that are joined with the first key column of the scan. In the scan's keys, that column follows
	// KeyPrefix. AlwaysSplit applies Keyed even if one store leads all regions.
	Keyed       []KeyedBroadcast
	KeyPrefix   []byte
	AlwaysSplit bool
	// Fields are the types of the DAG's output columns.
	Fields []*tipb.FieldType
	// Ranges are ascending and disjoint.
	Ranges []kvclient.KeyRange
	TS     uint64
	// Writes are the uncommitted writes that the scan sees, in key order. All lie in Ranges, and they do not exceed the limits of
	// package dag. Select needs Env with them.
	Writes []dag.Write
	// From are the replicas to ask.
	From kvclient.ReadFrom
	// KeepOrder delivers region after region in key order (Desc: backwards); else batches come as they are ready.
	KeepOrder, Desc bool
	// Few: the rows are probably so few that they are worth no goroutine, see selector.runHere.
	Few bool
	// ManyGroups lets a store aggregate its regions together, if the DAG ends with a grouping; see regionBatch.
	ManyGroups bool
	// Concurrency is the number of region requests in flight; 0 means the client's default.
	Concurrency int
	// Stats, when not nil, is filled for EXPLAIN ANALYZE.
	Stats *Stats
	// Tally, when not nil, counts what the stores do, also of other requests at the same time.
	Tally *Tally
	// LookedUp is set if the request reads the records of index entries, which Tally has counted as examined.
	LookedUp bool
	// Paced keeps a scan in the gateway from reading far ahead of its consumer.
	Paced bool
	// Memory accounts for batches that wait to be read.
	Memory *executor.Memory
	// Admission is awaited once the rows turn out to be many, or Memory to be large; nil: the request never waits.
	Admission Admission
	// Unrepeatable, if not nil, is set once the statement cannot run again.
	Unrepeatable *atomic.Bool
	// Env is for joins that a store has no room for, and so run here; nil: then they fail with executor.ErrNoRoom.
	Env *executor.Env
	// Governor holds the request to the limits of a resource group; nil: there are none.
	Governor Governor
	// Warn receives the stores' warnings, in no particular order, one call at a time.
	Warn func([]*tipb.Error)
}

// Admission delays a statement until there is memory for it.
type Admission interface {
	// Admit waits until the statement may read many rows. It is safe for concurrent use.
	Admit(ctx context.Context) error
}

// Governor slows a statement down as its resource group wants it. Safe for concurrent use.
type Governor interface {
	// Control is what requests to stores say of the group.
	Control() *kvrpcpb.ResourceControlContext
	// Admit waits until another request may be sent.
	Admit(ctx context.Context) error
	// Yield is called before each batch that the reader waits for, and Resume when it is there: the reader computes from then on.
	Yield(ctx context.Context) error
	Resume()
}

// Select starts the request. After a region error, a lock or the death of a store, a task is repeated for the keys whose rows have
// not been delivered; see attempt. Close cancels what is under way.
func Select(ctx context.Context, c *kvclient.Client, req *Request) (executor.Operator, error) {
	data, err := req.encodeDAG(c)
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	tasks, err := c.Tasks(ctx, c.NewBackoff(), req.Ranges)
	if err != nil {
		return nil, err
	}
	workers := req.Concurrency
	if workers <= 0 {
		workers = c.Concurrency()
	}
	s := &selector{req: req, data: data, snap: c.Snapshot(req.TS).From(req.From), client: c, workers: min(workers, len(tasks))}
	s.several = len(tasks) > 1
	if req.Governor != nil {
		s.snap.InGroup(req.Governor.Control)
	}
	if s.holdbacks.Memory = req.Memory; req.Env != nil {
		s.holdbacks.Dir = req.Env.Spill
	}
	s.splitBroadcasts(tasks)
	if req.Desc {
		slices.Reverse(tasks)
	}
	if req.Few && len(tasks) == 1 {
		switch err := s.runHere(ctx, tasks[0]); {
		case err == nil:
			return s, nil
		case !errors.Is(err, errNotFew):
			s.closeBroadcastParts()
			return nil, err
		}
		if err := s.awaitAdmission(ctx); err != nil {
			s.closeBroadcastParts()
			return nil, err
		}
	}
	s.ctx, s.cancel = context.WithCancel(waits.ReadAhead(ctx))
	s.start(tasks)
	return s, nil
}

// awaitAdmission waits for the request's Admission, the first time that it is called.
func (s *selector) awaitAdmission(ctx context.Context) error {
	if s.admitted || s.req.Admission == nil {
		return nil
	}
	s.admitted = true
	return s.req.Admission.Admit(ctx)
}

// runHere runs a task of few rows to its end before the first of them is read: what most applications do all day costs no goroutine and no
// wake-up. If the rows turn out to be many it returns errNotFew, and the task starts anew.
func (s *selector) runHere(ctx context.Context, t kvclient.Task) error {
	s.ctx, s.cancel = ctx, func() {}
	room := new(struct { // in one allocation
		out     stream
		kept    [1]executor.Batch
		streams [1]*stream
	})
	out := &room.out
	out.here, out.kept = true, room.kept[:0]
	if err := s.run(t, out); err != nil {
		s.req.Memory.Dequeue(out.bytes)
		return err
	}
	s.streams = append(room.streams[:0], out)
	return nil
}

// errNotFew ends runHere.
var errNotFew = errors.New("more rows than expected")

// fewBytes is how much runHere keeps, and how much a statement reads or holds without admission.
const fewBytes = 1 << 20

// keep is enqueue for runHere.
func (s *selector) keep(b executor.Batch, out *stream) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := column.Size(b)
	if out.bytes+size > fewBytes {
		return errNotFew
	}
	s.req.Memory.Queue(size, true)
	out.bytes += size
	out.kept = append(out.kept, b)
	return nil
}

// selector is the operator: workers take tasks from a queue in order and put batches into the task's stream; the reader
// takes the streams in order, or, where order does not matter, all tasks share one.
type selector struct {
	req     *Request
	data    []byte
	snap    *kvclient.Snapshot
	client  *kvclient.Client
	workers int
	several bool            // there is more than one task
	to      *Destination    // where the rows go in an Exchange; nil: to the gateway
	parts   *broadcastParts // nil: all requests get req.Given
	ctx     context.Context
	cancel  context.CancelFunc
	done    sync.WaitGroup

	holdbacks executor.HoldbackPool

	// streams that the reader has still to drain, the current one first.
	streams []*stream
	held    int64 // bytes of the batch that the reader looks at
	// read counts the bytes of the batches that the reader has finished. admitted is set once awaitAdmission has been called.
	read     int64
	admitted bool

	mu sync.Mutex // guards Stats, Warn, taken and what the streams have queued
	// taken is closed when the reader has taken a batch. It is nil unless a worker waits for that.
	taken chan struct{}
}

var _ executor.Operator = (*selector)(nil)

// stream carries the batches of one task, or of all; closed when they are complete. err is set before.
type stream struct {
	batches chan executor.Batch
	queued  int // batches that are there or on their way; guarded by selector.mu
	err     error

	// here: the task has run, and kept are its batches.
	here  bool
	kept  []executor.Batch
	bytes int64
}

// streamDepth is the number of batches that wait in a stream before its worker does.
const streamDepth = 4

func (s *selector) start(tasks []kvclient.Task) {
	if len(tasks) == 0 {
		return
	}
	if s.req.KeepOrder {
		s.startOrdered(tasks)
		return
	}
	shared := &stream{batches: make(chan executor.Batch, streamDepth*s.workers)}
	s.streams = []*stream{shared}
	s.spawn(func() {
		defer close(shared.batches)
		var once sync.Once
		s.runUnordered(tasks, s.workers, shared, func(err error) {
			once.Do(func() { shared.err = err })
			s.cancel()
		})
	})
}

// startOrdered gives each task a stream of its own. At most workers tasks run, started in order, so that the first
// unread one is always among them.
func (s *selector) startOrdered(tasks []kvclient.Task) {
	type job struct {
		task kvclient.Task
		out  *stream
	}
	queue := make(chan job, len(tasks))
	for _, t := range tasks {
		out := &stream{batches: make(chan executor.Batch, streamDepth)}
		s.streams = append(s.streams, out)
		queue <- job{t, out}
	}
	close(queue)
	for range s.workers {
		s.spawn(func() {
			for j := range queue {
				j.out.err = s.run(j.task, j.out)
				close(j.out.batches)
			}
		})
	}
}

func (s *selector) spawn(f func()) {
	s.done.Add(1)
	go func() { defer s.done.Done(); f() }()
}

// run asks for t. A panic is an error of the query.
func (s *selector) run(t kvclient.Task, out *stream) error {
	return executor.Guarded(func() error { return s.askAll(t, out) })
}

// askAll asks for t until all of it was answered, cutting it anew where its region changed.
func (s *selector) askAll(t kvclient.Task, out *stream) error {
	bo := s.client.NewBackoff()
	for todo := []kvclient.Task{t}; len(todo) > 0; {
		if err := context.Cause(s.ctx); err != nil {
			return err
		}
		rest, err := s.askWithRoom(bo, todo[0], out)
		if err != nil {
			return err
		}
		if len(rest) == 0 {
			todo = todo[1:]
			continue
		}
		fresh, err := s.client.Tasks(s.ctx, bo, rest)
		if err != nil {
			return err
		}
		if s.req.Desc {
			slices.Reverse(fresh)
		}
		todo = append(fresh, todo[1:]...)
	}
	return nil
}

// ask sends the request for t. rest is what has still to be asked for.
func (s *selector) ask(bo *kvclient.Backoff, t kvclient.Task, out *stream) (rest []kvclient.KeyRange, err error) {
	if s.req.Governor != nil {
		if err := s.req.Governor.Admit(s.ctx); err != nil {
			return nil, err
		}
	}
	copReq := &coprocessor.Request{Tp: dag.RequestSelect, Data: s.data}
	resp, rest, err := s.snap.Query(s.ctx, bo, t, copReq, s.withWrites(s.call(out)))
	if errors.Is(err, executor.ErrNoRoom) && s.req.Env != nil {
		return nil, s.joinHere(t, out)
	}
	if err != nil || len(rest) > 0 {
		return rest, err
	}
	if err = s.finish(resp); err != nil && s.to == nil && executor.IsBeforeRows(err) {
		return nil, noRoomError{err}
	}
	return nil, err
}

// enqueue queues a dense batch that belongs to the gateway.
func (s *selector) enqueue(own executor.Batch, out *stream) error {
	if out.here {
		return s.keep(own, out)
	}
	size := column.Size(own)
	if err := s.reserve(size, out); err != nil {
		return err
	}
	select {
	case out.batches <- own:
		return nil
	case <-s.ctx.Done():
		s.leave(out)
		s.req.Memory.Dequeue(size)
		return context.Cause(s.ctx)
	}
}

// reserve charges a batch of a stream. Where memory is short, a batch waits for the reader to take those before it; one
// that has none before it is what the reader waits for, and comes in any case.
func (s *selector) reserve(size int64, out *stream) error {
	for taken := s.admit(size, out); taken != nil; taken = s.admit(size, out) {
		select {
		case <-taken:
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
	return nil
}

// admit charges a batch, or returns what to wait for.
func (s *selector) admit(size int64, out *stream) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if needed := out.queued == 0; s.req.Memory.Queue(size, needed) || needed {
		out.queued++
		return nil
	}
	if s.taken == nil {
		s.taken = make(chan struct{})
	}
	return s.taken
}

// leave counts a batch that is no longer in a stream, and lets the workers try again.
func (s *selector) leave(out *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if out.queued--; s.taken != nil {
		close(s.taken)
		s.taken = nil
	}
}

// release gives back what the reader had.
func (s *selector) release() {
	s.req.Memory.Dequeue(s.held)
	s.held = 0
}

// finish reads what the store says after the last batch of a task.
func (s *selector) finish(resp *coprocessor.Response) error {
	var sel tipb.SelectResponse
	if err := sel.Unmarshal(resp.Data); err != nil {
		return fmt.Errorf("decode the store's response: %w", err)
	}
	if err := s.to.checkKeysReturned(&sel); err != nil {
		return err
	}
	if !s.req.LookedUp {
		s.req.Tally.Examine(resp.ExecDetailsV2.GetScanDetailV2().GetProcessedVersions())
	}
	return s.account(&sel, resp.ExecDetailsV2)
}

// account counts a task's work and passes on its warnings. It returns the error that the task's plan ended with.
func (s *selector) account(sel *tipb.SelectResponse, details *kvrpcpb.ExecDetailsV2) error {
	s.req.Tally.add(details)
	if e := sel.Error; e != nil {
		return &value.Error{Code: uint16(e.Code), Message: e.Msg}
	}
	s.warn(sel.Warnings)
	if s.req.Stats != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.req.Stats.add(sel, details)
	}
	return nil
}

func (s *selector) warn(list []*tipb.Error) {
	if len(list) > 0 && s.req.Warn != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.req.Warn(list)
	}
}

func (s *selector) Fields() []*tipb.FieldType { return s.req.Fields }

// Lasting implements executor.Lasting: batches are copies already.
func (s *selector) Lasting() bool { return true }

func (s *selector) Next(ctx context.Context) (executor.Batch, error) {
	s.read += s.held
	s.release()
	if max(s.read, s.req.Memory.Peak()) > fewBytes {
		if err := s.awaitAdmission(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
	overload.Yield(ctx)
	if s.req.Governor == nil {
		return s.next(ctx)
	}
	if err := s.req.Governor.Yield(ctx); err != nil {
		return executor.Batch{}, err
	}
	defer s.req.Governor.Resume()
	return s.next(ctx)
}

func (s *selector) next(ctx context.Context) (executor.Batch, error) {
	for len(s.streams) > 0 {
		if st := s.streams[0]; st.here {
			if len(st.kept) == 0 {
				break
			}
			b := st.kept[0]
			st.kept, s.held = st.kept[1:], column.Size(b)
			return b, nil
		}
		span := waits.Enter(ctx, waits.Store)
		select {
		case b, ok := <-s.streams[0].batches:
			span.Leave()
			if ok {
				s.leave(s.streams[0])
				s.held = column.Size(b)
				return b, nil
			}
			if err := s.streams[0].err; err != nil {
				return executor.Batch{}, err
			}
			s.streams = s.streams[1:]
		case <-ctx.Done():
			span.Leave()
			return executor.Batch{}, context.Cause(ctx)
		}
	}
	return executor.Batch{}, io.EOF
}

// Close cancels the tasks and waits for their goroutines.
func (s *selector) Close() error {
	s.cancel()
	s.done.Wait()
	s.closeBroadcastParts()
	for _, st := range s.streams {
		for _, b := range st.kept {
			s.req.Memory.Dequeue(column.Size(b))
		}
		if st.here {
			break
		}
		for b := range st.batches {
			s.req.Memory.Dequeue(column.Size(b))
		}
	}
	s.req.Memory.Dequeue(s.held)
	s.streams, s.held = nil, 0
	return nil
}
