package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/raw"
	"github.com/scree-db/scree/storage/txn"
)

// Options tune an Endpoint; the zero value is right for most.
type Options struct {
	// Concurrency is how many requests compute at a time; default GOMAXPROCS.
	Concurrency int
	// Scheduler is that of the process; nil: the endpoint has its own.
	Scheduler *scheduler.Scheduler
	// Memory is what all requests draw on, perhaps with others of the process; nil: there is no such bound.
	Memory *executor.Memory
	// MemoryMax bounds what one request's operators hold, in bytes; default 1 GiB.
	MemoryMax int64
	// Spill is where requests put rows that exceed their share of MemoryMax; nil: they fail then.
	Spill *spill.Dir
	// ResponseMax bounds an encoded response, in bytes; default 512 MiB.
	ResponseMax int
	// Columnar configures the columnar replicas, which are maintained until the endpoint is closed. Their store must have been
	// opened with NewColumnDecoder.
	Columnar replicas.Options
	// Raw serves the raw keys of key-value scans; nil: such requests are refused.
	Raw *raw.Service
	// Modules holds compiled WebAssembly modules; by default the endpoint has its own.
	Modules *wasm.Cache
	// Scans is informed of columnar scans; by default one that no other work waits for.
	Scans *ScanPriority
	// Now is the clock of execution summaries; default time.Now.
	Now func() time.Time
	// Sleep waits for d, or for the end of ctx; default a timer.
	Sleep func(ctx context.Context, d time.Duration) error
	// Random gives the random words of RAND(), UUID() and the like, to several requests at a time; default that of math/rand/v2.
	Random func() uint64
	Logger *slog.Logger // nil: discard
}

// Endpoint answers coprocessor requests of one store. Safe for concurrent use.
type Endpoint struct {
	store    storage.Store
	locks    *txn.Concurrency
	opts     Options
	replicas *replicas.Manager // nil where there are no columns
	quiet    unchangedRegions
	holders  memoryHolders
	wideRows wideRows
	plans    planCache
	wasm     wasm.Env // has the functions that all requests share
	metrics

	running   atomic.Int64
	memoryMax atomic.Int64                 // the current Options.MemoryMax
	functions atomic.Pointer[wasm.Catalog] // nil until ServeFunctions is called
}

// SetMemoryMax changes Options.MemoryMax for requests that start from now on.
func (e *Endpoint) SetMemoryMax(bytes int64) { e.memoryMax.Store(bytes) }

