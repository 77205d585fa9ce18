package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/invariants"
)

// parallelAggregation continues an aggregation of a large input with several workers (optimization.ParallelAggregation).
//
//	workers -> local tables, if they reduce the rows ---------------------> states -> radixAggregation by key -> groups
//	        -> radixAggregation by DISTINCT arguments, for each list of them ^
//	or
//	workers -> rows -> radixAggregation by key -> groups
//
// The second form suits all functions. It keeps the order of each group's rows if its morsels are single batches of one pipeline,
// so a plan that depends on that order accepts no Morsels. See groupPlan.divide for the first form. A partial aggregation whose
// consumer merges its results emits the states instead of partitioning them, and changes to the second form if that pays off; see
// groupSink.adapt.
//
// The statement's goroutine owns the struct. Each worker has a groupSink, which shares only the radix aggregations and the flags.
type parallelAggregation struct {
	of       *aggregation
	division *groupDivision // nil for the second form
	final    *radixAggregation
	distinct []*radixAggregation // for each of division.distinct
	mu       sync.Mutex          // guards sinks while workers begin
	sinks    []*groupSink
	own      *groupSink  // of the statement's goroutine
	input    *workerTeam // nil unless a pipeline of the input is running
	// unreduced is set once a local table has had nearly as many groups as rows, and unique if hardly any key has repeated.
	unreduced, unique atomic.Bool
	// groupsMax is set once a partial aggregation has changed to the second form, which pays off up to so many groups. saturated is
	// set if memory or more groups have ended that.
	groupsMax   atomic.Int64
	saturated   atomic.Bool
	partitioned keySample

	singles   *singletonBypass // nil if it was never tried
	bypassing bool             // the sinks add their rows to singles

	output parallelOutput
	// consumed is set at the end of the input, and ended once output has begun with the groups of final.
	consumed, ended bool
}

// groupSample holds the first rows of an aggregation, until it is known how they are best aggregated.
type groupSample struct {
	batches []Batch
	rows    int
	bytes   int64
	groups  int // an estimate, once the sample is complete
}

func (t *groupSample) hasManyGroups() bool {
	return t != nil && t.groups > 1 && t.groups >= t.rows/aggSampleRatio
}

const (
	// A sample ends at aggSampleRows rows or aggSampleBytes bytes. Its groups are many if there is one for aggSampleRatio rows.
	aggSampleRows  = 32 << 10
	aggSampleBytes = 16 << 20
	aggSampleRatio = 8
	// parallelMemoryMin is the memory of a query below which its aggregations are serial.
	parallelMemoryMin = 16 << 20
)

func sampleThreshold(x *expr.Context) int {
	return expr.Threshold(x, aggSampleRows, 2*loweredBatchRows)
}

// allowParallel lets a new aggregation become parallel, if its environment and its functions permit.
func (a *aggregation) allowParallel(env *Env) {
	if a.plan.repeatsGroups() {
		a.mayBeParallel = a.plan.isAdaptive() || env.hasWorkers(optimization.ParallelAggregation)
		return
	}
	least := expr.Threshold[int64](env.Expr, parallelMemoryMin, 1)
	if !env.runsPipelines(optimization.ParallelAggregation) || env.Memory.Share(1, least) < least || !a.plan.isPartitionable() ||
		slices.ContainsFunc(a.eval.sources, func(e *tipb.Expr) bool { return hasLongGenerator(e, expr.MaxDepth) }) {
		return
	}
	if a.mayBeParallel = true; !a.plan.isSplittable() {
		a.trial = new(groupSample)
	}
}

// isLarge reports whether the rows so far justify a parallelAggregation, although no pipeline has arrived.
func (a *aggregation) isLarge() bool {
	x := a.plan.env.Expr
	if a.plan.repeatsGroups() {
		return a.table.count >= expr.Threshold(x, bytewiseGroupsMin, 4)
	}
	return a.trial == nil && a.inputRows >= sampleThreshold(x)
}

