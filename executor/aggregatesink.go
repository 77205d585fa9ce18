package executor

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// groupSink is one worker's part of a parallelAggregation. It evaluates the worker's rows, and passes them or their states on.
type groupSink struct {
	of     *parallelAggregation
	worker *Worker // nil outside of a pipeline
	eval   *evaluator
	plan   *groupPlan

	final    *radixScatter
	distinct []*radixScatter
	hasher   keyHasher

	local *aggregation // for division.plain; nil if there is none. Only its table and account are in use.
	rows  int          // that its table has received
	first int          // the morsel of the table's first rows, so that a group tends to keep its first spelling
	pass  int          // the rows that are still to bypass it

	// The other fields are for a plan that repeatsGroups.
	emitted    []Batch       // results that have not been returned
	aliased    bool          // the last of them is valid only until the next input batch
	having     *havingFilter // may be nil
	order      keyOrder
	ascending  bool // the first key has ascended so far
	partitions bool // it has changed to the second form
	// total counts the rows of all local tables, and reviewed is rows at the last call of adapt.
	total, reviewed int
	usage           optimization.Usage
}

// localGroupsMax is the size at which a local table is flushed.
const localGroupsMax = 128 << 10

// newSink adds a sink for a worker's copy of the plan. Without eval, it takes no batches, and bypasses its local table.
func (p *parallelAggregation) newSink(w *Worker, eval *evaluator, plan *groupPlan) (s *groupSink, err error) {
	s = &groupSink{of: p, worker: w, first: -1, eval: eval, plan: plan}
	p.mu.Lock()
	p.sinks = append(p.sinks, s)
	p.mu.Unlock()
	if s.final, err = newRadixScatter(p.final.plan.types, p.final.keys, plan.env.Expr); err != nil {
		return s, err
	}
	s.distinct = make([]*radixScatter, len(p.distinct))
	for i, r := range p.distinct {
		if s.distinct[i], err = newRadixScatter(r.plan.types, r.keys, plan.env.Expr); err != nil {
			return nil, err
		}
	}
	if p.division == nil || p.division.plain == nil {
		return s, nil
	}
	if s.having = p.of.having; w != nil && s.having != nil {
		if s.having, err = s.having.forWorker(plan); err != nil {
			return nil, err
		}
	}
	s.ascending = plan.isAdaptive() && (s.having == nil || !s.having.flushSplits)
	s.local = &aggregation{eval: eval, plan: p.division.plain.plan.in(plan.env), having: s.having,
		account: account{memory: plan.env.Memory}}
	if eval == nil {
		s.pass = math.MaxInt
	} else if p.unreduced.Load() {
		s.pass = s.passThreshold()
	}
	return s, s.resetLocal()
}

func (s *groupSink) passThreshold() int {
	return expr.Threshold(s.plan.env.Expr, bypassRows, 4*loweredBatchRows)
}

func (s *groupSink) resetLocal() error {
	if err := s.local.startTable(); err != nil {
		return err
	}
	return s.local.set(0)
}

// add takes a batch of the aggregation's input.
func (s *groupSink) add(ctx context.Context, b Batch) error {
	clear(s.eval.computed)
	morsel := -1
	if s.worker != nil {
		morsel = s.worker.morsel
	}
	if s.local != nil && s.local.table.count == 0 {
		s.first = morsel
	}
	onlyLocal := s.local != nil && len(s.distinct) == 0 && s.pass <= 0 && !s.of.bypassing && !s.skipsTable()
	if onlyLocal {
		if ok, err := s.local.addRuns(ctx, b); ok || err != nil {
			return err
		}
	}
	cols, err := s.eval.dense(b, onlyLocal)
	if err != nil {
		return err
	}
	if !s.of.bypassing {
		return s.addDense(ctx, cols, b.Len(), morsel)
	}
	own := &hashedBatch{Batch: Batch{Cols: slices.Clone(cols), Rows: b.Len()}, morsel: morsel}
	if !s.eval.isStable(b) {
		own.Batch = column.Compact(own.Batch)
	}
	if own.hashes, err = s.hasher.hash(s.plan, s.of.singles.keys, own.Batch); err == nil {
		s.interruptIf(s.of.singles.add(own))
	}
	return err
}

// interruptIf has parallelAggregation.relieve called. The statement's goroutine calls that after each of its own batches.
func (s *groupSink) interruptIf(due bool) {
	if due && s.worker != nil {
		s.worker.interrupt()
	}
}

