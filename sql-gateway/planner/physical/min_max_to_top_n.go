package physical

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// maxMinMaxReads is the maximum number of functions that are each replaced with an ordered read.
const maxMinMaxReads = 8

// minMaxToTopN reads each MIN and MAX from one end of an index (rule min_max_to_top_n).
//
// Precondition: there are no group keys, and all functions are MIN or MAX of columns of one table. A key of the table provides the
// order of each column. The ordered reads together cost less than the scan, or that would lock its ranges.
//
//	Aggregate[; MAX(x)](t)  =>  Aggregate[; MAX(x)](Limit[1](Sort[x DESC](Select[x IS NOT NULL](t))))
//
// It returns one logical plan per function, or nil if the rule does not apply.
func (pl *Planner) minMaxToTopN(n *logical.Aggregate) (ends []logical.Node, err error) {
	if len(n.Keys) > 0 || len(n.Aggs) == 0 || len(n.Aggs) > maxMinMaxReads {
		return nil, nil
	}
	cost, all := 0.0, 0.0
	for _, f := range n.Aggs {
		if f.Tp != tipb.ExprType_Min && f.Tp != tipb.ExprType_Max || !f.Args[0].IsCol() || !keyrange.Ordered(f.Args[0].Type) {
			return nil, nil
		}
		s, by, lock := pl.lockedScanBelow(n.Child, []logical.OrderItem{{Expr: f.Args[0], Desc: f.Tp == tipb.ExprType_Max}})
		if s == nil || !by[0].Expr.IsCol() || NeverHolds(s.Conds) || scalar.AnyVolatile(s.Conds) {
			return nil, nil
		}
		all = pl.ChoosePath(s, true).Cost
		one, err := pl.nonNullScan(s, by[0], lock)
		if err != nil {
			return nil, err
		}
		path := pl.FirstPath(one, by, 1, pl.ChoosePath(one, true))
		if path == nil {
			return nil, nil
		}
		cost += path.Cost
		own := *f
		own.Args = []*scalar.Expr{by[0].Expr}
		var first logical.Node = &logical.Limit{Count: 1, Child: &logical.Sort{Child: one, By: by}}
		if lock != nil {
			locked := *lock
			locked.Child, first = first, &locked
		}
		ends = append(ends, &logical.Aggregate{Child: first, Aggs: []*logical.AggFunc{&own}})
	}
	if cost >= all && !pl.locksAny(n) || !pl.Apply(optimization.MinMaxToTopN) {
		return nil, nil
	}
	return ends, nil
}

// lockedScanBelow is scanBelow, but also looks through a lock whose scan takes range locks.
func (pl *Planner) lockedScanBelow(n logical.Node, by []logical.OrderItem) (*logical.Scan, []logical.OrderItem, *logical.Lock) {
	switch n := n.(type) {
	case *logical.Project:
		return pl.lockedScanBelow(n.Child, below(by, n.Exprs, n.Out))
	case *logical.Lock:
		s, by := scanBelow(n.Child, by)
		if s != nil && pl.Locks(s) && locksAllRows(n) && subset(n.Needed(), s.Cols) == nil {
			return s, by, n
		}
	}
	s, _ := n.(*logical.Scan)
	return s, by, nil
}

// nonNullScan returns a copy of s that outputs only the non-NULL values of the column in first, and what lock needs if it is not
// nil.
func (pl *Planner) nonNullScan(s *logical.Scan, first logical.OrderItem, lock *logical.Lock) (*logical.Scan, error) {
	one := *s
	if !scalar.NotNull(first.Expr.Type) {
		null, err := pl.IsNull(first.Expr)
		if err != nil {
			return nil, err
		}
		notNull, err := pl.Not(null)
		if err != nil {
			return nil, err
		}
		one.Conds = append(slices.Clip(s.Conds), notNull)
	}
	one.Cols, one.Offsets, one.Out = nil, nil, []*scalar.Column{first.Expr.Col}
	if lock != nil {
		one.Out = append(one.Out, slices.DeleteFunc(lock.Needed(), func(c *scalar.Column) bool { return c == first.Expr.Col })...)
	}
	needed := scalar.SetOf(one.Out).With(one.Conds...)
	for i, c := range s.Cols {
		if needed[c] {
			one.Cols, one.Offsets = append(one.Cols, c), append(one.Offsets, s.Offsets[i])
		}
	}
	return &one, nil
}

// planMinMax plans the result of minMaxToTopN. Each plan returns one row, and their cross join is the row of the aggregation.
func (pl *Planner) planMinMax(ends []logical.Node, err error) (Node, error) {
	if err != nil {
		return nil, err
	}
	all := ends[0]
	for _, n := range ends[1:] {
		all = &logical.Join{Kind: logical.JoinInner, Left: all, Right: n, Needed: scalar.SetOf(all.Columns(), n.Columns())}
	}
	return pl.Plan(all)
}
