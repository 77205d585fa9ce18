package executor

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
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
}

// localGroupsMax is the size at which a local table is flushed.
const localGroupsMax = 128 << 10

// newSink adds a sink for a worker's copy of the plan. Without eval, it takes no batches, and bypasses its local table.
func (p *parallelAggregation) newSink(w *Worker, eval *evaluator, plan *groupPlan) (s *groupSink, err error) {
	s = &groupSink{of: p, worker: w, first: -1, eval: eval, plan: plan}
	p.sinks = append(p.sinks, s)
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
	s.local = &aggregation{eval: eval, plan: p.division.plain.plan.in(plan.env), account: account{memory: plan.env.Memory}}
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
	onlyLocal := s.local != nil && len(s.distinct) == 0 && s.pass <= 0 && !s.of.bypassing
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
	if p.division == nil {
		s.interruptIf(p.final.add(s.final.chunk(cols, rows, morsel)))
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
		t, err := s.local.plan.tableOfRows(cols, rows)
		if err != nil {
			return err
		}
		return s.addStates(p.division.plain, Batch{Cols: t.rows, Rows: rows}, morsel)
	}
	if err := s.local.table.add(cols, rows); err != nil {
		return err
	}
	s.rows += rows
	return s.review(ctx)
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

// review flushes the local table if it is large. The next rows bypass it if it has hardly reduced the last ones.
func (s *groupSink) review(ctx context.Context) error {
	t, env := s.local.table, s.of.of.plan.env
	large := t.count >= expr.Threshold(env.Expr, localGroupsMax, 4*loweredBatchRows) ||
		t.bytes() > env.Memory.Share(int64(8*env.workersWithin(workerBytes).Width()), math.MaxInt64)
	sampled := large || s.rows >= sampleThreshold(env.Expr)
	if t.count > 1 && sampled && 4*t.count > 3*s.rows {
		s.of.unreduced.Store(true)
		s.interruptIf(100*t.count >= singletonPercent*s.rows && !s.of.unique.Swap(true))
		s.pass = s.passThreshold()
	} else if !large && s.local.set(t.bytes()) == nil {
		return nil
	}
	if err := s.flush(ctx); err != nil {
		return err
	}
	return s.resetLocal()
}

// flush passes the states of the local table on, and drops it.
func (s *groupSink) flush(ctx context.Context) error {
	if s.local == nil {
		return nil
	}
	t := s.local.table
	s.local.table, s.rows = nil, 0
	s.local.account.close()
	for from := 0; from < t.count; from += column.BatchSize {
		b, err := t.output(from, min(from+column.BatchSize, t.count), true)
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
	cols, err := part.allStates(s.plan, b)
	if err == nil {
		s.interruptIf(s.of.final.add(s.final.chunk(cols, b.Rows, morsel)))
	}
	return err
}
