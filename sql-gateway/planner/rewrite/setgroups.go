package rewrite

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Sides of a set operation, as grouped rows have them.
const (
	leftSide  = 1
	rightSide = 2
	// groupedSides is how many times more different rows the right side may have than the left one for both to be grouped together.
	groupedSides = 4
)

// groupSides makes one grouping of INTERSECT and EXCEPT, which bind makes joins of: rows of both sides by all columns, with the sides that have them. NULL
// is equal to NULL in a grouping. Where the left side is much smaller, it gives nil: a join needs no table of the right one then.
func (r *Rewriter) groupSides(n *logical.Join) logical.Node {
	left, ok := n.Left.(*logical.Aggregate)
	if n.Kind != logical.JoinSemi && n.Kind != logical.JoinAnti || !ok || len(left.Aggs) > 0 || len(n.On) != len(left.KeyCols) || len(n.NullAware) > 0 {
		return nil
	}
	right := partnersOf(left, n)
	if right == nil {
		return nil
	}
	groups := r.Estimate(overInput(left))
	if rows := r.Estimate(n.Right).Rows; rows < r.MinRows(groupedLeast) || r.Estimate(overInput(right)).Rows > groupedSides*groups.Rows {
		return nil
	}
	united := &logical.Union{Children: []logical.Node{&logical.Project{Child: left.Child}, &logical.Project{Child: n.Right}}}
	out := &logical.Aggregate{Child: united, KeyCols: left.KeyCols}
	for i, c := range left.KeyCols {
		out.Keys = append(out.Keys, r.unite(united, left.Keys[i], right.Keys[i], c.Type))
	}
	sides := scalar.WithFlag(scalar.ConstIntType(1), column.FlagNotNull, 0)
	side := r.unite(united, scalar.WithNotNull(scalar.IntConst(leftSide)), scalar.WithNotNull(scalar.IntConst(rightSide)), sides)
	r.Known[out] = groups
	conds, err := r.onSides(out, side, n.Kind == logical.JoinSemi)
	if err != nil {
		return nil
	}
	return logical.NewSelect(out, conds)
}

// partnersOf is the grouping of the right side of a join by the columns that equal, or are NULL with, the keys of the left one; nil if the join compares
// anything else.
func partnersOf(left *logical.Aggregate, n *logical.Join) *logical.Aggregate {
	partners := map[*scalar.Column]*scalar.Column{}
	for _, c := range n.On {
		if info, ok := scalar.CmpOpOf(c.Sig); c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpNullEQ || !c.Args[0].IsCol() || !c.Args[1].IsCol() {
			return nil
		}
		if !c.Args[0].HasOwnCollation() || !c.Args[1].HasOwnCollation() {
			return nil
		}
		partners[c.Args[0].Col] = c.Args[1].Col
	}
	right, have := &logical.Aggregate{Child: n.Right}, scalar.SetOf(n.Right.Columns())
	for _, c := range left.KeyCols {
		partner := partners[c]
		if !have[partner] || scalar.EvalOf(c.Type) == scalar.EvalJSON || !scalar.SameValueType(c.Type, partner.Type) ||
			column.KindOf(c.Type) != column.KindOf(partner.Type) {
			return nil
		}
		// A group with rows of both sides may show the value of either.
		if n.Kind == logical.JoinSemi && !(scalar.EqualIsIdentical(c.Type) && scalar.EqualIsIdentical(partner.Type)) {
			return nil
		}
		right.Keys, right.KeyCols = append(right.Keys, scalar.Ref(partner)), append(right.KeyCols, partner)
	}
	return right
}

// onSides are the conditions for groups that both sides have, or the left one alone.
func (r *Rewriter) onSides(groups *logical.Aggregate, side *scalar.Expr, both bool) (conds []*scalar.Expr, err error) {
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

// unite adds a column to a union of two sides.
func (r *Rewriter) unite(u *logical.Union, left, right *scalar.Expr, ft *tipb.FieldType) *scalar.Expr {
	for i, e := range []*scalar.Expr{left, right} {
		p := u.Children[i].(*logical.Project)
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, r.NewColumn(ft, ""))
	}
	u.Out = append(u.Out, r.NewColumn(ft, ""))
	return scalar.Ref(u.Out[len(u.Out)-1])
}
