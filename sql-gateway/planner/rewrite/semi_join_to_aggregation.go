package rewrite

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// leftSide and rightSide tag each row with the operand that it comes from.
const (
	leftSide  = 1
	rightSide = 2
	// maxOperandRatio is the maximum ratio of distinct right rows to distinct left rows for both operands to be aggregated
	// together.
	maxOperandRatio = 4
)

// semiJoinToAggregation computes INTERSECT or EXCEPT as one aggregation of both operands (rule semi_join_to_aggregation). The
// binder represents these operations as a semi or anti join on <=>. Grouping has the same semantics: NULL equals NULL.
//
// Precondition: the left side is a DISTINCT, and the join compares each of its columns by <=> with a right column of the same type.
// The right side is large, but does not have far more distinct rows than the left; if it does, the join is cheaper because it needs
// no hash table of the right side.
//
//	SemiJoin[a.x <=> b.x](Aggregate[a.x;](a), b)
//	=>  Select[lo = 1 AND hi = 2](
//	        Aggregate[x; MIN(side) AS lo, MAX(side) AS hi](Union(Project[a.x, 1 AS side](a), Project[b.x, 2](b))))
//
// An anti join keeps the groups with MAX(side) = 1. The function returns nil if the rule does not apply.
func (r *Rewriter) semiJoinToAggregation(n *logical.Join) logical.Node {
	left, ok := n.Left.(*logical.Aggregate)
	if n.Kind != logical.JoinSemi && n.Kind != logical.JoinAnti || !ok || len(left.Aggs) > 0 ||
		len(n.On) != len(left.KeyCols) || len(n.NullAware) > 0 {
		return nil
	}
	right := rightOperandGroups(left, n)
	if right == nil {
		return nil
	}
	groups := r.Estimate(inlineProjections(left))
	rows := r.Estimate(n.Right).Rows
	if rows < r.MinRows(largeSetOperandRows) || r.Estimate(inlineProjections(right)).Rows > maxOperandRatio*groups.Rows {
		return nil
	}
	united := &logical.Union{Children: []logical.Node{&logical.Project{Child: left.Child}, &logical.Project{Child: n.Right}}}
	out := &logical.Aggregate{Child: united, KeyCols: left.KeyCols}
	for i, c := range left.KeyCols {
		out.Keys = append(out.Keys, r.addUnionColumn(united, left.Keys[i], right.Keys[i], c.Type))
	}
	sides := scalar.WithFlag(scalar.ConstIntType(1), column.FlagNotNull, 0)
	leftTag, rightTag := scalar.WithNotNull(scalar.IntConst(leftSide)), scalar.WithNotNull(scalar.IntConst(rightSide))
	side := r.addUnionColumn(united, leftTag, rightTag, sides)
	r.Known[out] = groups
	conds, err := r.sideFilter(out, side, n.Kind == logical.JoinSemi)
	if err != nil {
		return nil
	}
	return logical.NewSelect(out, conds)
}

// rightOperandGroups returns an aggregation of the right side of n by the columns that n compares by <=> with the keys of left, in
// the same order. It returns nil if n has any other condition, or if a pair of columns cannot be grouped together.
func rightOperandGroups(left *logical.Aggregate, n *logical.Join) *logical.Aggregate {
	rightColumns := map[*scalar.Column]*scalar.Column{}
	for _, c := range n.On {
		if info, ok := scalar.CmpOpOf(c.Sig); c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpNullEQ ||
			!c.Args[0].IsCol() || !c.Args[1].IsCol() {
			return nil
		}
		if !c.Args[0].HasOwnCollation() || !c.Args[1].HasOwnCollation() {
			return nil
		}
		rightColumns[c.Args[0].Col] = c.Args[1].Col
	}
	right, have := &logical.Aggregate{Child: n.Right}, scalar.SetOf(n.Right.Columns())
	for _, c := range left.KeyCols {
		rightCol := rightColumns[c]
		if !have[rightCol] || scalar.EvalOf(c.Type) == scalar.EvalJSON || !scalar.SameValueType(c.Type, rightCol.Type) ||
			column.KindOf(c.Type) != column.KindOf(rightCol.Type) {
			return nil
		}
		// A group with rows of both sides may output the value of either, so equal values must be identical.
		if n.Kind == logical.JoinSemi && !(scalar.EqualIsIdentical(c.Type) && scalar.EqualIsIdentical(rightCol.Type)) {
			return nil
		}
		right.Keys, right.KeyCols = append(right.Keys, scalar.Ref(rightCol)), append(right.KeyCols, rightCol)
	}
	return right
}

// sideFilter adds aggregates of the side tag to groups and returns predicates on them. The predicates select the groups that occur
// on both sides if both is set, and otherwise those that occur only on the left.
func (r *Rewriter) sideFilter(groups *logical.Aggregate, side *scalar.Expr, both bool) (conds []*scalar.Expr, err error) {
	is := func(tp tipb.ExprType, name string, which int64) {
		if err != nil {
			return
		}
		f := &logical.AggFunc{Tp: tp, Name: name, Args: []*scalar.Expr{side}, Out: r.NewColumn(scalar.Nullable(side.Type), "")}
		groups.Aggs = append(groups.Aggs, f)
		var eq *scalar.Expr
		eq, err = r.Compare(scalar.CmpEQ, scalar.Ref(f.Out), scalar.IntConst(which))
		conds = append(conds, eq)
	}
	if !both {
		is(tipb.ExprType_Max, "max", leftSide)
		return conds, err
	}
	is(tipb.ExprType_Min, "min", leftSide)
	is(tipb.ExprType_Max, "max", rightSide)
	return conds, err
}

// addUnionColumn adds a column to a union of two projections, and returns a reference to it.
func (r *Rewriter) addUnionColumn(u *logical.Union, left, right *scalar.Expr, ft *tipb.FieldType) *scalar.Expr {
	for i, e := range []*scalar.Expr{left, right} {
		p := u.Children[i].(*logical.Project)
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, r.NewColumn(ft, ""))
	}
	u.Out = append(u.Out, r.NewColumn(ft, ""))
	return scalar.Ref(u.Out[len(u.Out)-1])
}
