package rewrite

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// groupedLeast is how many rows the right side of a set operation must have to be grouped.
	groupedLeast = 4096
	// groupedTimes is how many of them there must be for each group.
	groupedTimes = 4
)

// groupRight groups the right side of INTERSECT and EXCEPT, of which each row counts once, if few are left then: stores group their rows, and the
// others need not be sent. It returns nil where it does not apply.
func (r *Rewriter) groupRight(n *logical.Join) logical.Node {
	if n.Kind != logical.JoinSemi && n.Kind != logical.JoinAnti || len(n.On) == 0 || len(n.NullAware) > 0 {
		return nil
	}
	right, seen := scalar.SetOf(n.Right.Columns()), scalar.ColumnSet{}
	a := &logical.Aggregate{Child: n.Right}
	for _, c := range n.On {
		if info, ok := scalar.CmpOpOf(c.Sig); c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpNullEQ || !c.RespectsEquality(right) {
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
	if len(a.Keys) == 0 || rows < r.MinRows(groupedLeast) || r.Estimate(overInput(a)).Rows > rows/groupedTimes {
		return nil
	}
	return a
}

// overInput is a grouping of what projections below it are computed from: more is known of that.
func overInput(a *logical.Aggregate) *logical.Aggregate {
	out := *a
	for {
		p, ok := out.Child.(*logical.Project)
		if !ok || scalar.AnyVolatile(p.Exprs) {
			return &out
		}
		out.Keys, out.Child = substituteAll(out.Keys, p.Mapping()), p.Child
	}
}
