package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/storage/columnar"
)

// parallelScan implements morsel-driven parallelism within one request (optimization.ParallelScan).
//
//	queue of blocks -> columnScan -> plan -> sink    (the request's goroutine)
//	                -> morselScan -> plan -> sink    (each worker)
//
// See dagRun.canParallelize for the precondition. The request's goroutine reads blocks from the queue, and starts a worker whenever
// a slot is free and no request is waiting for it. A worker runs its own operator tree for the same plan. It emits rows or partial
// aggregates as if they came from another region, or adds many groups to the executor.SharedGroups of the request. When requests
// are waiting for a slot, a worker emits its results and exits, and leaves the queue to the remaining goroutines.
//
// The dagRun owns the struct. mu guards the fields below it, which finish reads after all workers have exited. Each block goes to
// exactly one goroutine. The first error of a worker cancels the others.
type parallelScan struct {
	run    *dagRun
	out    *output
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	groups executor.SharedGroups
	// The request's goroutine has taken its last morsel, of so many blocks, at that time.
	taken   int
	takenAt time.Time

	mu      sync.Mutex
	blocks  []*columnar.Block
	rows    int // of all blocks that were queued; 0 if groups must not be used
	workers int // currently running
	usage   optimization.Usage
	err     error
	counts  columnCounts    // summed over finished workers
	envs    []*executor.Env // of finished workers
}

const (
	// morselBlocks is the greatest number of blocks in a morsel. They are adjacent, because adjacent rows often belong to the same
	// groups. Morsels shrink with the queue, so that the workers end together.
	morselBlocks = 8
	// A worker is justified by workerBlocksMin queued blocks, or by fewer that are expected to take workerTimeMin.
	workerBlocksMin = 16
	workerTimeMin   = time.Millisecond
)

func (c *parallelScan) workerThreshold() int {
	return expr.Threshold(c.run.env.Expr, workerBlocksMin, 2)
}

// canParallelize reports whether the plan is correct when it runs separately on arbitrary subsets of the region's rows. The client
// must merge results. The plan must have a single table scan, optionally below selections, projections and joins with a broadcast
// build side. Unless an aggregation or a TopN is at the root, the scan must not keep order.
func (r *dagRun) canParallelize() bool {
	if !r.env.Expr.Enabled(optimization.ParallelScan) || !r.merges() || r.scans != 1 || len(r.columns) == 0 ||
		len(r.dag.IntermediateOutputChannels) > 0 {
		return false
	}
	e, ordered := executor.GroupsBelow(r.root), true
	switch {
	case e.Tp == tipb.ExecType_TypeAggregation:
		e, ordered = e.Aggregation.Child, false
	case e.Tp == tipb.ExecType_TypeTopN:
		e = e.TopN.Child
	case r.tracks(): // the rows scanned so far would not form one key range
		return false
	}
	for {
		switch e.GetTp() {
		case tipb.ExecType_TypeTableScan:
			keepOrder := e.TblScan.KeepOrder
			return !ordered || keepOrder != nil && !*keepOrder
		case tipb.ExecType_TypeSelection:
			e = e.Selection.Child
		case tipb.ExecType_TypeProjection:
			e = e.Projection.Child
		case tipb.ExecType_TypeJoin:
			// Every worker joins with the whole build side, so the join must not emit build rows on their own.
			j := e.Join
			keepsRight := j.JoinType == tipb.JoinType_TypeRightOuterJoin || j.JoinType == executor.FullOuterJoin
			if j.InnerIdx != 1 || keepsRight || len(j.Children) != 2 {
				return false
			}
			e = j.Children[0]
		default:
			return false
		}
	}
}

// initParallelScan prepares a parallel scan if the plan allows one. It serializes calls of a sink that is not safe for concurrent
// use.
func (r *dagRun) initParallelScan(ctx context.Context) {
	if r.slot == nil || !r.canParallelize() {
		return
	}
	r.crew = &parallelScan{run: r}
	r.crew.ctx, r.crew.cancel = context.WithCancel(ctx)
	if r.sink.shared {
		return
	}
	mu, sink, send := new(sync.Mutex), *r.sink, r.sink.take
	sink.take = func(b executor.Batch, scanned *coprocessor.KeyRange) error {
		mu.Lock()
		defer mu.Unlock()
		return send(b, scanned)
	}
	r.sink = &sink
}

