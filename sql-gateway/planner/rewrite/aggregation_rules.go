package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RewriteAggregations applies the aggregation rules to each aggregation of a plan, bottom-up. It tries them in this order:
//
//   - aggregation elimination and distinct aggregate split, which replace the aggregation;
//   - group key encoding and variance decomposition, which change it in place and add a projection above it;
//   - the rules of reduceAggregationWork.
func (r *Rewriter) RewriteAggregations(n logical.Node) logical.Node {
	if l, ok := n.(*logical.Limit); ok && l.Found != logical.FoundAll && r.Enabled(optimization.OrderedAggregation) {
		if a := r.pagedAggregation(l); a != nil {
			r.paged = append(r.paged, a)
		}
	}
	logical.MapInputs(n, r.RewriteAggregations)
	a, ok := n.(*logical.Aggregate)
	if !ok {
		return n
	}
	if p := r.try(optimization.AggregationElimination, func() logical.Node { return r.eliminateAggregation(a) }); p != nil {
		return p
	}
	if p := r.try(optimization.DistinctAggregateSplit, func() logical.Node { return r.splitDistinctAggregates(a) }); p != nil {
		return p
	}
	var above []*logical.Project
	for _, rule := range []func(*logical.Aggregate) *logical.Project{r.encodeGroupKeys, r.decomposeVariances} {
		if p := rule(a); p != nil {
			above = append(above, p)
		}
	}
	out := r.reduceAggregationWork(a)
	for _, p := range slices.Backward(above) {
		p.Child, out = out, p
	}
	return out
}

// reduceAggregationWork tries eager aggregation, early projection, pre-aggregation and sum factoring on one aggregation.
func (r *Rewriter) reduceAggregationWork(a *logical.Aggregate) logical.Node {
	if _, ok := a.Child.(*logical.Join); ok && !slices.Contains(r.paged, a) {
		eager := func() logical.Node { return r.withDecomposedAverages(a, r.aggregateEagerly) }
		if p := r.try(optimization.EagerAggregation, eager); p != nil {
			return p
		}
		rows := r.Estimate(a) // estimated before early projection replaces the expressions
		r.projectEarly(a)
		r.Known[a] = rows
	}
	if slices.ContainsFunc(a.Keys, computesString) {
		if p := r.try(optimization.PreAggregation, func() logical.Node { return r.withDecomposedAverages(a, r.preAggregate) }); p != nil {
			return p
		}
	}
	return r.factorSums(a)
}

// pagedAggregation returns the aggregation below l if its keys are a unique key of one table, and the order uses nothing else. Its
// join stays as it is, so that ordered_aggregation can join just the first rows of that table.
func (r *Rewriter) pagedAggregation(l *logical.Limit) *logical.Aggregate {
	order := scalar.ColumnSet{}
	for n := l.Child; ; n = n.Inputs()[0] {
		switch n := n.(type) {
		case *logical.Select:
		case *logical.Sort:
			for _, o := range n.By {
				order.AddColumns(o.Expr)
			}
		case *logical.Project:
			for c, e := range n.Mapping() {
				if order[c] {
					order.AddColumns(e)
				}
			}
		case *logical.Aggregate:
			if slices.ContainsFunc(n.Aggs, func(f *logical.AggFunc) bool { return order[f.Out] }) || !r.groupsByTableKey(n) {
				return nil
			}
			return n
		default:
			return nil
		}
	}
}

// groupsByTableKey reports whether the keys of a are columns of one table that include a unique key.
func (r *Rewriter) groupsByTableKey(a *logical.Aggregate) bool {
	var joined joinedTables
	joined.collect(a.Child)
	return slices.ContainsFunc(joined.scans, func(s *logical.Scan) bool {
		have := map[int]bool{}
		for _, k := range a.Keys {
			i := slices.Index(s.Cols, k.Col)
			if i < 0 {
				return false
			}
			have[s.Offsets[i]] = true
		}
		return r.IsKey(s.Table, have)
	})
}
