package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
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

// GroupsBelow returns the aggregation below e if e is an OfWholeGroups selection, and e otherwise.
func GroupsBelow(e *tipb.Executor) *tipb.Executor {
	if e.Tp == tipb.ExecType_TypeSelection && len(e.Selection.GetRpnConditions()) > 0 {
		return e.Selection.Child
	}
	return e
}

// havingFilter is the operator of an OfWholeGroups selection.
type havingFilter struct {
	Operator // the aggregation, possibly in a decorator
	groups   *aggregation
	filter   *expr.Filter
	sel      []int32
}

// newHavingFilter returns nil for an ordinary selection. It fails unless in is a hash aggregation with GROUP BY.
func newHavingFilter(d *tipb.Selection, in Operator, env *Env) (*havingFilter, error) {
	if len(d.RpnConditions) == 0 {
		return nil, nil
	}
	groups, ok := undecorated(in).(*aggregation)
	if !ok || groups.plan.groupBy == 0 {
		return nil, &UnsupportedError{What: "selection of groups without an aggregation"}
	}
	filter, err := expr.NewFilter(d.RpnConditions[0].Exprs, in.Fields(), env.Expr)
	groups.cuts = &boundaryGroups{unknown: !env.Sequential && env.Parallel.Width() > 1 || !coversKeyRanges(groups.in)}
	if returnsUnmatchedLater(groups.in) {
		groups.order = nil // an early flush would split groups that boundaryGroups reports as complete
	}
	return &havingFilter{Operator: in, groups: groups, filter: filter}, err
}

func (s *havingFilter) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := s.Operator.Next(ctx)
		if err != nil {
			return Batch{}, err
		}
		incomplete := s.groups.cuts.flags(s.groups.next-b.Rows, s.groups.next)
		if incomplete == nil {
			return b, nil
		}
		passed, err := s.filter.Apply(b)
		if err != nil {
			return Batch{}, err
		}
		if passed == nil {
			return b, nil
		}
		s.sel = s.sel[:0]
		for i, c := range incomplete {
			holds := len(passed) > 0 && int(passed[0]) == i
			if holds {
				passed = passed[1:]
			}
			if holds || c {
				s.sel = append(s.sel, int32(i))
			}
		}
		if len(s.sel) > 0 {
			b.Sel = s.sel
			return b, nil
		}
	}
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

// boundaryGroups tracks the groups of a table that may be incomplete: those at either end of an input batch. A batch covers a
// contiguous key range, so it contains all rows whose first group-by value lies strictly between its first and last one.
type boundaryGroups struct {
	incomplete []bool // per group: it may have rows elsewhere
	unknown    bool   // any group may be incomplete, for example after a spill
}

// mark flags the groups at both ends of a batch. groups holds the group of each row, first is the first group-by column, and count
// is the number of groups in the table. All groups of the batch are flagged if first has NULLs or is not an integer column.
func (c *boundaryGroups) mark(groups []uint32, first arrow.Array, count int) {
	if c == nil || c.unknown || len(groups) == 0 {
		return
	}
	c.incomplete = append(c.incomplete, make([]bool, count-len(c.incomplete))...)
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
		c.incomplete[g] = true
	}
	for _, g := range groups[to:] {
		c.incomplete[g] = true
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

// flags returns for each group in [from, to) whether it may be incomplete. nil means that all may be.
func (c *boundaryGroups) flags(from, to int) []bool {
	if c.unknown {
		return nil
	}
	return c.incomplete[from:to]
}

// invalidate records that any group may be incomplete from now on.
func (c *boundaryGroups) invalidate() {
	if c != nil {
		c.unknown = true
	}
}

// reset clears the flags for a new table.
func (c *boundaryGroups) reset() {
	if c != nil {
		c.incomplete = c.incomplete[:0]
	}
}
