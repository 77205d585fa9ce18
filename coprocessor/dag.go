package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// dagRun is one DAG request under way. One goroutine.
type dagRun struct {
	e   *Endpoint
	req *coprocessor.Request
	dagPlan
	view     *view
	writes   []mvcc.Mutation // uncommitted writes of the reading transaction in the request's ranges, ascending
	env      *executor.Env
	readers  []*rangeReader        // of the scans, in the order of the plan
	columns  []*columnScan         // of the scans that may read columns
	looked   looked                // beside them
	given    []*executor.Broadcast // the rows of receivers that came beside the request
	received []*executor.Broadcast // rows that came in receivers
	channels []*channel
	sink     *batchSink // nil: rows go into the response
	op       executor.Operator
	slot     *scheduler.Slot
	offsets  []uint32
	begin    time.Time
	// rows that were output, of them the page counts.
	rows uint64
	// checksLocksLate is set while checkLocks is put off because the plan has a small limit; see emit.
	checksLocksLate bool
	// responseMemory is the charge of the encoded rows to env.Memory.
	responseMemory int64
	// withheld counts the operators that hold back scanned rows; see executor.Env.Withhold.
	withheld atomic.Int32
	// hasWideRows is set once it has joined a charge of Endpoint.wideRows.
	hasWideRows atomic.Bool
	// hasSent is set before the first row goes to sink.
	hasSent atomic.Bool
}

// runDAG executes a DAG request, given the rows of its receivers or not. Rows go to sink, or into the response where that is nil.
func (e *Endpoint) runDAG(ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink *batchSink) (*coprocessor.Response, error) {
	plan, err := e.plans.get(req)
	if err != nil {
		return nil, err
	}
	r := &dagRun{e: e, req: req, dagPlan: plan, given: given, sink: sink, offsets: plan.dag.OutputOffsets, begin: e.opts.Now()}
	if r.writes, err = decodeWrites(req); err != nil {
		return nil, err
	}
	if r.view, err = e.openForDAG(ctx, req, plan.dag); err != nil {
		return nil, err
	}
	resp, err := r.execute(ctx)
	return resp, errors.Join(err, r.close())
}

// close gives everything back, also after a failed start.
func (r *dagRun) close() error {
	r.slot.Release()
	var err error
	if p, reused := r.op.(*executor.Pipeline); reused && slices.ContainsFunc(r.columns, func(s *columnScan) bool { return s.served }) {
		p.Discard() // its expressions may refer to the dictionaries of blocks
	}
	if r.op != nil {
		err = r.op.Close()
	}
	for _, b := range r.received {
		b.Close()
	}
	if r.env != nil {
		r.env.Memory.Shrink(r.responseMemory)
		r.releaseValues()
	}
	return errors.Join(err, r.closeReaders(), r.view.close())
}

func (r *dagRun) execute(ctx context.Context) (*coprocessor.Response, error) {
	if r.unchanged() {
		return &coprocessor.Response{IsCacheHit: true, CacheLastVersion: r.view.snap.DataVersion()}, nil
	}
	if err := r.build(ctx); err != nil {
		return nil, err
	}
	if !r.isSmall() {
		var err error
		if r.slot, err = r.e.queue(r.req.GetContext()); err != nil {
			return nil, err
		}
		r.slot.Free, r.env.Slot = freeBatches, r.slot
		r.e.holders.add(r.env.Memory, r.view.opts.TS)
		defer r.e.holders.remove(r.env.Memory)
		if r.checksLocksLate = r.sink != nil && rowLimit(r.root) <= column.BatchSize; !r.checksLocksLate {
			if err := r.checkLocks(); err != nil {
				return nil, err
			}
		}
	}
	if r.scans == 1 && len(r.columns) > 0 && isUnordered(r.columns[0].scan) && r.merges() && !r.tracks() {
		executor.AcceptMorsels(r.op)
	}
	out := r.newOutput()
	finished, err := r.pull(ctx, out)
	evaluation, isEvaluation := errors.AsType[*value.Error](err)
	if err != nil && !isEvaluation {
		return nil, err
	}
	if err != nil {
		ts := r.view.opts.TS
		evaluation = r.e.holders.explain(evaluation, ts, r.e.opts.Memory.Limit(), r.e.wideRows.heldByOthers(ts))
		if executor.IsValueRefusal(evaluation) && !r.hasSent.Load() {
			evaluation = executor.BeforeRows(evaluation)
		}
		out.response.Error = &tipb.Error{Code: int32(evaluation.Code), Msg: evaluation.Message}
		finished = true
	}
	return r.respond(out, finished)
}

