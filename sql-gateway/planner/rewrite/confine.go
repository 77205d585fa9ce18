package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// confinedLeast is how many rows a grouping must read for it to be worth confining.
const confinedLeast = 16 << 10

// Confine has groupings on the right side of outer, semi and anti joins make only those groups that a small table on the left side leaves partners for:
// in sale JOIN day USING (day) LEFT JOIN (SELECT day, COUNT(*) FROM visit GROUP BY day) v USING (day), the days that the query is about. Inner joins
// need no help: they may join the small table with the grouping first.
func (r *Rewriter) Confine(n logical.Node) logical.Node {
	logical.MapInputs(n, r.Confine)
	j, ok := n.(*logical.Join)
	if !ok || j.Kind == logical.JoinInner || j.Kind == logical.JoinFull || len(j.NullAware) > 0 {
		return n
	}
	left, right := scalar.SetOf(j.Left.Columns()), scalar.SetOf(j.Right.Columns())
	for _, c := range j.On {
		l, key, ok := cost.EquiPair(c, left, right)
		if _, _, transitive := scalar.EquatedColumns(c); !ok || !transitive || !r.isGrouped(j.Right, key.Col) {
			continue
		}
		if small, col := r.confining(j.Left, l.Col); small != nil {
			eq, err := r.Compare(scalar.CmpEQ, key, scalar.Ref(col))
			if err == nil && r.Enabled(optimization.SemiJoinReduction) {
				j.Right = &logical.Join{Kind: logical.JoinSemi, Left: j.Right, Right: small, On: []*scalar.Expr{eq}}
				return r.applied(optimization.SemiJoinReduction, j)
			}
		}
	}
	return n
}

// isGrouped reports whether a column is a key of a grouping of many rows.
func (r *Rewriter) isGrouped(n logical.Node, c *scalar.Column) bool {
	switch n := n.(type) {
	case *logical.Project:
		for i, out := range n.Out {
			if out == c && n.Exprs[i].IsCol() {
				return r.isGrouped(n.Child, n.Exprs[i].Col)
			}
		}
	case *logical.Select:
		return r.isGrouped(n.Child, c)
	case *logical.Aggregate:
		for i, k := range n.KeyCols {
			if k == c && n.Keys[i].IsCol() {
				return r.Estimate(n.Child).Rows >= r.MinRows(confinedLeast)
			}
		}
	}
	return false
}

// confining finds a small table that inner joins below n equate with a column of theirs, and of whose rows conditions leave few; it gives a copy, and
// the column that is equal.
func (r *Rewriter) confining(n logical.Node, c *scalar.Column) (logical.Node, *scalar.Column) {
	j, ok := n.(*logical.Join)
	if !ok || j.Kind == logical.JoinFull {
		return nil, nil
	}
	if j.Kind == logical.JoinInner {
		for _, on := range j.On {
			a, other, ok := scalar.EquatedColumns(on)
			if other == c {
				a, other = other, a
			}
			if !ok || a != c {
				continue
			}
			for _, side := range []logical.Node{j.Left, j.Right} {
				if s, ok := side.(*logical.Scan); ok && scalar.SetOf(s.Cols)[other] && r.leavesFew(s) {
					return copyOf(s), other
				}
			}
		}
		if small, col := r.confining(j.Right, c); small != nil {
			return small, col
		}
	}
	return r.confining(j.Left, c)
}

// leavesFew reports whether a scan has conditions that drop most of the rows of a small table.
func (r *Rewriter) leavesFew(s *logical.Scan) bool {
	rows, _ := r.TableRows(s.Table)
	return len(s.Conds) > 0 && !scalar.AnyVolatile(s.Conds) && !s.Table.Virtual && rows <= confinedLeast && r.Estimate(s).Rows*onceTimes <= rows
}