// addDense takes evaluated rows, which come from the morsel with the given number.
func (s *groupSink) addDense(ctx context.Context, cols []arrow.Array, rows, morsel int) error {
	p := s.of
	if p.division == nil || s.skipsTable() {
		s.interruptIf(p.final.add(s.final.chunk(cols, rows, morsel)))
		if p.division != nil {
			s.reviewPartitioning()
		}
		return nil
	}
	for i, part := range p.division.distinct {
		own, n := elementsAt(cols, part.columns), rows
		if args := elementsAt(own, p.distinct[i].keys); s.local != nil || s.plan.groupBy == 0 {
			own, n = withoutNulls(own, args, rows) // they do not count, and would all be in one partition
		}
		s.interruptIf(p.distinct[i].add(s.distinct[i].chunk(own, n, morsel)))
	}
	if s.local == nil {
		return nil
	}
	cols = elementsAt(cols, p.division.plain.columns)
	if s.pass > 0 {
		s.pass -= rows
		b, err := s.local.plan.statesOfRows(cols, rows)
		if err != nil {
			return err
		}
		s.aliased = s.plan.repeatsGroups()
		return s.addStates(p.division.plain, b, morsel)
	}
	if err := s.local.table.add(cols, rows); err != nil {
		return err
	}
	s.having.mark(s.local.table, cols, rows)
	s.rows, s.total = s.rows+rows, s.total+rows
	return s.review(ctx, cols[:s.plan.groupBy])
}

// withoutNulls returns the rows of cols in which no argument is NULL, and their number.
func withoutNulls(cols, args []arrow.Array, rows int) ([]arrow.Array, int) {
	if !slices.ContainsFunc(args, func(a arrow.Array) bool { return a.NullN() > 0 }) {
		return cols, rows
	}
	kept := rowNumbers(rows)
	for _, a := range args {
		valid := column.NullBits(a)
		kept = slices.DeleteFunc(kept, func(row int32) bool { return !column.IsValid(valid, int(row)) })
	}
	return gatherAll(nil, cols, kept), len(kept)
}

// isFull charges the local table, and reports whether it has outgrown its share of 1/part of the query's memory.
func (s *groupSink) isFull(part int) bool {
	env, bytes := s.of.of.plan.env, s.local.table.bytes()
	return bytes > env.Memory.Share(int64(part*env.workersWithin(workerBytes).Width()), math.MaxInt64) || s.local.set(bytes) != nil
}

// review flushes the local table if it is large. The next rows bypass it if it has hardly reduced the last ones. keys are those of
// the last batch, or nil if that is unknown.
func (s *groupSink) review(ctx context.Context, keys []arrow.Array) error {
	if s.plan.repeatsGroups() {
		return s.adapt(ctx, keys)
	}
	t, x := s.local.table, s.plan.env.Expr
	large := t.count >= expr.Threshold(x, localGroupsMax, 4*loweredBatchRows) || s.isFull(8) // the rest is for the partitions
	sampled := large || s.rows >= sampleThreshold(x)
	if t.count > 1 && sampled && 4*t.count > 3*s.rows {
		s.of.unreduced.Store(true)
		s.interruptIf(100*t.count >= singletonPercent*s.rows && !s.of.unique.Swap(true))
		s.pass = s.passThreshold()
	} else if !large {
		return nil
	}
	return s.restart(ctx)
}

// restart flushes the local table before the end of the input, and begins another.
func (s *groupSink) restart(ctx context.Context) error {
	s.having.beforeEarlyFlush()
	if err := s.flush(ctx); err != nil {
		return err
	}
	return s.resetLocal()
}

// flush passes the states of the local table on, and drops it. Its memory stays charged.
func (s *groupSink) flush(ctx context.Context) error {
	if s.local == nil {
		return nil
	}
	t, size := s.local.table, column.BatchSize
	if s.plan.repeatsGroups() {
		size = batchRows(s.plan.env.Expr)
	}
	s.local.table, s.rows = nil, 0
	defer s.having.reset()
	for from := 0; from < t.count; from += size {
		b, err := t.output(from, min(from+size, t.count), true)
		if err == nil {
			b, err = s.having.apply(b, from)
		}
		if err == nil {
			err = cmp.Or(checkpoint(ctx), s.addStates(s.of.division.plain, b, s.first))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addStates takes dense states of some of the functions.
func (s *groupSink) addStates(part *groupSubplan, b Batch, morsel int) error {
	if s.plan.repeatsGroups() {
		s.emitted = append(s.emitted, b)
		return nil
	}
	cols, err := part.allStates(s.plan, b)
	if err == nil {
		s.interruptIf(s.of.final.add(s.final.chunk(cols, b.Rows, morsel)))
	}
	return err
}