// unchanged reports whether the client has the answer for this very version of the region.
func (r *dagRun) unchanged() bool {
	return r.isCacheable() && r.req.CacheIfMatchVersion != 0 &&
		r.req.CacheIfMatchVersion == r.view.snap.DataVersion()
}

// isCacheable reports whether the client keeps answers, and this one depends on nothing but the request's region.
func (r *dagRun) isCacheable() bool {
	return r.req.IsCacheEnabled && !looksUpInStore(r.dag) && !r.hasWrites() && !r.isBatch() && r.view.raw == nil // raw keys expire
}

// isSmall reports whether the request reads so few keys that it need not queue.
func (r *dagRun) isSmall() bool {
	const few = 16
	if len(r.req.Ranges) > few || r.scans > 1 {
		return false
	}
	for _, kr := range r.req.Ranges {
		if !isPoint(kr, r.main().keyLen) {
			return false
		}
	}
	return true
}

// checkLocks looks for locks in all ranges before the first row goes to a sink: a lock that turned up later would be met
// by a client that cannot ask for the same rows again. A small request gives all its rows at once.
func (r *dagRun) checkLocks() error {
	ranges := r.req.Ranges
	if r.sink == nil || len(ranges) == 0 || r.view.raw != nil {
		return nil
	}
	for _, kr := range recordRanges(r.dag) {
		if err := mvcc.CheckLocks(r.view.snap, kr.Start, kr.End, nil, r.view.opts); err != nil {
			return err
		}
	}
	wanted := func(key []byte) []byte { return ceilingIn(ranges, key) }
	var served []columnar.Span // their locks were checked when they were planned
	for _, scan := range r.columns {
		served = append(served, scan.servedSpans()...)
	}
	slices.SortFunc(served, func(a, b columnar.Span) int { return bytes.Compare(a.Start, b.Start) })
	start, end := ranges[0].Start, ranges[len(ranges)-1].End
	for _, span := range served {
		if bytes.Compare(start, span.Start) < 0 {
			if err := mvcc.CheckLocks(r.view.snap, start, span.Start, wanted, r.view.opts); err != nil {
				return err
			}
		}
		start = storage.MaxKey(start, span.End)
	}
	if len(served) > 0 && bytes.Equal(start, end) {
		return nil
	}
	return mvcc.CheckLocks(r.view.snap, start, end, wanted, r.view.opts)
}

// newEnv makes what the operators share.
func (r *dagRun) newEnv(ctx context.Context) {
	all := new(struct { // in one allocation
		env      executor.Env
		memory   executor.Memory
		expr     expr.Context
		buffers  expr.Buffers
		values   runValues
		warnings expr.Warnings
		wasm     wasm.Env
	})
	all.memory.Init(r.e.opts.Memory, r.e.memoryMax.Load())
	all.values = runValues{all.memory.Values(), ctx, r}
	all.buffers.Init(&all.values)
	all.buffers.ChargeRowsTo(&all.values)
	all.warnings.Limit = int(min(r.dag.GetMaxWarningCount(), warningsMax))
	all.wasm = r.e.wasmEnv(ctx, &all.memory)
	all.expr = expr.Context{
		Flags: r.dag.Flags, SQLMode: r.dag.GetSqlMode(), Location: r.location,
		DivPrecisionIncrement: divPrecisionIncrement(r.dag), MaxAllowedPacket: r.dag.GetMaxAllowedPacket(),
		Warnings: &all.warnings, Now: r.statementTime, Random: r.e.opts.Random, Err: ctx.Err, Wasm: &all.wasm, Memory: &all.memory,
		Buffers: &all.buffers,
	}
	all.env = executor.Env{
		Partial: true, Repeats: r.merges(), Memory: &all.memory, Spill: r.e.opts.Spill, Expr: &all.expr, Progress: r,
		Sequential: true, Withhold: func(delta int32) { r.withheld.Add(delta) },
	}
	r.env = &all.env
	r.env.UseScheduler(r.e.workersOf(r.req.GetContext()))
	if r.dag.GetCollectExecutionSummaries() {
		r.env.Stats = executor.NewStats(r.e.opts.Now)
	}
}

