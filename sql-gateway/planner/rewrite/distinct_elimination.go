package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// minDistinctFraction is the fraction of distinct rows from which a DISTINCT removes too few rows to pay for itself.
const minDistinctFraction = 0.7

// EliminateDistinct removes redundant DISTINCT operations throughout a plan (rule distinct_elimination). The two SELECT DISTINCT
// operands of an EXCEPT are an example.
//
// Precondition: an aggregation without functions removes few rows. Its consumer, through projections and unions, is an aggregation
// with keys that ignores duplicates and cannot distinguish equal values of its columns.
//
//	Aggregate[a; MAX(b)](Aggregate[a, b;](t))  =>  Aggregate[a; MAX(b)](Project[a, b](t))
func (r *Rewriter) EliminateDistinct(n logical.Node) logical.Node { return r.eliminateDistinct(n, nil) }

// eliminateDistinct is EliminateDistinct for the input n of a consumer. distinguished is nil if the consumer is sensitive to
// duplicates. Otherwise it holds the columns in which the consumer can distinguish equal values, such as 'a' and 'A'.
// Duplicates in those columns must still be removed.
func (r *Rewriter) eliminateDistinct(n logical.Node, distinguished scalar.ColumnSet) logical.Node {
	var below scalar.ColumnSet
	switch n := n.(type) {
	case *logical.Union:
		for i, child := range n.Children {
			n.Children[i] = r.eliminateDistinct(child, distinguishedInputs(refsOf(child.Columns()), n.Out, distinguished))
		}
		return n
	case *logical.Project:
		below = distinguishedInputs(n.Exprs, n.Out, distinguished)
	case *logical.Aggregate:
		if r.isRedundantDistinct(n, distinguished) && r.Apply(optimization.DistinctElimination) {
			return r.eliminateDistinct(&logical.Project{Child: n.Child, Exprs: n.Keys, Out: n.KeyCols}, distinguished)
		}
		if len(n.Keys) > 0 && !slices.ContainsFunc(n.Aggs, isDuplicateSensitive) {
			below = distinguishedByAggregate(n)
		}
	}
	logical.MapInputs(n, func(c logical.Node) logical.Node { return r.eliminateDistinct(c, below) })
	return n
}

// isRedundantDistinct reports whether n does nothing but remove a few duplicates that its consumer would ignore.
func (r *Rewriter) isRedundantDistinct(n *logical.Aggregate, distinguished scalar.ColumnSet) bool {
	if _, expands := n.Child.(*logical.Expand); expands || distinguished == nil || len(n.Aggs) > 0 || len(n.Keys) == 0 {
		return false
	}
	return !slices.ContainsFunc(n.KeyCols, func(c *scalar.Column) bool { return distinguished[c] }) &&
		r.Estimate(n).Rows >= minDistinctFraction*r.Estimate(n.Child).Rows
}

// distinguishedInputs translates the distinguished columns among out to the inputs of the expressions that compute them.
func distinguishedInputs(exprs []*scalar.Expr, out []*scalar.Column, distinguished scalar.ColumnSet) scalar.ColumnSet {
	if distinguished == nil || scalar.AnyVolatile(exprs) {
		return nil
	}
	inputs := scalar.ColumnSet{}
	for i, e := range exprs {
		if !e.IsCol() || distinguished[out[i]] || !scalar.SameValueType(e.Col.Type, out[i].Type) {
			e.Distinguished(func(c *scalar.Column) { inputs[c] = true })
		}
	}
	return inputs
}

// distinguishedByAggregate returns the input columns in which a duplicate-insensitive aggregation can distinguish equal values. It
// returns nil if the aggregation is volatile. A plain column is only compared, as a key or as the argument of MIN, MAX or a
// DISTINCT function.
func distinguishedByAggregate(n *logical.Aggregate) scalar.ColumnSet {
	inputs, volatile := scalar.ColumnSet{}, false
	logical.Expressions(n, func(e *scalar.Expr) {
		if volatile = volatile || e.IsVolatile(); !e.IsCol() {
			e.Distinguished(func(c *scalar.Column) { inputs[c] = true })
		}
	})
	if volatile {
		return nil
	}
	return inputs
}

// isDuplicateSensitive reports whether the result of f depends on how often a row occurs.
func isDuplicateSensitive(f *logical.AggFunc) bool {
	switch f.Tp {
	case tipb.ExprType_Min, tipb.ExprType_Max:
		return false
	}
	return !f.Distinct
}
