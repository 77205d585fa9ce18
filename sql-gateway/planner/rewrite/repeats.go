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
func (r *Rewriter) LetRepeat(n logical.Node) logical.Node { return r.letRepeat(n, false) }

// letRepeat is LetRepeat for rows that may be repeated, or not.
func (r *Rewriter) letRepeat(n logical.Node, may bool) logical.Node {
	switch n := n.(type) {
	case *logical.Union:
	case *logical.Project:
		may = may && !scalar.AnyVolatile(n.Exprs)
	case *logical.Aggregate:
		if may && len(n.Aggs) == 0 && len(n.Keys) > 0 && r.Estimate(n).Rows >= repeatShare*r.Estimate(n.Child).Rows {
			if _, isExpand := n.Child.(*logical.Expand); !isExpand && r.Apply(optimization.DistinctElimination) {
				return &logical.Project{Child: r.letRepeat(n.Child, true), Exprs: n.Keys, Out: n.KeyCols}
			}
		}
		may = len(n.Keys) > 0 && !slices.ContainsFunc(n.Aggs, minds)
	default:
		may = false
	}
	logical.MapInputs(n, func(c logical.Node) logical.Node { return r.letRepeat(c, may) })
	return n
}

// minds tells functions whose result depends on how often a row comes.
func minds(f *logical.AggFunc) bool {
	switch f.Tp {
	case tipb.ExprType_Min, tipb.ExprType_Max:
		return false
	}
	return !f.Distinct
}
