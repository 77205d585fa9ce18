package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// OfWholeGroups makes a selection above an aggregation whose conditions are about whole groups, as those of HAVING are. The keys of the scan
// below begin with the first group-by column, so that the rows of a group come one after another: a store has most groups whole, and drops
// those that the conditions refuse. What others may have rows of, it gives in any case.
//
// The conditions are where stores that do not know them see none.
func OfWholeGroups(conds []*tipb.Expr) *tipb.Selection {
	return &tipb.Selection{RpnConditions: []*tipb.RpnExpr{{Exprs: conds}}}
}

// GroupsBelow is the aggregation under a selection of OfWholeGroups, or e itself.
func GroupsBelow(e *tipb.Executor) *tipb.Executor {
	if e.Tp == tipb.ExecType_TypeSelection && len(e.Selection.GetRpnConditions()) > 0 {
		return e.Selection.Child
	}
	return e
}

// groupSelection is what such a selection does.
type groupSelection struct {
	Operator // the aggregation, perhaps observed
	groups   *aggregation
	filter   *expr.Filter
	sel      []int32
}

// newGroupSelection returns nil for selections of rows, and where the groups are not those of an aggregation.
func newGroupSelection(d *tipb.Selection, in Operator, env *Env) (*groupSelection, error) {
	if len(d.RpnConditions) == 0 {
		return nil, nil
	}
	below := in
	if o, ok := below.(*observed); ok {
		below = o.Operator
	}
	groups, ok := below.(*aggregation)
	if !ok || groups.plan.groupBy == 0 {
		return nil, &UnsupportedError{What: "selection of groups without an aggregation"}
	}
	filter, err := expr.NewFilter(d.RpnConditions[0].Exprs, in.Fields(), env.Expr)
	groups.cuts = &groupCuts{lost: env.Workers > 1 || !scansOn(groups.in)}
	if returnsUnmatchedLater(groups.in) {
		groups.order = nil // an early flush would split groups that groupCuts reports as whole
	}
	return &groupSelection{Operator: in, groups: groups, filter: filter}, err
}

func (s *groupSelection) Next(ctx context.Context) (Batch, error) {
	for {
		b, err := s.Operator.Next(ctx)
		if err != nil {
			return Batch{}, err
		}
		cut := s.groups.cuts.of(s.groups.next-b.Rows, s.groups.next)
		if cut == nil {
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
		for i, c := range cut {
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

// scansOn reports whether an operator's batches have what a scan finds from one key to another.
func scansOn(op Operator) bool {
	switch op := op.(type) {
	case Scan:
		return true
	case *observed:
		return scansOn(op.Operator)
	case *selection:
		return scansOn(op.Operator)
	case *projection:
		return scansOn(op.in)
	case *hashJoin:
		return op.split == nil && !op.buildKept() && scansOn(op.probe.in)
	}
	return false
}

// returnsUnmatchedLater reports whether op, for which scansOn holds, has an outer join. Such a join returns the matched and the
// unmatched rows of a key range in separate batches.
func returnsUnmatchedLater(op Operator) bool {
	switch op := op.(type) {
	case *observed:
		return returnsUnmatchedLater(op.Operator)
	case *selection:
		return returnsUnmatchedLater(op.Operator)
	case *projection:
		return returnsUnmatchedLater(op.in)
	case *hashJoin:
		return op.probeKept() || returnsUnmatchedLater(op.probe.in)
	}
	return false
}

// groupCuts tells which groups of a table may have rows elsewhere: those at the ends of a batch. Batches are what a scan finds from one key to
// another, so all rows with a first group-by value in between are there.
type groupCuts struct {
	cut  []bool // by group
	lost bool   // the table has given groups away
}

// note takes in the groups of a batch's rows and their first group-by column.
func (c *groupCuts) note(groups []uint32, first arrow.Array, count int) {
	if c == nil || c.lost || len(groups) == 0 {
		return
	}
	c.cut = append(c.cut, make([]bool, count-len(c.cut))...)
	from, to := 0, 0
	switch a := first.(type) {
	case *array.Int64:
		from, to = between(a.Int64Values())
	case *array.Uint64:
		from, to = between(a.Uint64Values())
	}
	if first.NullN() > 0 {
		from, to = 0, 0
	}
	for _, g := range groups[:from] {
		c.cut[g] = true
	}
	for _, g := range groups[to:] {
		c.cut[g] = true
	}
}

// between are the places of the values that are neither like the first nor like the last.
func between[T comparable](vals []T) (from, to int) {
	to = len(vals)
	for from < to && vals[from] == vals[0] {
		from++
	}
	for to > from && vals[to-1] == vals[len(vals)-1] {
		to--
	}
	return from, to
}

// of tells which of the groups [from, to) are cut; nil: any may be.
func (c *groupCuts) of(from, to int) []bool {
	if c.lost {
		return nil
	}
	return c.cut[from:to]
}

// lose notes that the table goes on without the groups that it had.
func (c *groupCuts) lose() {
	if c != nil {
		c.lost = true
	}
}

// reset begins a new table.
func (c *groupCuts) reset() {
	if c != nil {
		c.cut = c.cut[:0]
	}
}
