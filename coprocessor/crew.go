package coprocessor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/storage/columnar"
)

// crew runs one request on several processors. Its blocks of columns wait in a queue. The request's own goroutine takes from it, and
// whenever a slot is free that no other request waits for, so does a helper: a goroutine with operators of its own, made of the same
// plan, whose rows or partial aggregates go out beside the others, as if they were another region's. A helper that others wait for puts out what
// it has and ends; what is left in the queue is the others' then.
type crew struct {
	run    *dagRun
	out    *output
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu      sync.Mutex
	blocks  []*columnar.Block
	helpers int // at work
	usage   optimization.Usage
	err     error
	counts  columnCounts    // of helpers that are done
	envs    []*executor.Env // theirs
}

const (
	// morselBlocks is how many blocks are taken at a time: neighbours, as their rows are often of the same groups.
	morselBlocks = 8
	// helpBlocks is how many have to be left for a helper to be worth its start.
	helpBlocks = 16
)

func (c *crew) helpThreshold() int { return expr.Threshold(c.run.env.Expr, helpBlocks, 2) }

// mayShare tells plans that are right over any part of a region's rows: what a single scan gives in no particular order, perhaps joined with
// rows that come with the request, and the partial aggregates or first rows of that.
func (r *dagRun) mayShare() bool {
	if !r.merges() || r.slot == nil || r.scans != 1 || len(r.columns) == 0 || len(r.dag.IntermediateOutputChannels) > 0 {
		return false
	}
	e, ordered := executor.GroupsBelow(r.root), true
	switch {
	case e.Tp == tipb.ExecType_TypeAggregation:
		e, ordered = e.Aggregation.Child, false
	case e.Tp == tipb.ExecType_TypeTopN && len(e.TopN.PartitionBy) == 0:
		e = e.TopN.Child
	case r.tracks(): // what has been read so far would not be one range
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
			// Of the side that is hashed, rows are put out once at most.
			j := e.Join
			keepsRight := j.JoinType == tipb.JoinType_TypeRightOuterJoin
			if j.InnerIdx != 1 || keepsRight || len(j.Children) != 2 {
				return false
			}
			e = j.Children[0]
		default:
			return false
		}
	}
}

// newCrew prepares for help with a plan that may have it.
func (r *dagRun) newCrew(ctx context.Context) {
	if !r.env.Expr.Enabled(optimization.ParallelScan) || !r.mayShare() {
		return
	}
	r.crew = &crew{run: r}
	r.crew.ctx, r.crew.cancel = context.WithCancel(ctx)
	if r.sink.shared {
		return
	}
	one, sink, take := new(sync.Mutex), *r.sink, r.sink.take
	sink.take = func(b executor.Batch, scanned *coprocessor.KeyRange) error {
		one.Lock()
		defer one.Unlock()
		return take(b, scanned)
	}
	r.sink = &sink
}

// share leaves the blocks that a scan is to read to the crew, if there is one and they are many.
func (s *columnScan) share() {
	c := s.run.crew
	if c == nil {
		return
	}
	var rows []piece
	var blocks []*columnar.Block
	for _, p := range s.pieces {
		if p.block == nil {
			rows = append(rows, p)
		} else {
			blocks = append(blocks, p.block)
		}
	}
	if len(blocks) >= c.helpThreshold() {
		s.top.sort(blocks)
		s.pieces = rows
		c.mu.Lock()
		defer c.mu.Unlock()
		c.blocks = blocks
	}
}

// refill takes some of them back; there may be none.
func (s *columnScan) refill() error {
	blocks, err := s.run.crew.take(true)
	for _, b := range blocks {
		s.pieces = append(s.pieces, piece{block: b})
	}
	return err
}

// take returns the next blocks; none are left if there are none. The request's own goroutine also looks for help.
func (c *crew) take(own bool) ([]*columnar.Block, error) {
	if c == nil {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return nil, c.err
	}
	n := min(expr.Threshold(c.run.env.Expr, morselBlocks, 1), len(c.blocks))
	taken := c.blocks[:n:n]
	c.blocks = c.blocks[n:]
	if own && len(c.blocks) >= c.helpThreshold() {
		c.hire()
	}
	return taken, nil
}

// hire starts a helper if there is a slot for it.
func (c *crew) hire() {
	if t := c.run.slot.spare(); t != nil {
		c.helpers++
		c.usage.Record(optimization.ParallelScan)
		c.done.Go(func() { c.help(t) })
	}
}

func (c *crew) help(t *slot) {
	err := c.work(t)
	t.give()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.helpers--; err != nil && c.err == nil {
		c.err = err
		c.cancel()
	}
}

// work runs the plan over blocks of the queue.
func (c *crew) work(t *slot) (err error) {
	r := c.run
	defer func() {
		if p := recover(); p != nil { // as for a request
			r.e.opts.Logger.Error("coprocessor request panicked", "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal error: %v", p)
		}
	}()
	env, x := *r.env, *r.env.Expr
	env.Help = nil // the slot that it asks is the request's own
	x.Warnings = &expr.Warnings{Limit: x.Warnings.Limit}
	env.Expr = &x
	if env.Stats != nil {
		env.Stats = executor.NewStats(r.e.opts.Now)
	}
	fields := r.columns[0].Fields()
	scan := &morselScan{blockBatch: newBlockBatch(fields, &x), crew: c, slot: t}
	scan.ends = r.columns[0].ends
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
			c.note(&env, scan.counts)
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

// note adds up what a helper has done.
func (c *crew) note(env *executor.Env, counts columnCounts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.rows += counts.rows
	c.counts.skipped += counts.skipped
	c.counts.bytes += counts.bytes
	c.envs = append(c.envs, env)
}

// finish waits for the helpers after the request's own operators have ended. Nobody waits for one that waits for a slot.
func (c *crew) finish() error {
	if c == nil {
		return nil
	}
	c.run.slot.give()
	c.done.Wait()
	scan := c.run.columns[0]
	scan.counts.rows += c.counts.rows
	scan.counts.skipped += c.counts.skipped
	scan.counts.bytes += c.counts.bytes
	for _, env := range c.envs {
		c.run.env.Stats.Merge(env.Stats)
		c.run.env.Expr.Warnings.Merge(env.Expr.Warnings)
	}
	return c.err
}

// stop ends the helpers.
func (c *crew) stop() {
	if c != nil {
		c.cancel()
		c.done.Wait()
	}
}

// morselScan is the scan of a helper.
type morselScan struct {
	blockBatch
	crew   *crew
	slot   *slot
	blocks []*columnar.Block // taken
}

var _ executor.Scan = (*morselScan)(nil)

func (s *morselScan) Fields() []*tipb.FieldType { return s.fields }
func (s *morselScan) Close() error              { return nil }

// NextRows implements executor.Scan.
func (s *morselScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if err := s.slot.yield(ctx); err != nil {
		return executor.Batch{}, err
	}
	for {
		if len(s.blocks) == 0 {
			if s.slot.s.waiting.Load() > 0 {
				return executor.Batch{}, io.EOF
			}
			var err error
			if s.blocks, err = s.crew.take(false); err != nil {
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
