package rewrite

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// runsLeast is how often a subquery must run for a join to be thought of.
const runsLeast = 16

// unnesting runs a correlated subquery once for all outer rows, whatever it does with their columns (Neumann and Kemper, Unnesting Arbitrary Queries). The
// different values of these columns are its domain. Where the subquery first refers to them its rows are joined with the domain, and each operator above
// keeps the rows of one value apart from those of the others:
//
//	grouping           the domain's columns are further keys; without keys, values that have no rows get the functions' results for none
//	window, sort       they come first in partition and order
//	LIMIT              rows are numbered for each value
//	UNION ALL          each part has them
//
// The outer rows are then joined with the result by these columns. That reads the outer side twice, and all rows of a value where an index would
// lead to the first one, so it is done only where it costs less than a run for each value.
type unnesting struct {
	*Rewriter
	left  logical.Node
	refs  []*scalar.Column // of left, that the subquery refers to
	outer scalar.ColumnSet // the same
	exact bool             // the domain must have no values but those of left
	first bool             // a run ends after its first rows
	runs  float64
	// apart and joined are what the runs cost, and the join.
	apart, joined float64
}

// perValue are the rows of a part of a subquery for all values of its domain, which they have in cols.
type perValue struct {
	logical.Node
	cols []*scalar.Column
}

// unnest makes a join of an apply whose left side has its conditions; nil where that is not possible, or no gain.
func (r *Rewriter) unnest(a *logical.Apply) logical.Node {
	u := &unnesting{Rewriter: r, left: a.Left, outer: scalar.ColumnSet{}, first: a.Kind == logical.JoinSemi}
	u.exact = a.Single && a.Failure == nil || logical.AnyExpression(a.Right, func(e *scalar.Expr) bool { return !r.CanSpeculate(e) })
	free := logical.FreeColumns(a.Right)
	for _, c := range a.Left.Columns() {
		if free[c] && !u.outer[c] {
			u.refs, u.outer[c] = append(u.refs, c), true
		}
	}
	noJoinKey := func(c *scalar.Column) bool {
		return scalar.EvalOf(c.Type) == scalar.EvalJSON || scalar.IsEnumSet(c.Type)
	}
	if slices.ContainsFunc(u.refs, noJoinKey) {
		return nil
	}
	if a.Keep || len(u.refs) == 0 || r.Estimate(a.Left).Rows < r.MinRows(runsLeast) || !u.takesEqualForSame(a.Right) {
		return nil
	}
	all := u.domain()
	if all == nil {
		return nil
	}
	if u.runs = r.Estimate(all.Node).Rows; u.runs < r.MinRows(runsLeast) {
		return nil
	}
	joined := u.join(a)
	if u.apart <= u.joined {
		return nil
	}
	return joined
}

// join joins the left side with the subquery's rows for all values; nil if there is no way to have those.
func (u *unnesting) join(a *logical.Apply) logical.Node {
	if a.Failure != nil {
		return u.joinDeferring(a)
	}
	if proj, total := totalOf(a.Right); total != nil && a.Kind.RightColumns() {
		return u.joinTotals(a.Left, u.refs, proj, total)
	}
	right := u.restate(a.Right)
	if right != nil && a.Single {
		right = u.onlyRows(right, a.Right.Columns())
	}
	on := u.sameValues(u.refs, right)
	if on == nil {
		return nil
	}
	j := a.Join
	j.Right, j.On = right.Node, slices.Concat(a.On, on)
	return &j
}

// joinTotals joins rows that have values of the domain in cols with an aggregate without keys.
func (u *unnesting) joinTotals(rows logical.Node, cols []*scalar.Column, proj *logical.Project, total *logical.Aggregate) logical.Node {
	groups := u.grouped(total)
	on := u.sameValues(cols, groups)
	if on == nil || hasBitAggregate(total) {
		return nil
	}
	out, err := u.joinGroups(rows, proj, groups.Node.(*logical.Aggregate), on)
	if err != nil {
		return nil
	}
	return out
}

