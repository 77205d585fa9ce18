package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// repeatShare is the part of the rows that are different ones, at least, where it is better to leave repeated ones to a grouping above.
const repeatShare = 0.7

// LetRepeat drops groupings that do nothing but remove repeated rows, and few of them, where a grouping above does not mind these: those of
// SELECT DISTINCT in both sides of an EXCEPT, for one.
func (r *Rewriter) LetRepeat(n logical.Node) logical.Node { return r.letRepeat(n, nil) }

// letRepeat is LetRepeat below a consumer. distinguished is nil if the consumer counts duplicates. Otherwise it holds the columns
// of which the consumer can distinguish equal values: their duplicates are not redundant.
func (r *Rewriter) letRepeat(n logical.Node, distinguished scalar.ColumnSet) logical.Node {
	var below scalar.ColumnSet
	switch n := n.(type) {
	case *logical.Union:
		for i, child := range n.Children {
			n.Children[i] = r.letRepeat(child, distinguishedInputs(refsOf(child.Columns()), n.Out, distinguished))
		}
		return n
	case *logical.Project:
		below = distinguishedInputs(n.Exprs, n.Out, distinguished)
	case *logical.Aggregate:
		if r.isRedundantDistinct(n, distinguished) && r.Apply(optimization.DistinctElimination) {
			return r.letRepeat(&logical.Project{Child: n.Child, Exprs: n.Keys, Out: n.KeyCols}, distinguished)
		}
		if len(n.Keys) > 0 && !slices.ContainsFunc(n.Aggs, minds) {
			below = distinguishedByAggregate(n)
		}
	}
	logical.MapInputs(n, func(c logical.Node) logical.Node { return r.letRepeat(c, below) })
	return n
}

// isRedundantDistinct reports whether n only removes duplicates, few of them, which its consumer would ignore.
func (r *Rewriter) isRedundantDistinct(n *logical.Aggregate, distinguished scalar.ColumnSet) bool {
	if _, expands := n.Child.(*logical.Expand); expands || distinguished == nil || len(n.Aggs) > 0 || len(n.Keys) == 0 {
		return false
	}
	return !slices.ContainsFunc(n.KeyCols, func(c *scalar.Column) bool { return distinguished[c] }) &&
		r.Estimate(n).Rows >= repeatShare*r.Estimate(n.Child).Rows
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

// distinguishedByAggregate returns the inputs of which a duplicate-insensitive aggregation can distinguish equal values; nil if
// it is volatile. A plain column is only compared, as a key or as the argument of MIN, MAX or a DISTINCT function.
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

// minds tells functions whose result depends on how often a row comes.
func minds(f *logical.AggFunc) bool {
	switch f.Tp {
	case tipb.ExprType_Min, tipb.ExprType_Max:
		return false
	}
	return !f.Distinct
}
