package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// firstGroups plans the first count rows of n in the order by, which may be empty (rule ordered_aggregation). whole is the plan
// that computes all groups for them.
//
// Precondition: n is an aggregation, possibly below filters and projections, and is not volatile. Its keys and by are columns of
// one table, a key of which keeps the rows of each group together and has the groups in that order. Reading the expected groups
// costs much less than whole.
//
//	TopN[a](Aggregate[a; COUNT(*)](t))  =>  Limit(StreamAggregate[a; COUNT(*)](IndexScan[a; keep order](t)))
//
// It returns whole if the rule does not apply.
func (pl *Planner) firstGroups(n logical.Node, by []logical.OrderItem, count uint64, whole Node) (Node, error) {
	if count > maxPushedTopN || !isGrouped(n) || !pl.Enabled(optimization.OrderedAggregation) || logical.IsVolatile(n) {
		return whole, nil
	}
	if len(by) == 0 && pl.locksAny(n) {
		if p, err := pl.firstDistinctRows(n, count); p != nil || err != nil {
			return p, err
		}
	}
	budget := pl.budgetFor(whole)
	p, err := pl.throughRows(n, by, float64(count), func(n logical.Node, by []logical.OrderItem, count float64) (Node, error) {
		return pl.groupsInOrder(n.(*logical.Aggregate), by, count, budget)
	})
	locks := pl.locksAny(n)
	if p == nil || !locks && 2*Cost(p)+cost.RequestCost >= budget {
		return whole, err
	}
	optimization.OrderedAggregation.Applied()
	if locks { // a fallback would lock all rows
		return &Limit{Base: pl.newBase("Limit", p.Basics().Cols, p.Basics().Rows), Child: p, Count: count}, nil
	}
	return pl.withFallback("FirstGroups", p, whole, count), nil
}

// isGrouped reports whether n is an aggregation with keys, possibly below filters and projections.
func isGrouped(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project, *logical.Select:
		return isGrouped(n.Inputs()[0])
	case *logical.Aggregate:
		return len(n.Keys) > 0
	}
	return false
}

// groupsInOrder returns the cheapest aggregation that has the groups of n in the order by, and reads only the rows of the groups
// that are asked for. count of them are expected to be. It returns nil if there is none.
func (pl *Planner) groupsInOrder(n *logical.Aggregate, by []logical.OrderItem, count, budget float64) (Node, error) {
	exprs, cols := slices.Clone(n.Keys), slices.Clone(n.KeyCols)
	for _, f := range n.Aggs {
		if f.Tp == tipb.ExprType_First {
			exprs, cols = append(exprs, f.Args[0]), append(cols, f.Out)
		}
	}
	items, written := below(by, exprs, cols), slices.Concat(OrderExprs(by), n.Keys)
	for _, k := range n.Keys {
		items = append(items, logical.OrderItem{Expr: k})
	}
	groups := pl.Estimate(n).Rows
	need := (count + 1) * pl.Estimate(n.Child).Rows / groups // the last group ends with a row of the next
	child, err := pl.throughRows(n.Child, items, need, func(n logical.Node, items []logical.OrderItem, need float64) (Node, error) {
		s, keys := pl.orderingScan(n, items), []*scalar.Column{}
		for i, o := range items {
			if s == nil || !o.Expr.HasOwnCollation() || o.Expr.Type.Collate != written[i].Type.Collate {
				return nil, nil
			}
			keys = append(keys, o.Expr.Col)
		}
		var best Node
		for _, order := range pl.GroupOrders(s, items[:len(by)], keys[len(by):]) {
			p, err := pl.rowsInOrder(n, s, order, need, budget)
			if err != nil {
				return nil, err
			}
			best = cheaper(best, p)
		}
		return best, nil
	})
	if child == nil {
		return nil, err
	}
	a := pl.wholeAgg(n, child, math.Min(count, groups)).(*Aggregate)
	a.name, a.Streams = "StreamAgg", true
	return a, nil
}

// firstDistinctRows plans a DISTINCT, possibly below projections, that stops reading at the first row of its count-th group. It
// returns nil if n is any other plan.
func (pl *Planner) firstDistinctRows(n logical.Node, count uint64) (Node, error) {
	switch n := n.(type) {
	case *logical.Project:
		p, err := pl.firstDistinctRows(n.Child, count)
		if p == nil {
			return nil, err
		}
		return pl.newProjection(p, n.Exprs, n.Out), nil
	case *logical.Aggregate:
		if _, rollsUp := n.Child.(*logical.Expand); rollsUp ||
			slices.ContainsFunc(n.Aggs, func(f *logical.AggFunc) bool { return f.Tp != tipb.ExprType_First }) {
			return nil, nil
		}
		child, err := pl.under(false, n.Child)
		if err != nil {
			return nil, err
		}
		optimization.OrderedAggregation.Applied()
		a := pl.wholeAgg(n, child, math.Min(float64(count), pl.Estimate(n).Rows)).(*Aggregate)
		a.Streams, a.Unordered = true, true
		return a, nil
	}
	return nil, nil
}