// shareBlocks moves the scan's blocks to the queue of the parallel scan, if there is one and the blocks are numerous enough.
func (s *columnScan) shareBlocks() {
	var rows []piece
	var blocks []*columnar.Block
	for _, p := range s.pieces {
		if p.block == nil {
			rows = append(rows, p)
		} else {
			blocks = append(blocks, p.block)
		}
	}
	c := s.run.crew
	if c == nil || len(blocks) < c.workerThreshold() {
		return
	}
	s.top.sort(blocks)
	s.pieces = rows
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blocks = blocks; isOnlyAggregation(s.run.root) {
		c.rows = rowsOf(blocks)
	}
}

// isOnlyAggregation reports whether root is an aggregation without another below it, as on the build side of a join.
func isOnlyAggregation(root *tipb.Executor) bool {
	all := executor.PostOrder(root)
	return slices.IndexFunc(all, func(e *tipb.Executor) bool { return e.Tp == tipb.ExecType_TypeAggregation }) == len(all)-1
}

// Sharing implements executor.ScanWorker for the request's goroutine.
func (r *dagRun) Sharing() (groups *executor.SharedGroups, workers int, scanned float64) {
	if r.crew == nil {
		return nil, 0, 0
	}
	return r.crew.sharing(r.columns[0].counts.rows)
}

// Sharing implements executor.ScanWorker.
func (s *morselScan) Sharing() (groups *executor.SharedGroups, workers int, scanned float64) {
	return s.parallel.sharing(s.counts.rows)
}

func (c *parallelScan) sharing(read int64) (groups *executor.SharedGroups, workers int, scanned float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if read == 0 || c.rows == 0 {
		return nil, 0, 0
	}
	return &c.groups, c.workers + 1, float64(read) / float64(c.rows)
}

// refill moves the next morsel, if any, from the queue to the scan.
func (s *columnScan) refill() error {
	blocks, err := s.run.crew.nextMorsel(true)
	for _, b := range blocks {
		s.pieces = append(s.pieces, piece{block: b})
	}
	return err
}

// nextMorsel removes the next blocks from the queue and returns them. An empty result means that the queue is empty. With
// mayStartWorker, which only the request's goroutine sets, it also tries to start workers.
func (c *parallelScan) nextMorsel(mayStartWorker bool) ([]*columnar.Block, error) {
	if c == nil {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return nil, c.err
	}
	share := len(c.blocks) / (2 * c.run.e.opts.Concurrency)
	n := min(expr.Threshold(c.run.env.Expr, morselBlocks, 1), max(share, 1), len(c.blocks))
	morsel := c.blocks[:n:n]
	if c.blocks = c.blocks[n:]; !mayStartWorker {
		return morsel, nil
	}
	each := c.blocksPerWorker(n)
	for more := len(c.blocks) >= each; more && c.startWorker(); {
		more = c.run.slot.Held() && len(c.blocks) >= (c.workers+1)*each // leave a slot for this goroutine
	}
	return morsel, nil
}

// blocksPerWorker returns the number of queued blocks that justify a worker, by the time of the last morsel of the request's
// goroutine. That now takes one of n blocks.
func (c *parallelScan) blocksPerWorker(n int) int {
	blocks, now := c.workerThreshold(), c.run.e.opts.Now()
	if took := now.Sub(c.takenAt); c.taken > 0 && took > 0 {
		blocks = min(blocks, 1+int(time.Duration(c.taken)*workerTimeMin/took))
	}
	c.taken, c.takenAt = n, now
	return blocks
}

// startWorker starts a worker if a slot is free, and reports whether it did. The caller holds mu.
func (c *parallelScan) startWorker() bool {
	c.done.Add(1)
	if !c.run.slot.Go(c.runWorker) {
		c.done.Done()
		return false
	}
	c.workers++
	c.usage.Record(optimization.ParallelScan)
	return true
}

func (c *parallelScan) runWorker(t *scheduler.Slot) {
	defer c.done.Done()
	err := c.runPlan(t)
	t.Release()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.workers--; err != nil && c.err == nil {
		c.err = err
		c.cancel()
	}
}

