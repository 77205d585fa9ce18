package executor

import (
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// OfWholeGroups returns a selection for HAVING pushdown: its conditions apply to complete groups of the partial aggregation below
// it.
//
//	Having(FinalAgg(PartialAgg(scan)))  =>  Having(FinalAgg(OfWholeGroups(PartialAgg(scan))))
//
// Precondition: the scan's key begins with the first group-by column, so the rows of a group are adjacent. A store then sees most
// groups completely, and drops those that fail the conditions. It always returns a group that may have rows elsewhere.
//
// The conditions are stored in RpnConditions. A store without this feature ignores that field and filters nothing.
func OfWholeGroups(conds []*tipb.Expr) *tipb.Selection {
	return &tipb.Selection{RpnConditions: []*tipb.RpnExpr{{Exprs: conds}}}
}

// havingFilter applies an OfWholeGroups selection to the tables of one worker. It tracks the groups that may be incomplete: those
// at either end of an input batch. A batch covers a contiguous key range, so it contains all rows whose first group-by value lies
// strictly between its first and last one. A nil filter passes all groups.
type havingFilter struct {
	conds      []*tipb.Expr
	filter     *expr.Filter
	incomplete []bool // per group: it may have rows elsewhere
	unknown    bool   // any group may be incomplete, for example after a spill
	// flushSplits says that the rows of a key range come in several batches, between which an early flush would split its groups.
	flushSplits bool
	dropped     *atomic.Uint64 // see aggregation.dropped
}

// pushHaving has the aggregation in evaluate an OfWholeGroups selection. It fails unless that has a GROUP BY.
func pushHaving(d *tipb.Selection, in Operator, env *Env) (err error) {
	a, ok := undecorated(in).(*aggregation)
	if !ok || a.plan.groupBy == 0 || a.having != nil {
		return &UnsupportedError{What: "selection of groups without an aggregation"}
	}
	a.having = &havingFilter{conds: d.RpnConditions[0].Exprs, flushSplits: returnsUnmatchedLater(a.in), dropped: &a.dropped,
		unknown: env.runsPipelines(optimization.ParallelAggregation) || !coversKeyRanges(a.in)}
	a.having.filter, err = expr.NewFilter(a.having.conds, in.Fields(), env.Expr)
	return err
}

// forWorker returns the filter for a worker's copy of the plan.
func (h *havingFilter) forWorker(p *groupPlan) (*havingFilter, error) {
	filter, err := expr.NewFilter(h.conds, p.fields, p.env.Expr)
	return &havingFilter{conds: h.conds, filter: filter, unknown: h.unknown, flushSplits: h.flushSplits, dropped: h.dropped}, err
}

// output returns the results of the groups [from, to) of t that pass.
func (h *havingFilter) output(t *groupTable, from, to int) (Batch, error) {
	b, err := t.output(from, to, false)
	if err != nil {
		return b, err
	}
	return h.apply(b, from)
}

// apply selects the groups of a dense batch that satisfy the conditions or may be incomplete. The first has the number from.
// The conditions never see an incomplete group, whose value could raise an error that the complete one does not.
func (h *havingFilter) apply(b Batch, from int) (Batch, error) {
	if h == nil || h.unknown {
		return b, nil
	}
	flags := h.incomplete[from:][:b.Rows]
	b.Sel = make([]int32, 0, b.Rows)
	for i, incomplete := range flags {
		if !incomplete {
			b.Sel = append(b.Sel, int32(i))
		}
	}
	passed, err := h.filter.Apply(b)
	if err != nil {
		return b, err
	}
	b.Sel = make([]int32, 0, len(passed)+b.Rows-len(b.Sel))
	for i, incomplete := range flags {
		holds := len(passed) > 0 && int(passed[0]) == i
		if holds {
			passed = passed[1:]
		}
		if holds || incomplete {
			b.Sel = append(b.Sel, int32(i))
		}
	}
	h.dropped.Add(uint64(b.Rows - len(b.Sel)))
	return column.Compact(b), nil
}

// coversKeyRanges reports whether each batch of op comes from one contiguous key range of a scan.
func coversKeyRanges(op Operator) bool {
	switch op := undecorated(op).(type) {
	case Scan:
		return true
	case *selection:
		return coversKeyRanges(op.Operator)
	case *projection:
		return coversKeyRanges(op.in)
	case *hashJoin:
		return op.split == nil && !op.buildKept() && coversKeyRanges(op.probe.in)
	}
	return false
}

// returnsUnmatchedLater reports whether op, for which coversKeyRanges holds, has an outer join. Such a join returns the matched and
// the unmatched rows of a key range in separate batches.
func returnsUnmatchedLater(op Operator) bool {
	switch op := undecorated(op).(type) {
	case *selection:
		return returnsUnmatchedLater(op.Operator)
	case *projection:
		return returnsUnmatchedLater(op.in)
	case *hashJoin:
		return op.probeKept() || returnsUnmatchedLater(op.probe.in)
	}
	return false
}

// mark flags the groups at both ends of the dense rows that t has just received. It flags all of them if the first group-by column
// has NULLs or is not an integer column.
func (h *havingFilter) mark(t *groupTable, cols []arrow.Array, rows int) {
	if h == nil || h.unknown {
		return
	}
	groups, first := t.groups[:rows], cols[t.plan.keysAt]
	h.incomplete = append(h.incomplete, make([]bool, t.count-len(h.incomplete))...)
	from, to := 0, 0
	switch a := first.(type) {
	case *array.Int64:
		from, to = interior(a.Int64Values())
	case *array.Uint64:
		from, to = interior(a.Uint64Values())
	}
	if first.NullN() > 0 {
		from, to = 0, 0
	}
	for _, g := range groups[:from] {
		h.incomplete[g] = true
	}
	for _, g := range groups[to:] {
		h.incomplete[g] = true
	}
}

// interior returns the range of vals without the leading and the trailing run of equal values.
func interior[T comparable](vals []T) (from, to int) {
	to = len(vals)
	for from < to && vals[from] == vals[0] {
		from++
	}
	for to > from && vals[to-1] == vals[len(vals)-1] {
		to--
	}
	return from, to
}

// invalidate records that any group may be incomplete from now on.
func (h *havingFilter) invalidate() {
	if h != nil {
		h.unknown = true
	}
}

func (h *havingFilter) beforeEarlyFlush() {
	if h != nil && h.flushSplits {
		h.unknown = true
	}
}

// reset clears the flags for a new table.
func (h *havingFilter) reset() {
	if h != nil {
		h.incomplete = h.incomplete[:0]
	}
}