// build assembles the operators over the region's data.
func (r *dagRun) build(ctx context.Context) (err error) {
	if err := r.resolve(); err != nil {
		return err
	}
	if r.scans < 1 {
		return errors.New("a DAG without a scan is not supported")
	}
	r.newEnv(ctx)
	if r.op, err = r.pool.Build(r.root, r.offsets, executor.WithGiven(r.given, r.leaf), r.env); err != nil {
		return err
	}
	if err := checkOffsets(r.offsets, len(r.op.Fields())); err != nil {
		return err
	}
	if r.scans > 1 {
		if err := checkRangesAreScanned(r.root, r.req.Ranges); err != nil {
			return err
		}
	}
	if r.isBatch() { // before the scan builds columns, which would delay the declined tasks
		if err := r.planTasks(ctx); err != nil {
			return err
		}
	}
	for _, scan := range r.columns {
		if err := scan.openPlans(ctx); err != nil {
			return err
		}
	}
	return nil
}

// merges tells whether partial results go to a gateway, which merges them. Clients that ask for messages may count on one row for each group
// of a region.
func (r *dagRun) merges() bool { return r.sink != nil && r.sink.begin == nil }

// statementTime is the physical part of the timestamp that the request reads at, so that all regions of a statement have the
// same; the present where a request reads the newest of everything.
func (r *dagRun) statementTime() time.Time {
	if ts := r.view.opts.TS; ts != math.MaxUint64 {
		return tso.Time(ts)
	}
	return r.e.opts.Now()
}

// warningsMax bounds the list of warnings that a client may ask for.
const warningsMax = 65535

// pageBytesMax is the size at which a page ends, however few rows it has.
const pageBytesMax = 8 << 20

// pull drains the operators into out. finished is false if a page ended first.
func (r *dagRun) pull(ctx context.Context, out *output) (finished bool, err error) {
	if err := r.slot.Acquire(ctx); err != nil {
		return false, err
	}
	page, limit := r.pageSize(), rowLimit(r.root)
	for {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		b, err := r.op.Next(ctx)
		if errors.Is(err, io.EOF) {
			return len(r.readers) == 0 || !r.main().stopped, out.flush(ctx)
		}
		if m := executor.AsMorsels(err); m != nil { // no Limit is above it, and there are no pages
			pass := func(b executor.Batch) error {
				r.noteSending(b)
				return out.pass(ctx, b, true)
			}
			if err := m.Run(ctx, r.env, r.offsets, pass); err != nil {
				return false, err
			}
			continue
		}
		if err != nil {
			return false, err
		}
		r.rows += uint64(b.Len())
		if err := r.emit(ctx, out, b, r.rows >= limit); err != nil {
			return false, err
		}
		pageIsFull := r.rows >= page || page != math.MaxUint64 && out.bytes >= pageBytesMax
		if r.rows >= limit || pageIsFull && r.withheld.Load() == 0 {
			return r.rows >= limit, out.flush(ctx)
		}
		if err := r.slot.Yield(ctx); err != nil {
			return false, err
		}
	}
}

// emit adds a batch to out. If the first rows complete the request, the scan has met all locks that matter to them, and those in
// the rest of the ranges are not read.
func (r *dagRun) emit(ctx context.Context, out *output, b executor.Batch, last bool) error {
	if r.checksLocksLate && !last {
		if b.Len() == 0 {
			return nil
		}
		if err := r.checkLocks(); err != nil {
			return err
		}
		r.checksLocksLate = false
	}
	r.noteSending(b)
	return out.add(ctx, b)
}

func (r *dagRun) noteSending(b executor.Batch) {
	if r.sink != nil && b.Len() > 0 && !r.hasSent.Load() {
		r.hasSent.Store(true)
	}
}

// pageSize is the number of rows after which a page may end. Where an executor keeps rows back, what was read is not what
// was put out, and the rest would be lost: such a plan runs to its end, or to where the reader stops.
func (r *dagRun) pageSize() uint64 {
	if r.req.PagingSize == 0 || !passesRows(r.root) {
		return math.MaxUint64
	}
	return r.req.PagingSize
}

// tracks reports whether batches go out with how far the scan has come.
func (r *dagRun) tracks() bool {
	return r.sink != nil && r.sink.tracks && r.scans == 1 && passesRows(r.root)
}