// runPlan builds a worker's operator tree and runs it over blocks from the queue.
func (c *parallelScan) runPlan(t *scheduler.Slot) (err error) {
	r := c.run
	defer func() {
		if p := recover(); p != nil { // fail the request, not the process
			r.e.opts.Logger.Error("coprocessor request panicked", "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal error: %v", p)
		}
	}()
	env, x := *r.env, *r.env.Expr
	env.SortKeys = nil // it uses the request's own scan, which a worker must not touch
	x.Warnings = &expr.Warnings{Limit: x.Warnings.Limit}
	env.Expr = &x
	if env.Stats != nil {
		env.Stats = executor.NewStats(r.e.opts.Now)
	}
	fields := r.columns[0].Fields()
	scan := &morselScan{blockBatch: newBlockBatch(fields, &x), parallel: c, slot: t}
	scan.minMaxOnly = r.columns[0].minMaxOnly
	env.ScanWorker, env.Slot = scan, t
	leaf := func(*tipb.Executor) (executor.Operator, error) { return scan, nil }
	op, err := executor.BuildOutput(r.root, r.offsets, executor.WithGiven(slices.Concat(r.given, r.received), leaf), &env)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, op.Close()) }()
	out := *c.out
	out.slot, out.small = t, newCoalescer(out.projectFields(), &x)
	for {
		b, err := op.Next(c.ctx)
		if errors.Is(err, io.EOF) {
			c.recordWorker(&env, scan.counts)
			return out.flush(c.ctx)
		}
		if err != nil {
			return err
		}
		if err := out.add(c.ctx, b); err != nil {
			return err
		}
	}
}

// recordWorker adds the statistics and warnings of a finished worker.
func (c *parallelScan) recordWorker(env *executor.Env, counts columnCounts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.add(counts)
	c.envs = append(c.envs, env)
}

// finish waits for the workers after the request's own operators have ended, and merges their statistics and warnings. It releases
// the request's slot first, because a worker may be waiting for one.
func (c *parallelScan) finish() error {
	if c == nil {
		return nil
	}
	c.run.slot.Release()
	c.done.Wait()
	c.run.columns[0].counts.add(c.counts)
	for _, env := range c.envs {
		c.run.env.Stats.Merge(env.Stats)
		c.run.env.Expr.Warnings.Merge(env.Expr.Warnings)
	}
	return c.err
}

// stop cancels the workers and waits for them.
func (c *parallelScan) stop() {
	if c != nil {
		c.cancel()
		c.done.Wait()
	}
}

// morselScan is the scan of a worker. It reads morsels from the queue, and ends early if requests are waiting for a slot.
type morselScan struct {
	blockBatch
	parallel *parallelScan
	slot     *scheduler.Slot
	blocks   []*columnar.Block // the rest of the current morsel
}

var _ executor.Scan = (*morselScan)(nil)

func (s *morselScan) Fields() []*tipb.FieldType { return s.fields }
func (s *morselScan) Close() error              { return nil }

// NextRows implements executor.Scan.
func (s *morselScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if err := s.slot.Yield(ctx); err != nil {
		return executor.Batch{}, err
	}
	for {
		if len(s.blocks) == 0 {
			if s.parallel.run.e.opts.Scheduler.Contended() {
				return executor.Batch{}, io.EOF
			}
			var err error
			if s.blocks, err = s.parallel.nextMorsel(false); err != nil {
				return executor.Batch{}, err
			}
			if len(s.blocks) == 0 {
				return executor.Batch{}, io.EOF
			}
		}
		next := s.blocks[0]
		if s.blocks = s.blocks[1:]; !s.skips(next) {
			return s.open(next), nil
		}
	}
}

// Load implements executor.Scan.
func (s *morselScan) Load(col int, sel []int32) error { return s.loadColumn(col, sel) }

// LoadEncoded implements executor.Scan.
func (s *morselScan) LoadEncoded(col int, sel []int32) error { return s.loadEncoded(col, sel) }

// Next implements executor.Operator.
func (s *morselScan) Next(ctx context.Context) (executor.Batch, error) { return nextLoaded(ctx, s) }