// sameValues are the conditions that rows have the values of cols; nil if there are no rows to speak of.
func (u *unnesting) sameValues(cols []*scalar.Column, rows *perValue) (on []*scalar.Expr) {
	if rows == nil {
		return nil
	}
	for i, c := range rows.cols {
		op := scalar.CmpNullEQ
		if isNotNull(rows.Node, c) {
			op = scalar.CmpEQ
		}
		eq, err := u.Compare(op, scalar.Ref(cols[i]), scalar.Ref(c))
		if err != nil {
			return nil
		}
		on = append(on, eq)
	}
	return on
}

// onlyRows is error 1242 if a value has more than one row.
func (u *unnesting) onlyRows(rows *perValue, cols []*scalar.Column) *perValue {
	a := &logical.Aggregate{Child: rows.Node, Keys: refsOf(rows.cols), KeyCols: rows.cols}
	for _, c := range scalar.SortedColumns(scalar.SetOf(cols)) {
		a.Aggs = append(a.Aggs, &logical.AggFunc{Tp: tipb.ExprType_First, Name: "firstrow", Args: []*scalar.Expr{scalar.Ref(c)}, Out: c})
	}
	count := u.shared(a, tipb.ExprType_Count, "count", scalar.WithNotNull(scalar.IntConst(1)), countType())
	return &perValue{&logical.Single{Child: a, Count: count.Col}, rows.cols}
}

// takesEqualForSame reports whether a subquery gives the same rows for equal values, as one of them stands for all in the domain. Strings may differ in case
// and be equal: nothing but comparisons in their own collation may look at them.
func (u *unnesting) takesEqualForSame(n logical.Node) bool {
	ok := true
	logical.Expressions(n, func(e *scalar.Expr) { ok = ok && e.RespectsEquality(u.outer) })
	return ok && !slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return !u.takesEqualForSame(in) })
}

// withDomain joins rows that do not depend on outer ones with the domain, if one of the conditions that follow equates the two: else each row would meet each value.
func (u *unnesting) withDomain(rows logical.Node, conds []*scalar.Expr) *perValue {
	own := scalar.SetOf(rows.Columns())
	conds = u.normalize(conds)
	equal := slices.DeleteFunc(slices.Clone(conds), func(c *scalar.Expr) bool {
		_, _, ok := cost.EquiPair(c, own, u.outer)
		return !ok
	})
	if len(equal) == 0 {
		return nil
	}
	u.addCosts(rows, equal, conds)
	all := u.domain()
	return &perValue{&logical.Join{Kind: logical.JoinInner, Left: rows, Right: all.Node}, all.cols}
}

// addCosts notes what it costs either way to find those of some rows that equal the values.
func (u *unnesting) addCosts(rows logical.Node, equal, conds []*scalar.Expr) {
	u.apart += u.runs * cost.RunCost
	table := scanOf(rows, equal[0])
	if table == nil {
		return
	}
	meeting := func(conds []*scalar.Expr) *logical.Scan {
		s, others := *table, scalar.SetOf(rows.Columns())
		for _, c := range table.Cols {
			delete(others, c)
		}
		s.Conds = slices.Concat(table.Conds, slices.DeleteFunc(slices.Clone(conds), func(c *scalar.Expr) bool { return c.Touches(others) }))
		return &s
	}
	whole, each := u.ScanCost(table), u.ScanCost(meeting(conds))
	if isKeyed := each < whole; !isKeyed || !u.first {
		u.apart += u.runs * each
	}
	partners := meeting(equal)
	u.joined += math.Min(whole, u.runs*u.ScanCost(partners)) + cost.ProbeCost*u.runs*u.Estimate(partners).Rows
}

// scanOf finds the table below filters and joins that a condition is about.
func scanOf(n logical.Node, c *scalar.Expr) *logical.Scan {
	switch n := n.(type) {
	case *logical.Scan:
		if c.Touches(scalar.SetOf(n.Cols)) {
			return n
		}
	case *logical.Select, *logical.Project, *logical.Join:
		for _, in := range n.Inputs() {
			if s := scanOf(in, c); s != nil {
				return s
			}
		}
	}
	return nil
}
