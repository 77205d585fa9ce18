package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// RewriteAggregations applies the aggregation rules to each aggregation of a plan, bottom-up. It tries them in this order:
//
//   - aggregation elimination and distinct aggregate split, which replace the aggregation;
//   - group key encoding and variance decomposition, which change it in place and add a projection above it;
//   - the rules of reduceAggregationWork.
func (r *Rewriter) RewriteAggregations(n logical.Node) logical.Node {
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
	if _, ok := a.Child.(*logical.Join); ok {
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
