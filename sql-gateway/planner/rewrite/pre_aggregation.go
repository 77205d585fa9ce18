package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// preAggregationReduction is the minimum number of input rows per group of a pre-aggregation.
const preAggregationReduction = 32

// preAggregate groups by the source columns of the keys first, and then by the keys themselves (rule pre_aggregation). A computed
// string key is then evaluated once per distinct source value instead of once per row.
//
// Precondition: a key computes a string (the caller checks this), no key is volatile, and all aggregates are decomposable. The
// input is large. The source columns have few distinct values, and their equal values are identical.
//
//	Aggregate[DATE_FORMAT(day, '%Y-%m'); SUM(x)](t)
//	=>  Aggregate[DATE_FORMAT(day, '%Y-%m'); SUM(s)](Aggregate[day; SUM(x) AS s](t))
//
// It returns nil if the rule does not apply.
func (r *Rewriter) preAggregate(a *logical.Aggregate) logical.Node {
	if scalar.AnyVolatile(a.Keys) || slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return !isDecomposable(f) }) {
		return nil
	}
	below, cols := r.Estimate(a.Child), scalar.SortedColumns(usedOf(a.Child, nil, a.Keys))
	unsuitable := func(c *scalar.Column) bool { return below.NdvOf(c) == 0 || !scalar.EqualIsIdentical(c.Type) }
	if below.Rows < r.MinRows(largeAggregationRows) || len(cols) == 0 || slices.ContainsFunc(cols, unsuitable) {
		return nil
	}
	first := &logical.Aggregate{Child: a.Child, Keys: refsOf(cols), KeyCols: cols}
	args := make([]*scalar.Expr, len(a.Aggs))
	for i, f := range a.Aggs {
		args[i] = r.addAggregate(first, f.Tp, f.Name, f.Args[0], f.Out.Type)
	}
	if groups := r.Estimate(first).Rows; groups > cacheResidentGroups || groups*r.MinRows(preAggregationReduction) > below.Rows {
		return nil
	}
	out, err := r.mergePartials(a, first, a.Keys, args)
	if err != nil {
		return nil
	}
	return out
}

func computesString(k *scalar.Expr) bool {
	return k.Kind == scalar.KindFunc && scalar.EvalOf(k.Type) == scalar.EvalString
}
