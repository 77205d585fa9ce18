package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// reductionThresholdRows is both the minimum input size of an aggregation that is worth reducing, and the maximum size of the table
// that reduces it.
const reductionThresholdRows = 16 << 10

// ReduceBySemiJoins applies semi-join reduction (rule semi_join_reduction) throughout a plan. An aggregation on the right side of
// a join then computes only the groups that can have a match.
//
// Precondition: the join is a left outer, semi, anti or mark join without null-aware conditions. It equates a group key of a large
// aggregation on the right with a left column. An inner join on the left side equates that column with a column of a small,
// selectively filtered table.
//
//	LeftJoin[sale.day = visit.day](Join[sale.day = day.id](sale, day), Aggregate[visit.day; COUNT(*)](visit))
//	=>  LeftJoin[sale.day = visit.day](
//	        Join[sale.day = day.id](sale, day),
//	        SemiJoin[visit.day = day.id](Aggregate[visit.day; COUNT(*)](visit), day))
//
// Inner joins do not need the rule: join reordering can join the small table with the aggregation first.
func (r *Rewriter) ReduceBySemiJoins(n logical.Node) logical.Node {
	logical.MapInputs(n, r.ReduceBySemiJoins)
	j, ok := n.(*logical.Join)
	if !ok || j.Kind == logical.JoinInner || j.Kind == logical.JoinFull || len(j.NullAware) > 0 {
		return n
	}
	left, right := scalar.SetOf(j.Left.Columns()), scalar.SetOf(j.Right.Columns())
	for _, c := range j.On {
		l, key, ok := cost.EquiPair(c, left, right)
		if _, _, transitive := scalar.EquatedColumns(c); !ok || !transitive || !r.isLargeGroupKey(j.Right, key.Col) {
			continue
		}
		if small, col := r.findReducer(j.Left, l.Col); small != nil {
			eq, err := r.Compare(scalar.CmpEQ, key, scalar.Ref(col))
			if err == nil && r.Enabled(optimization.SemiJoinReduction) {
				j.Right = &logical.Join{Kind: logical.JoinSemi, Left: j.Right, Right: small, On: []*scalar.Expr{eq}}
				return r.applied(optimization.SemiJoinReduction, j)
			}
		}
	}
	return n
}

// isLargeGroupKey reports whether c is a group key of an aggregation in n that has a large input.
func (r *Rewriter) isLargeGroupKey(n logical.Node, c *scalar.Column) bool {
	switch n := n.(type) {
	case *logical.Project:
		for i, out := range n.Out {
			if out == c && n.Exprs[i].IsCol() {
				return r.isLargeGroupKey(n.Child, n.Exprs[i].Col)
			}
		}
	case *logical.Select:
		return r.isLargeGroupKey(n.Child, c)
	case *logical.Aggregate:
		for i, k := range n.KeyCols {
			if k == c && n.Keys[i].IsCol() {
				return r.Estimate(n.Child).Rows >= r.MinRows(reductionThresholdRows)
			}
		}
	}
	return false
}

// findReducer finds a small, selectively filtered table that an inner join in n equates with column c. It returns a copy of the
// table's scan and the column that equals c, or nil.
func (r *Rewriter) findReducer(n logical.Node, c *scalar.Column) (logical.Node, *scalar.Column) {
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
				if s, ok := side.(*logical.Scan); ok && scalar.SetOf(s.Cols)[other] && r.isSmallSelectiveScan(s) {
					return copyOf(s), other
				}
			}
		}
		if small, col := r.findReducer(j.Right, c); small != nil {
			return small, col
		}
	}
	return r.findReducer(j.Left, c)
}

// isSmallSelectiveScan reports whether s reads a small table and its predicates reject most rows.
func (r *Rewriter) isSmallSelectiveScan(s *logical.Scan) bool {
	rows, _ := r.TableRows(s.Table)
	return len(s.Conds) > 0 && !scalar.AnyVolatile(s.Conds) && !s.Table.Virtual &&
		rows <= reductionThresholdRows && r.Estimate(s).Rows*smallSideRatio <= rows
}