// NewEndpoint serves the regions of store; c has the locks that are only in memory.
func NewEndpoint(store storage.Store, c *txn.Concurrency, o Options) *Endpoint {
	if o.Concurrency <= 0 {
		o.Concurrency = runtime.GOMAXPROCS(0)
	}
	if o.MemoryMax <= 0 {
		o.MemoryMax = 1 << 30
	}
	if o.ResponseMax <= 0 {
		o.ResponseMax = 512 << 20
	}
	if o.Modules == nil {
		o.Modules = new(wasm.Cache)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Sleep == nil {
		o.Sleep = clock.Sleep
	}
	if o.Random == nil {
		o.Random = rand.Uint64
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Scheduler == nil {
		o.Scheduler = o.NewScheduler()
	}
	if o.Scans == nil {
		o.Scans = NewScanPriority(o.Concurrency, o.Now, o.Sleep)
	}
	e := &Endpoint{store: store, locks: c, opts: o}
	e.wasm.Source, e.wasm.LongCall = e.module, o.Scheduler.AddSlot
	e.metrics = newMetrics(e.Running)
	e.SetMemoryMax(o.MemoryMax)
	e.replicas = replicas.Start(o.Columnar, replicas.Host{
		Rows: store, SafePoint: c.SafePoint, Open: e.openRange, NewSlot: e.newBuildSlot, Busy: e.isBusy,
		Now: o.Now, Sleep: o.Sleep, Logger: o.Logger,
	})
	return e
}

// NoteRequest records that a request is active, of this endpoint or another part of the store. Less urgent queries make room for it.
func (e *Endpoint) NoteRequest(pb *kvrpcpb.Context, now time.Time) {
	e.opts.Scheduler.Priorities.Note(priorityOf(pb), now)
}

// Close ends the work in the background. It is called before the store of regions and that of columns are closed.
func (e *Endpoint) Close() error {
	e.replicas.Close()
	return nil
}

// Handle answers a request, and the tasks that come with it, with one message. It never returns nil.
func (e *Endpoint) Handle(ctx context.Context, req *coprocessor.Request) *coprocessor.Response {
	if len(req.GetTasks()) > 0 {
		return e.handleTasks(ctx, req)
	}
	return e.handleOne(ctx, req)
}

func (e *Endpoint) handleOne(ctx context.Context, req *coprocessor.Request) *coprocessor.Response {
	resp, err := e.run(ctx, req, nil, nil)
	if err != nil {
		return &coprocessor.Response{OtherError: err.Error()}
	}
	return resp
}

// Stream answers a DAG request by handing each batch to sink. The batches are dense, and belong to
// sink. given are the rows of the plan's receivers, one for each; nil if the request has them itself. The response
// is like Handle's, but its data has no rows. An error is sink's, or the context's.
func (e *Endpoint) Stream(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(executor.Batch) error) (*coprocessor.Response, error) {
	return e.stream(ctx, req, given, &batchSink{owns: true, take: func(b executor.Batch, _ *coprocessor.KeyRange) error { return sink(b) }})
}

// StreamScanned is Stream for who may have to go on elsewhere: sink, which may use a batch until it returns, also learns which
// keys the batches so far are the whole answer to. It is nil where that cannot be said, as the plan keeps rows back.
func (e *Endpoint) StreamScanned(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink func(b executor.Batch, scanned *coprocessor.KeyRange) error) (*coprocessor.Response, error) {
	return e.stream(ctx, req, given, &batchSink{take: sink, tracks: true})
}

// batchSink is where the batches of a stream go. Where the plan allows it, one that tracks is told with each how far the scan has
// come.
type batchSink struct {
	begin  func(fields []*tipb.FieldType) // nil: nobody asks for the types of what comes
	take   func(b executor.Batch, scanned *coprocessor.KeyRange) error
	tracks bool
	owns   bool // the batches are dense and stay valid; otherwise take may use one until it returns
}

func (e *Endpoint) stream(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink *batchSink) (*coprocessor.Response, error) {
	if req.GetTp() != dag.RequestSelect && req.GetTp() != dag.RequestSelectWithWrites && req.GetTp() != dag.RequestSelectRaw {
		return &coprocessor.Response{OtherError: fmt.Sprintf("request type %d has no batches", req.GetTp())}, nil
	}
	if len(req.Tasks) > 0 {
		return e.streamBatch(ctx, req, given, sink)
	}
	return e.run(ctx, req, given, sink)
}

// Running is the number of requests under way, those that wait for others among them.
func (e *Endpoint) Running() int { return int(e.running.Load()) }

// run does the work of all entrances for requests of regions: sink is nil for Handle.
func (e *Endpoint) run(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink *batchSink) (*coprocessor.Response, error) {
	return e.answer(ctx, req, func(ctx context.Context) (*coprocessor.Response, error) {
		switch req.GetTp() {
		case dag.RequestSelect, dag.RequestSelectWithWrites, dag.RequestSelectRaw:
			return e.runDAG(ctx, req, given, sink)
		case dag.RequestChecksum:
			return e.checksum(ctx, req)
		case dag.RequestAnalyze:
			return e.analyze(ctx, req)
		case dag.RequestColumns:
			return e.announce(ctx, req)
		case dag.RequestChanges:
			return e.changes(ctx, req)
		default:
			return nil, fmt.Errorf("unsupported request type %d", req.GetTp())
		}
	})
}

// answer runs work within the request's deadline, measures it, and puts its error into the response.
func (e *Endpoint) answer(ctx context.Context, req *coprocessor.Request, work func(context.Context) (*coprocessor.Response, error)) (resp *coprocessor.Response, err error) {
	e.running.Add(1)
	defer e.running.Add(-1)
	begin := e.opts.Now()
	defer func() {
		// One query that meets a bug must not take the store's other regions down.
		if r := recover(); r != nil {
			e.opts.Logger.Error("coprocessor request panicked", "panic", r, "stack", string(debug.Stack()))
			resp, err = &coprocessor.Response{OtherError: fmt.Sprintf("internal error: %v", r)}, nil
		}
		e.note(req.GetTp(), e.opts.Now().Sub(begin), resp)
	}()
	outer := ctx
	if ms := req.GetContext().GetMaxExecutionDurationMs(); ms > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, time.Duration(ms)*time.Millisecond, errDeadline)
		defer cancel()
	}
	if resp, err = work(ctx); err == nil {
		return resp, nil
	}
	return answerError(outer, ctx, err)
}