// addSample buffers rows, and ends the sample once it is complete.
func (a *aggregation) addSample(ctx context.Context, cols []arrow.Array, rows int) error {
	t := a.trial
	own := column.Compact(Batch{Cols: cols, Rows: rows})
	t.batches, t.rows, t.bytes = append(t.batches, own), t.rows+rows, t.bytes+column.Size(own)
	if t.rows < sampleThreshold(a.plan.env.Expr) && t.bytes < a.memory.Share(spillShare, aggSampleBytes) {
		return nil
	}
	groups, err := t.estimateGroups(a.plan)
	if err != nil {
		return err
	}
	if t.groups = groups; t.hasManyGroups() || a.plan.isDivisible() || slices.ContainsFunc(a.plan.funcs, isCostly) {
		return a.startParallel(ctx)
	}
	return a.endSample(ctx)
}

// endSample aggregates the buffered rows, if there are any, and leaves the aggregation serial.
func (a *aggregation) endSample(ctx context.Context) error {
	t := a.trial
	if t == nil {
		return nil
	}
	a.trial, a.mayBeParallel = nil, false
	for _, b := range t.batches {
		if err := a.add(ctx, b.Cols, b.Rows, 0); err != nil {
			return err
		}
	}
	return nil
}

// estimateGroups estimates the number of distinct keys from the occupied slots in a bitmap of their hashes.
func (t *groupSample) estimateGroups(p *groupPlan) (int, error) {
	h, err := agg.NewHasher(p.bytewiseKeys()) // spellings hardly change an estimate
	if err != nil {
		return 0, err
	}
	const size = 8 * aggSampleRows
	var slots [size / 64]uint64
	var hashes []uint64
	for _, b := range t.batches {
		hashes = h.Hash(b.Cols[p.keysAt:][:p.groupBy], b.Rows, hashes)
		for _, k := range hashes {
			slots[k/64%uint64(len(slots))] |= 1 << (k % 64)
		}
	}
	occupied := 0
	for _, slotBits := range slots {
		occupied += bits.OnesCount64(slotBits)
	}
	return int(-size * math.Log1p(-float64(min(occupied, size-1))/size)), nil
}

// startParallel hands the table or the sample to a parallelAggregation.
func (a *aggregation) startParallel(ctx context.Context) error {
	p := &parallelAggregation{of: a, output: parallelOutput{accepted: a.acceptsMorsels}}
	switch {
	case a.plan.repeatsGroups():
		p.division, p.final = a.plan.divide(), newRadixAggregation(a.plan.bytewise(), a.plan.keyColumns())
	case a.plan.isDivisible() && !a.trial.hasManyGroups():
		p.division = a.plan.divide()
		state := a.plan.overState()
		p.final = newRadixAggregation(state, state.keyColumns())
		for _, part := range p.division.distinct {
			p.distinct = append(p.distinct, newRadixAggregation(part.plan, part.plan.funcs[0].args))
		}
	default:
		p.final = newRadixAggregation(a.plan, a.plan.keyColumns())
	}
	if !a.plan.repeatsGroups() {
		a.having = nil // it may pass any group
	}
	sample := a.trial
	a.parallel, a.trial, a.mayBeParallel = p, nil, false
	own, err := p.newSink(nil, a.eval, a.plan)
	if p.own = own; err != nil {
		return err
	}
	if sample == nil {
		own.local.table, own.rows, own.total, a.table = a.table, a.inputRows, a.inputRows, new(groupTable)
		a.eval.grouper = own.local.table.grouper
		return cmp.Or(a.set(0), own.review(ctx, nil), p.relieve(ctx))
	}
	p.unique.Store(100*sample.groups >= singletonPercent*sample.rows)
	for _, b := range sample.batches {
		if err := own.addDense(ctx, b.Cols, b.Rows, -1); err != nil {
			return err
		}
	}
	return p.relieve(ctx)
}

