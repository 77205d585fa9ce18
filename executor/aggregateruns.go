package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/overload"
)

// evaluator reads the input of an aggregation and evaluates the group-by expressions and arguments of its groupPlan.
type evaluator struct {
	in      Operator
	source  batchSource
	scan    Scan        // in, if it decodes columns on demand; else nil
	exprs   []expr.Expr // group-by expressions, then arguments
	sources []*tipb.Expr
	encoded []bool       // per expression: may yield encoded columns or 64-bit decimals, see expr.Expr.EvalEncoded
	args    []bool       // per expression: is an argument of an aggregate function
	firsts  []bool       // per expression: is an argument of FIRST only, which reads few rows
	grouper *agg.Grouper // of the first table; only asked which encodings it accepts
	keys    []arrow.Array
	cols    []arrow.Array
	compact *compactor
	runs    agg.Runs
	// computed holds the keys that group has evaluated for the current batch, or nil. A second evaluation would repeat their
	// warnings and change the values of volatile functions.
	computed []arrow.Array
}

func newEvaluator(in Operator, exprs *exprSet, p *groupPlan) *evaluator {
	e := &evaluator{
		in: in, exprs: exprs.list, sources: exprs.sources,
		cols: make([]arrow.Array, len(exprs.list)), compact: newCompactor(p.types),
	}
	e.encoded, e.args = make([]bool, len(exprs.list)), make([]bool, len(exprs.list))
	e.computed = make([]arrow.Array, p.groupBy)
	e.keys, e.firsts = make([]arrow.Array, p.groupBy), make([]bool, len(exprs.list))
	for i, source := range exprs.sources { // a computed key must have its declared type, or equal keys would not match
		e.encoded[i] = i >= p.groupBy || source.Tp == tipb.ExprType_ColumnRef || column.KindOf(p.types[i]) == column.Bytes
	}
	for _, fn := range p.funcs {
		for _, at := range fn.args {
			e.firsts[at] = fn.f.Tp == tipb.ExprType_First && (e.firsts[at] || !e.args[at]) && at >= p.groupBy
			e.encoded[at], e.args[at] = e.encoded[at] && agg.TakesEncoded(fn.f), true
		}
	}
	e.scan = readLazily(in, exprs.list, p.env)
	return e
}

// next returns the next input batch.
func (e *evaluator) next(ctx context.Context) (Batch, error) {
	overload.Yield(ctx)
	clear(e.computed)
	if e.scan != nil && e.source.err == nil {
		return e.scan.NextRows(ctx)
	}
	return e.source.next(ctx, e.in)
}

// allowsWorkers reports whether workers may evaluate the expressions.
func (e *evaluator) allowsWorkers(env *Env) bool {
	_, pushed := e.in.(*pushInput)
	return env.hasWorkers(optimization.ParallelAggregation) && !pushed && !anySerialExpr(e.sources)
}

// eval evaluates expression i on b, unless group has done so. encoded means that the caller accepts an encoded column. Computing
// such a column again has no side effect.
func (e *evaluator) eval(i int, b Batch, encoded bool) (arrow.Array, error) {
	switch {
	case i < len(e.computed) && e.computed[i] != nil:
		return e.computed[i], nil
	case encoded:
		return e.exprs[i].EvalEncoded(b)
	}
	return e.exprs[i].Eval(b)
}

// isStable reports whether the columns that dense returns for b outlive the next batch.
func (e *evaluator) isStable(b Batch) bool {
	return b.Sel == nil && IsLasting(e.in) &&
		!slices.ContainsFunc(e.cols, func(a arrow.Array) bool { return !slices.Contains(b.Cols, a) })
}

// dense evaluates the expressions on b and returns columns that hold only the selected rows. They are valid until the next call.
// allowEncoded permits 64-bit decimals for the functions that accept them, and unmaterialized strings as keys and as arguments of
// FIRST.
func (e *evaluator) dense(b Batch, allowEncoded bool) ([]arrow.Array, error) {
	for i := range e.exprs {
		var err error
		if e.cols[i] = nil; allowEncoded && (e.encoded[i] || e.firsts[i] && b.Sel == nil && e.sources[i].Tp == tipb.ExprType_ColumnRef) {
			e.cols[i], err = e.eval(i, b, true)
		}
		_, picked := e.cols[i].(*column.Picked)
		accepted := picked && e.firsts[i] || i < len(e.keys) && !e.args[i] && e.grouper.Numbers(e.cols[i])
		if err == nil && (e.cols[i] == nil || column.IsEncoded(e.cols[i]) && !(accepted && isCompactable(e.cols[i], b.Sel))) {
			e.cols[i], err = e.eval(i, b, false)
		}
		if err != nil {
			return nil, err
		}
	}
	e.compact.compact(e.cols, b.Sel)
	return e.cols, nil
}

