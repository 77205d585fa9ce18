package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// evaluator makes the input of a groupPlan from batches.
type evaluator struct {
	in      Operator
	scan    Scan        // in, if its columns wait until an expression looks at them
	exprs   []expr.Expr // group-by expressions, then arguments
	sources []*tipb.Expr
	encoded []bool       // which of them may give encoded columns, or short decimals, see expr.Expr.EvalEncoded
	args    []bool       // which of them functions have
	firsts  []bool       // of these, those of FIRST alone, which looks at few rows
	grouper *agg.Grouper // one that is like that of the rows
	keys    []arrow.Array
	cols    []arrow.Array
	compact *compactor
	runs    agg.Runs
	// computed holds the keys that group has evaluated for the current batch, or nil. A second evaluation would repeat their
	// warnings and change the values of volatile functions.
	computed []arrow.Array
}

func newEvaluator(in Operator, exprs *exprSet, p *groupPlan) *evaluator {
	e := &evaluator{in: in, exprs: exprs.list, sources: exprs.sources, cols: make([]arrow.Array, len(exprs.list)), compact: newCompactor(p.types)}
	e.encoded, e.args = make([]bool, len(exprs.list)), make([]bool, len(exprs.list))
	e.computed = make([]arrow.Array, p.groupBy)
	e.keys, e.firsts = make([]arrow.Array, p.groupBy), make([]bool, len(exprs.list))
	for i, source := range exprs.sources { // a key that is computed is of its type, or groups would not be found again
		e.encoded[i] = i >= p.groupBy || source.Tp == tipb.ExprType_ColumnRef
	}
	for _, fn := range p.funcs {
		for _, at := range fn.args {
			e.firsts[at] = fn.f.Tp == tipb.ExprType_First && (e.firsts[at] || !e.args[at]) && at >= p.groupBy
			e.encoded[at], e.args[at] = e.encoded[at] && agg.TakesEncoded(fn.f), true
		}
	}
	if scan, ok := p.env.lazyScan(in); ok {
		e.scan = scan
		for _, x := range exprs.list {
			x.LoadFrom(scan)
		}
	} else {
		takeEncoded(in)
	}
	return e
}

// next is the next batch of the input.
func (e *evaluator) next(ctx context.Context) (Batch, error) {
	clear(e.computed)
	if e.scan != nil {
		return e.scan.NextRows(ctx)
	}
	return e.in.Next(ctx)
}

// eval evaluates expression i on b, unless group has done so.
func (e *evaluator) eval(i int, b Batch) (arrow.Array, error) {
	if i < len(e.computed) && e.computed[i] != nil {
		return e.computed[i], nil
	}
	return e.exprs[i].Eval(b)
}

// dense evaluates the expressions on b, whose selected rows alone are in the result; the columns are valid until the next call. short allows
// decimals in one word where the functions take them, and strings that are not copied yet for FIRST and as keys.
func (e *evaluator) dense(b Batch, short bool) ([]arrow.Array, error) {
	for i, x := range e.exprs {
		var err error
		if e.cols[i] = nil; short && (e.encoded[i] || e.firsts[i] && b.Sel == nil && e.sources[i].Tp == tipb.ExprType_ColumnRef) {
			e.cols[i], err = x.EvalEncoded(b)
		}
		_, picked := e.cols[i].(*column.Picked)
		taken := picked && e.firsts[i] || i < len(e.keys) && !e.args[i] && e.grouper.Numbers(e.cols[i])
		if err == nil && (e.cols[i] == nil || column.IsEncoded(e.cols[i]) && !(taken && b.Sel == nil)) {
			e.cols[i], err = e.eval(i, b)
		}
		if err != nil {
			return nil, err
		}
	}
	e.compact.compact(e.cols, b.Sel)
	return e.cols, nil
}

// picksKeys reports whether all strings among the keys of b are rows of tables that a join has looked up.
func (e *evaluator) picksKeys(b Batch) (some bool) {
	for i := range e.keys {
		if column.KindOf(e.exprs[i].Type()) != column.Bytes {
			continue
		}
		if b.Sel != nil || e.args[i] || e.sources[i].Tp != tipb.ExprType_ColumnRef {
			return false
		}
		a, err := e.exprs[i].EvalEncoded(b)
		if p, picked := a.(*column.Picked); err != nil || !picked || !p.IsLasting() {
			return false
		}
		some = true
	}
	return some
}

// group puts the selected rows into runs by their groups, whose number it adjusts; ok is false if they are too many.
func (e *evaluator) group(t *groupTable, b Batch) (ok bool, err error) {
	if t.grouper == nil {
		e.runs.SetOne(b.Sel, b.Rows)
		return true, nil
	}
	keys := e.keys
	for i := range keys {
		if e.sources[i].Tp == tipb.ExprType_ColumnRef {
			keys[i], err = e.exprs[i].EvalEncoded(b)
		} else {
			keys[i], err = e.exprs[i].Eval(b)
			e.computed[i] = keys[i]
		}
		if err != nil {
			return false, err
		}
	}
	if e.runs.SetCodes(t.grouper, keys, b.Sel, b.Rows) {
		t.setGroups(t.grouper.Len())
		return true, nil
	}
	for i := range keys {
		if column.IsEncoded(keys[i]) && !(b.Sel == nil && t.grouper.Numbers(keys[i])) {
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

// arguments evaluates those of the functions for all rows of b.
func (e *evaluator) arguments(b Batch) (err error) {
	for i, x := range e.exprs {
		switch {
		case !e.args[i]:
		case e.encoded[i]:
			e.cols[i], err = x.EvalEncoded(b)
		default:
			e.cols[i], err = e.eval(i, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// takesRuns tells tables all of whose functions take the rows of a group at once.
func (t *groupTable) takesRuns() bool {
	for i := range t.funcs {
		if _, ok := t.funcs[i].Accumulator.(agg.RunAccumulator); !ok || t.funcs[i].merge {
			return false
		}
	}
	return t.plan.keysAt == 0
}

// addRuns takes a batch group by group. It reports false, and has taken nothing, where groups are many, or somebody else wants to see the rows.
func (a *aggregation) addRuns(ctx context.Context, b Batch) (ok bool, err error) {
	t := a.table
	if !a.inRuns || a.cuts != nil || a.trial != nil || a.spread != nil || a.frozen != nil || t.count > agg.FewGroups || b.Rows > column.BatchSize {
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