// scanned is what has been read so far by the only scan of a plan that tracks. It is nil while some of that has not been output.
func (r *dagRun) scanned() *coprocessor.KeyRange {
	if r.withheld.Load() > 0 {
		return nil
	}
	if len(r.columns) > 0 {
		return r.columns[0].scanned()
	}
	return r.main().scanned()
}

// passesRows reports whether the executors hand on the rows of each batch before they read the next. A Limit does so at
// the root; below it could be at its end without the root's knowing.
func passesRows(root *tipb.Executor) bool {
	if rowLimit(root) < math.MaxUint64 {
		root = root.Limit.Child
	}
	for {
		switch root.GetTp() {
		case tipb.ExecType_TypeTableScan, tipb.ExecType_TypeIndexScan:
			return true
		case tipb.ExecType_TypeSelection:
			root = root.Selection.Child
		case tipb.ExecType_TypeProjection:
			root = root.Projection.Child
		default:
			return false
		}
	}
}

// rowLimit is the number of rows that a plan gives at most.
func rowLimit(root *tipb.Executor) uint64 {
	if root.Tp == tipb.ExecType_TypeLimit && len(root.Limit.PartitionBy) == 0 {
		return root.Limit.Limit
	}
	return math.MaxUint64
}

// respond completes the response after the last row.
func (r *dagRun) respond(out *output, finished bool) (*coprocessor.Response, error) {
	r.complete(out.response)
	for _, c := range r.channels {
		out.response.IntermediateOutputs[c.at] = &tipb.IntermediateOutput{EncodeType: c.response.EncodeType, Chunks: c.response.Chunks}
	}
	resp, err := encodeResponse(out.response)
	if err != nil {
		return nil, err
	}
	stats, bytes := r.readStats()
	if !finished {
		resp.Range = r.main().scanned()
	}
	if r.isCacheable() {
		resp.CanBeCached = !stats.MetNewer && out.response.Error == nil
		resp.CacheLastVersion = r.view.snap.DataVersion()
	}
	took := uint64(max(r.e.opts.Now().Sub(r.begin), 0))
	wait := uint64(max(r.view.wait, 0))
	d := &struct { // in one allocation
		all    kvrpcpb.ExecDetailsV2
		time   kvrpcpb.TimeDetail
		timeV2 kvrpcpb.TimeDetailV2
		scan   kvrpcpb.ScanDetailV2
	}{
		time:   kvrpcpb.TimeDetail{WaitWallTimeMs: wait / 1e6, ProcessWallTimeMs: took / 1e6, TotalRpcWallTimeNs: took},
		timeV2: kvrpcpb.TimeDetailV2{WaitWallTimeNs: wait, ProcessWallTimeNs: took - min(took, wait), TotalRpcWallTimeNs: took},
		scan: kvrpcpb.ScanDetailV2{
			ProcessedVersions: uint64(stats.ProcessedKeys), ProcessedVersionsSize: bytes,
			TotalVersions: uint64(stats.TotalKeys), GetSnapshotNanos: wait,
		},
	}
	d.all.TimeDetail, d.all.TimeDetailV2, d.all.ScanDetailV2 = &d.time, &d.timeV2, &d.scan
	resp.ExecDetailsV2 = &d.all
	return resp, nil
}

// complete fills in everything but the rows.
func (r *dagRun) complete(s *tipb.SelectResponse) {
	w := r.env.Expr.Warnings
	if w.Count > 0 {
		count := int64(w.Count)
		s.Warnings, s.WarningCount = w.List, &count
		if r.dag.MaxWarningCount != nil && *r.dag.MaxWarningCount == 0 {
			s.Warnings = nil // the count is asked for alone
		}
	}
	if r.dag.GetCollectRangeCounts() && r.scans == 1 {
		s.OutputCounts = r.main().counts
	}
	if r.env.Stats != nil {
		s.ExecutionSummaries = r.summaries()
	}
}

// summaries are what the executors did; those of scans tell how many rows came from columns, if any did.
func (r *dagRun) summaries() []*tipb.ExecutorExecutionSummary {
	list := r.env.Stats.Summaries(r.root)
	for i, e := range executor.PostOrder(r.root) {
		for _, s := range r.columns {
			if s.scan == e && s.served {
				list[i].DetailInfo = s.counts.summary()
			}
		}
	}
	return list
}