// next is Next. After errInputPending it can be called again.
func (p *parallelAggregation) next(ctx context.Context) (b Batch, err error) {
	for b.Len() == 0 && err == nil {
		switch {
		case len(p.own.emitted) > 0:
			b = popBatch(&p.own.emitted)
		case p.input != nil:
			if b, err = p.nextOf(ctx, p.input); errors.Is(err, io.EOF) {
				err, p.input = p.input.close(), nil
			}
		case !p.consumed:
			err = p.read(ctx)
		default:
			return p.nextGroups(ctx)
		}
	}
	return b, err
}

// read aggregates the next batch of the input on the statement's goroutine. It leaves the following ones to workers, unless copying
// them would cost more than a small table does.
func (p *parallelAggregation) read(ctx context.Context) error {
	plan, eval := p.of.plan, p.of.eval
	p.own.aliased = false
	b, err := eval.next(ctx)
	m := AsMorsels(err)
	switch {
	case errors.Is(err, io.EOF):
		return p.finish(ctx)
	case m != nil:
		if invariants.Enabled && !plan.isDivisible() {
			invariants.Failf("an aggregation that depends on the order of rows has received a pipeline")
		}
	case err != nil:
		return err
	default:
		if err := cmp.Or(p.own.add(ctx, b), p.relieve(ctx)); err != nil {
			return err
		}
		worthwhile := IsLasting(eval.in) || !plan.isSplittable() || p.unreduced.Load()
		if !worthwhile || plan.env.Sequential || eval.scan != nil || p.own.aliased || !eval.allowsWorkers(plan.env) {
			return nil
		}
		m = eval.source.morsels(eval.in)
	}
	optimization.ParallelAggregation.Applied()
	m.anyOrder = true // only a plan that repeatsGroups has results here
	m.Then(p.inputStage)
	p.input = newWorkerTeam(ctx, m, plan.env)
	return nil
}

// nextOf returns the next batch that the sinks of a team emit.
func (p *parallelAggregation) nextOf(ctx context.Context, team *workerTeam) (Batch, error) {
	for {
		b, err := team.next(ctx)
		if !errors.Is(err, errInterrupted) {
			return b, err
		}
		if err := p.relieve(ctx); err != nil {
			return Batch{}, err
		}
		team.resume()
	}
}

// run runs a pipeline into a sink, which is its last stage and emits nothing.
func (p *parallelAggregation) run(ctx context.Context, m *Morsels, sink Stage) error {
	m.Then(sink)
	team := newWorkerTeam(ctx, m, p.of.plan.env)
	if _, err := p.nextOf(ctx, team); !errors.Is(err, io.EOF) {
		return errors.Join(err, team.close())
	}
	return team.close()
}

// inputStage is the sink of the input's rows.
func (p *parallelAggregation) inputStage(w *Worker, in Operator) (Operator, error) {
	eval, plan, err := compileGroups(p.of.desc, in, w.Env)
	if err != nil {
		return nil, err
	}
	s, err := p.newSink(w, eval, plan)
	if eval.scan != nil {
		in = unloadedRows{eval.scan}
	}
	return sinkStage{in, s, s.add}, err
}

// unloadedRows returns the batches of a scan without their columns, for an evaluator that loads them itself, encoded if it can.
type unloadedRows struct{ Scan }

func (s unloadedRows) Next(ctx context.Context) (Batch, error) { return s.NextRows(ctx) }

// sinkStage passes the batches of its input to a method of a sink, and returns what that emits, if anything.
type sinkStage struct {
	Operator
	sink *groupSink
	add  func(context.Context, Batch) error
}

func (s sinkStage) Fields() []*tipb.FieldType { return s.sink.plan.fields }
func (s sinkStage) Lasting() bool             { return !s.sink.aliased }

func (s sinkStage) Next(ctx context.Context) (Batch, error) {
	if len(s.sink.emitted) == 0 {
		b, err := s.Operator.Next(ctx)
		if s.sink.aliased = false; err == nil {
			err = s.add(ctx, b)
		}
		if err != nil || len(s.sink.emitted) == 0 {
			return Batch{}, err
		}
	}
	return popBatch(&s.sink.emitted), nil
}