// DeadlineExceeded is the message of the region error that ends a request at its MaxExecutionDurationMs.
const DeadlineExceeded = "Deadline is exceeded"

var errDeadline = errors.New(DeadlineExceeded) //nolint:staticcheck // clients look for this spelling

// sinkError is an error that a sink returned: it goes back to the sink's owner as it was.
type sinkError struct{ error }

// answerError finds an error's place in the response. What comes back as an error is the caller's own doing.
func answerError(outer, inner context.Context, err error) (*coprocessor.Response, error) {
	var region *storage.RegionError
	var locked *mvcc.LockedError
	var sink sinkError
	var declined declinedError
	switch {
	case errors.As(err, &sink):
		return nil, sink.error
	case errors.As(err, &declined):
		return declined.response(), nil
	case errors.As(err, &region):
		return &coprocessor.Response{RegionError: region.Pb}, nil
	case errors.As(err, &locked):
		return &coprocessor.Response{Locked: locked.Info}, nil
	case outer.Err() != nil:
		return nil, context.Cause(outer)
	case inner.Err() != nil:
		return &coprocessor.Response{RegionError: &errorpb.Error{Message: errDeadline.Error()}}, nil
	}
	return &coprocessor.Response{OtherError: err.Error()}, nil
}

// view is a region as a request sees it.
type view struct {
	snap storage.Snapshot
	opts mvcc.ReadOptions
	wait time.Duration // for the snapshot
	raw  *raw.Reader   // of a request for raw keys; it owns snap
}

// open checks the locks in memory, of the request's ranges and of others, and takes the snapshot: in this order, so that a prewrite that is only in memory now
// is met here, and one that is already in the store is met in the snapshot.
func (e *Endpoint) open(ctx context.Context, req *coprocessor.Request, ts uint64, others ...*coprocessor.KeyRange) (*view, error) {
	return e.openAs(ctx, req, ts, false, others...)
}

// openAs is open. The snapshot of a lazy view is taken when it is first looked at, by one goroutine.
func (e *Endpoint) openAs(ctx context.Context, req *coprocessor.Request, ts uint64, lazy bool, others ...*coprocessor.KeyRange) (*view, error) {
	if len(req.VersionedRanges) > 0 {
		return nil, errors.New("ranges with versions of their own are not supported")
	}
	if req.StartTs != 0 {
		ts = req.StartTs
	}
	rc := req.GetContext()
	v := &view{opts: mvcc.ReadOptions{
		TS: ts, Isolation: rc.GetIsolationLevel(), ReplicaRead: rc.GetReplicaRead(),
		BypassLocks: rc.GetResolvedLocks(), AccessLocks: rc.GetCommittedLocks(), NoFillCache: rc.GetNotFillCache(),
		Known: e.locks.Known,
	}}
	var span *txn.Span
	if rc.GetIsolationLevel() == kvrpcpb.IsolationLevel_SI {
		ranges := req.Ranges
		if len(others) > 0 {
			ranges = slices.Concat(others, ranges)
		}
		span = spanOf(ranges)
	}
	if err := e.locks.AwaitSpan(ctx, ts, span, rc.GetResolvedLocks()); err != nil {
		return nil, err
	}
	o, err := txn.ReadOptions(ctx, rc, ts, span)
	if err != nil {
		return nil, err
	}
	o.Lazy = lazy
	begin := e.opts.Now()
	snap, err := e.store.Snapshot(ctx, txn.RegionOf(rc), o)
	if err != nil {
		return nil, err
	}
	v.snap, v.wait = snap, e.opts.Now().Sub(begin)
	if err := errors.Join(checkRanges(req.Ranges, snap.Region()), e.locks.CheckSafePoint(ts)); err != nil {
		return nil, errors.Join(err, snap.Close())
	}
	return v, nil
}

func spanOf(ranges []*coprocessor.KeyRange) *txn.Span {
	span := &txn.Span{Ranges: make([]*kvrpcpb.KeyRange, len(ranges))}
	for i, r := range ranges {
		span.Ranges[i] = &kvrpcpb.KeyRange{StartKey: r.Start, EndKey: r.End}
	}
	return span
}