// isCompactable reports whether the encoded column a stays encoded when a compactor applies the selection.
func isCompactable(a arrow.Array, sel []int32) bool {
	_, coded := a.(*column.Coded)
	return coded || sel == nil
}

// group arranges the selected rows in runs, one per group, and adds new groups to t. ok is false if there are too many groups.
func (e *evaluator) group(t *groupTable, b Batch) (ok bool, err error) {
	if t.grouper == nil {
		e.runs.SetOne(b.Sel, b.Rows)
		return true, nil
	}
	keys := e.keys
	for i := range keys {
		isColumn := e.sources[i].Tp == tipb.ExprType_ColumnRef
		if keys[i], err = e.eval(i, b, isColumn || e.encoded[i]); err != nil {
			return false, err
		}
		if !isColumn && !column.IsEncoded(keys[i]) {
			e.computed[i] = keys[i]
		}
	}
	if e.runs.SetCodes(t.grouper, keys, b.Sel, b.Rows) {
		t.setGroups(t.grouper.Len())
		return true, nil
	}
	for i := range keys {
		if column.IsEncoded(keys[i]) && !(isCompactable(keys[i], b.Sel) && t.grouper.Numbers(keys[i])) {
			if keys[i], err = e.exprs[i].Eval(b); err != nil {
				return false, err
			}
		}
	}
	e.compact.compact(keys, b.Sel)
	t.groups = t.grouper.Group(keys, b.Len(), t.groups)
	if t.setGroups(t.grouper.Len()); t.count > agg.FewGroups {
		return false, nil
	}
	e.runs.SetGroups(t.groups, t.count, b.Sel)
	return true, nil
}

// arguments evaluates the arguments of the aggregate functions on b, without compacting the selected rows.
func (e *evaluator) arguments(b Batch) (err error) {
	for i := range e.exprs {
		if e.args[i] && err == nil {
			e.cols[i], err = e.eval(i, b, e.encoded[i])
		}
	}
	return err
}

// supportsRuns reports whether every function of t can aggregate a whole run at once.
func (t *groupTable) supportsRuns() bool {
	for i := range t.funcs {
		if _, ok := t.funcs[i].Accumulator.(agg.RunAccumulator); !ok || t.funcs[i].merge {
			return false
		}
	}
	return t.plan.keysAt == 0
}

// addRuns implements run aggregation (optimization.RunAggregation), a fast path for low-cardinality GROUP BY.
//
//	batch -> row lists by group (runs) -> one UpdateRun per function and run
//
// Precondition: there are at most agg.FewGroups groups, all functions support runs, and no other path needs the individual rows
// (HAVING pushdown, sampling, partitioned aggregation, spilling of new groups). Otherwise addRuns reports false and has aggregated
// nothing.
func (a *aggregation) addRuns(ctx context.Context, b Batch) (ok bool, err error) {
	t := a.table
	if !a.inRuns || a.having != nil || !a.isSerial() || t.count > agg.FewGroups || b.Rows > column.BatchSize {
		return false, nil
	}
	if ok, err = a.eval.group(t, b); !ok || err != nil {
		return false, err
	}
	a.usage.Record(optimization.RunAggregation)
	if err := a.eval.arguments(b); err != nil {
		return false, err
	}
	for i := range t.funcs {
		f := &t.funcs[i]
		for k, at := range f.args {
			f.cols[k] = a.eval.cols[at]
		}
		update := f.Accumulator.(agg.RunAccumulator).UpdateRun
		if err := a.eval.runs.Each(func(run agg.Run) error { return update(run, f.cols) }); err != nil {
			return false, err
		}
	}
	if tight, err := a.resize(a.bytes()); !tight {
		return true, err
	}
	return true, a.relieve(ctx, 0)
}