// relieve does what the sinks have interrupted their workers for.
func (p *parallelAggregation) relieve(ctx context.Context) error {
	if p.unique.Load() {
		p.startSingletons()
	}
	if r := p.final; p.of.plan.repeatsGroups() && r.memory.Tight(r.held+r.buffered) {
		p.saturated.Store(true) // emitting the rows is cheaper than spilling them
		return nil
	}
	if err := p.reviewSingletons(ctx, false); err != nil {
		return err
	}
	for _, r := range p.distinct {
		if err := r.relieve(ctx); err != nil {
			return err
		}
	}
	return p.final.relieve(ctx)
}

// finish flushes the local tables, and starts the output.
func (p *parallelAggregation) finish(ctx context.Context) error {
	env := p.of.plan.env
	p.consumed = true
	err := env.Parallel.ForEach(ctx, len(p.sinks), func(_, i int) error {
		p.sinks[i].worker = nil
		return p.sinks[i].flush(ctx)
	})
	if p.of.plan.repeatsGroups() {
		for _, s := range p.sinks[1:] {
			p.own.emitted, s.emitted = append(p.own.emitted, s.emitted...), nil
			collectWarnings(env.Expr.Warnings, s.plan.env)
		}
		return err
	}
	p.releaseSinks()
	p.unique.Store(false)
	for i := 0; i < len(p.distinct) && err == nil; i++ {
		err = p.finishDistinct(ctx, i)
	}
	if err != nil {
		return err
	}
	m, err := p.finishSingletons(ctx)
	if m == nil || err != nil {
		return err
	}
	return p.output.start(ctx, m, env, optimization.ParallelAggregation)
}

// nextGroups is next after finish, and after the batches that the sinks have emitted.
func (p *parallelAggregation) nextGroups(ctx context.Context) (Batch, error) {
	b, err := p.output.next(ctx)
	if !errors.Is(err, io.EOF) || p.ended || p.of.plan.repeatsGroups() && p.groupsMax.Load() == 0 {
		return b, err
	}
	p.releaseSinks()
	p.ended = true
	p.singles.close()
	m, err := p.final.morsels(ctx)
	if err == nil {
		err = p.output.start(ctx, m, p.of.plan.env, optimization.ParallelAggregation)
	}
	if err != nil {
		return Batch{}, err
	}
	return p.output.next(ctx)
}

// finishDistinct aggregates the distinct values of one list of arguments, and adds the states to the final aggregation.
func (p *parallelAggregation) finishDistinct(ctx context.Context, i int) error {
	m, err := p.distinct[i].morsels(ctx)
	if err != nil {
		return err
	}
	return p.run(ctx, m, func(w *Worker, in Operator) (Operator, error) {
		s, err := p.newSink(w, nil, p.of.plan.in(w.Env))
		return sinkStage{in, s, func(_ context.Context, b Batch) error { return s.addStates(&p.division.distinct[i], b, 0) }}, err
	})
}

// peak estimates the most memory that the aggregation has held.
func (p *parallelAggregation) peak() (n int64) {
	if p.input != nil { // the workers are changing it
		return 0
	}
	if p.singles != nil {
		n = p.singles.peak
	}
	for _, r := range append([]*radixAggregation{p.final}, p.distinct...) {
		n += r.peak
	}
	for _, s := range p.sinks {
		if s.local != nil {
			n += s.local.peak
		}
	}
	return n
}

func (p *parallelAggregation) close() error {
	if p == nil {
		return nil
	}
	err := errors.Join(p.input.close(), p.output.close(), p.final.close())
	p.singles.close()
	for _, r := range p.distinct {
		err = errors.Join(err, r.close())
	}
	p.releaseSinks()
	return err
}

func (p *parallelAggregation) releaseSinks() {
	for _, s := range p.sinks {
		if s.local != nil {
			s.local.account.close()
		}
	}
}
