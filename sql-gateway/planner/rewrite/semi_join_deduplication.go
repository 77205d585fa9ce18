package rewrite

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// largeSetOperandRows is the minimum size of the right operand.
	largeSetOperandRows = 4096
	// deduplicationReduction is the minimum number of rows per distinct row of the right operand.
	deduplicationReduction = 4
)

// deduplicateRightSide removes duplicates from the right side of a semi or anti join (rule semi_join_deduplication). The stores can
// compute the aggregation, and then send fewer rows.
//
// Precondition: all join conditions are <=> comparisons, as in the joins that implement INTERSECT and EXCEPT. They use plain right
// columns in their own collation. The right side is large and has many duplicates.
//
//	SemiJoin[a.x <=> b.x](a, b)  =>  SemiJoin[a.x <=> b.x](a, Aggregate[b.x;](b))
//
// It returns the new right side, or nil if the rule does not apply.
func (r *Rewriter) deduplicateRightSide(n *logical.Join) logical.Node {
	if n.Kind != logical.JoinSemi && n.Kind != logical.JoinAnti || len(n.On) == 0 || len(n.NullAware) > 0 {
		return nil
	}
	right, seen := scalar.SetOf(n.Right.Columns()), scalar.ColumnSet{}
	a := &logical.Aggregate{Child: n.Right}
	for _, c := range n.On {
		if info, ok := scalar.CmpOpOf(c.Sig); c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpNullEQ ||
			!c.RespectsEquality(right) {
			return nil
		}
		for _, e := range c.Args {
			switch {
			case !e.Touches(right):
			case !e.IsCol():
				return nil
			case !seen[e.Col]:
				seen[e.Col] = true
				a.Keys, a.KeyCols = append(a.Keys, scalar.Ref(e.Col)), append(a.KeyCols, e.Col)
			}
		}
	}
	rows := r.Estimate(n.Right).Rows
	if len(a.Keys) == 0 || rows < r.MinRows(largeSetOperandRows) ||
		r.Estimate(inlineProjections(a)).Rows > rows/deduplicationReduction {
		return nil
	}
	return a
}

// inlineProjections returns a copy of a whose keys are expressed over the input of the projections below it. The copy is only for
// estimation: more statistics are known for that input.
func inlineProjections(a *logical.Aggregate) *logical.Aggregate {
	out := *a
	for {
		p, ok := out.Child.(*logical.Project)
		if !ok || scalar.AnyVolatile(p.Exprs) || anyInflates(out.Keys, p.Mapping(), maxMergeGrowth) {
			return &out
		}
		out.Keys, out.Child = substituteAll(out.Keys, p.Mapping()), p.Child
	}
}
