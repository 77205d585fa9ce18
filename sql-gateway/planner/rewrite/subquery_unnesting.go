package rewrite

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// minUnnestedRuns is the minimum number of subquery runs for unnesting to be considered.
const minUnnestedRuns = 16

// unnesting is the state of general subquery unnesting (Neumann and Kemper, Unnesting Arbitrary Queries) for one apply. It
// evaluates a correlated subquery once for all outer rows, however the subquery uses their columns.
//
// The domain is the set of distinct values of the referenced outer columns. At the lowest correlated operator, the subquery's rows
// are joined with the domain. Each operator above then keeps the rows of different domain values separate:
//
//	aggregation    the domain columns are additional keys; without keys, a value without rows gets the results for empty input
//	window, sort   the domain columns come first in the partition and the order
//	LIMIT          rows are numbered per domain value
//	UNION ALL      each operand outputs the domain columns
//
// Finally, the outer rows are joined with the result on the domain columns.
type unnesting struct {
	*Rewriter
	left       logical.Node
	refs       []*scalar.Column // the columns of left that the subquery references
	outer      scalar.ColumnSet // refs as a set
	exact      bool             // the domain must have no values beyond those of left: they might raise errors
	stopsEarly bool             // a run of the subquery stops after its first rows
	first      firstRows        // what a run reads if it has ORDER BY ... LIMIT directly over a table
	runs       float64          // the estimated size of the domain
	// applyCost is the estimated cost of one run per domain value, and joinCost that of the unnested plan.
	applyCost, joinCost float64
}

// firstRows describes a read of the first count rows of a table in the order by.
type firstRows struct {
	table *logical.Scan
	by    []logical.OrderItem
	count float64
}

// firstRowsOf describes the first count rows of n in the order by. Its table is nil unless n only filters and projects a scan.
func firstRowsOf(n logical.Node, by []logical.OrderItem, count float64) firstRows {
	switch n := n.(type) {
	case *logical.Scan:
		return firstRows{n, by, count}
	case *logical.Select:
		return firstRowsOf(n.Child, by, count)
	case *logical.Project:
		by = slices.Clone(by)
		for i, o := range by {
			if at := slices.Index(n.Out, o.Expr.Col); o.Expr.IsCol() && at >= 0 {
				by[i].Expr = n.Exprs[at]
			}
		}
		return firstRowsOf(n.Child, by, count)
	}
	return firstRows{}
}

// domainPlan computes a part of the subquery for all domain values at once. cols are its output columns that hold the domain value.
type domainPlan struct {
	logical.Node
	cols []*scalar.Column
}

// unnest replaces an apply with a join, using the method described at unnesting (rule subquery_unnesting). Predicates have already
// been pushed into the left side.
//
// Precondition: the left side can be read a second time. The referenced columns can be join keys, and the subquery cannot
// distinguish their equal values. An equality correlates the subquery. The join is estimated to cost less than one run per domain
// value. That is not a given: the join reads the outer side twice, and reads all rows of a value where an index would lead to the
// first one.
//
//	Apply(a, Limit[1](Sort[b.y](Select[b.x = a.x](b))))
//	=>  Join[a.x <=> d](a, Select[n <= 1](
//	        Window[ROW_NUMBER() OVER (PARTITION BY d ORDER BY b.y) AS n](Join[b.x = d](b, Aggregate[a.x AS d;](a)))))
//
// It returns nil if the rule does not apply.
func (r *Rewriter) unnest(a *logical.Apply) logical.Node {
	u := &unnesting{Rewriter: r, left: a.Left, outer: scalar.ColumnSet{}, stopsEarly: a.Kind == logical.JoinSemi}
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
	if a.Keep || len(u.refs) == 0 || r.Estimate(a.Left).Rows < r.MinRows(minUnnestedRuns) || !u.respectsEquality(a.Right) {
		return nil
	}
	all := u.domain()
	if all == nil {
		return nil
	}
	if u.runs = r.Estimate(all.Node).Rows; u.runs < r.MinRows(minUnnestedRuns) {
		return nil
	}
	joined := u.join(a)
	if u.applyCost <= u.joinCost {
		return nil
	}
	return joined
}

// join joins the left side with the unnested subquery. It returns nil if the subquery cannot be unnested.
func (u *unnesting) join(a *logical.Apply) logical.Node {
	if a.Failure != nil {
		return u.joinDeferring(a)
	}
	if proj, total := totalOf(a.Right); total != nil && a.Kind.RightColumns() {
		return u.joinScalarAggregate(a.Left, u.refs, proj, total)
	}
	right := u.unnestNode(a.Right)
	if right != nil && a.Single {
		right = u.maxOneRowPerValue(right, a.Right.Columns())
	}
	on := u.domainConditions(u.refs, right)
	if on == nil {
		return nil
	}
	j := a.Join
	j.Right, j.On = right.Node, slices.Concat(a.On, on)
	return &j
}

// joinScalarAggregate unnests total, an aggregation without keys, and left-joins it to rows, whose columns cols hold the domain
// value. proj is the projection above total, or nil. It returns nil if total cannot be unnested.
func (u *unnesting) joinScalarAggregate(
	rows logical.Node, cols []*scalar.Column, proj *logical.Project, total *logical.Aggregate,
) logical.Node {
	groups := u.unnestAggregate(total)
	on := u.domainConditions(cols, groups)
	if on == nil || hasBitAggregate(total) {
		return nil
	}
	out, err := u.joinGroups(rows, proj, groups.Node.(*logical.Aggregate), on)
	if err != nil {
		return nil
	}
	return out
}

// domainConditions returns the null-safe equalities between cols and the domain columns of rows. It returns nil if rows is nil or
// an equality cannot be built.
func (u *unnesting) domainConditions(cols []*scalar.Column, rows *domainPlan) (on []*scalar.Expr) {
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

// maxOneRowPerValue returns a plan that outputs the columns cols of the only row of each domain value. It raises error 1242 if a
// value has more than one row.
func (u *unnesting) maxOneRowPerValue(rows *domainPlan, cols []*scalar.Column) *domainPlan {
	a := &logical.Aggregate{Child: rows.Node, Keys: refsOf(rows.cols), KeyCols: rows.cols}
	for _, c := range scalar.SortedColumns(scalar.SetOf(cols)) {
		a.Aggs = append(a.Aggs, logical.FirstRow(c))
	}
	count := u.addAggregate(a, tipb.ExprType_Count, "count", scalar.WithNotNull(scalar.IntConst(1)), countType())
	return &domainPlan{&logical.Single{Child: a, Count: count.Col}, rows.cols}
}

// respectsEquality reports whether subquery n returns the same rows for equal outer values. This is required because one value
// represents all equal ones in the domain. Equal strings may differ in case, for example, so they may only be used in comparisons
// in their own collation.
func (u *unnesting) respectsEquality(n logical.Node) bool {
	ok := true
	logical.Expressions(n, func(e *scalar.Expr) { ok = ok && e.RespectsEquality(u.outer) })
	return ok && !slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return !u.respectsEquality(in) })
}

// withDomain joins uncorrelated rows with the domain. conds are the predicates that the caller applies above the join. It returns
// nil unless one of them equates the two sides, because the join would be a cross product.
func (u *unnesting) withDomain(rows logical.Node, conds []*scalar.Expr) *domainPlan {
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
	return &domainPlan{&logical.Join{Kind: logical.JoinInner, Left: rows, Right: all.Node}, all.cols}
}

// addCosts adds the cost of finding the rows that match the domain values to both applyCost and joinCost. equal are the correlated
// equalities among conds.
func (u *unnesting) addCosts(rows logical.Node, equal, conds []*scalar.Expr) {
	table := scanOf(rows, equal[0])
	if table == nil {
		u.applyCost += u.runs * cost.RunCost
		return
	}
	scanWith := func(conds []*scalar.Expr) *logical.Scan {
		s, others := *table, scalar.SetOf(rows.Columns())
		for _, c := range table.Cols {
			delete(others, c)
		}
		applicable := slices.DeleteFunc(slices.Clone(conds), func(c *scalar.Expr) bool { return c.Touches(others) })
		s.Conds = slices.Concat(table.Conds, applicable)
		return &s
	}
	whole, each := u.ScanCost(table), u.ScanCost(scanWith(conds))
	var ordered *access.Path
	run := float64(cost.RunCost)
	if u.first.table == table {
		s := scanWith(conds)
		ordered = u.FirstPath(s, u.first.by, u.first.count, u.ChoosePath(s, false))
		if ordered != nil && u.first.count <= access.MaxBatchedLimit && u.Enabled(optimization.BatchedKeyAccess) &&
			ordered.CorrelatedPrefix(s.Conds, u.outer) != nil {
			run = cost.GroupSeekCost
		}
	}
	u.applyCost += u.runs * run
	if ordered != nil {
		u.applyCost += u.runs * ordered.Cost
	} else if isKeyed := each < whole; !isKeyed || !u.stopsEarly {
		u.applyCost += u.runs * each
	}
	matches := scanWith(equal)
	joined := u.runs * u.Estimate(matches).Rows
	if ordered != nil { // all partners are sorted; a small domain may have far more of them than an average outer value
		all := u.domain()
		j := &logical.Join{Kind: logical.JoinInner, Left: rows, Right: all.Node, On: u.bindToDomain(all, equal)}
		joined = math.Max(joined, u.Estimate(j).Rows)
	}
	u.joinCost += math.Min(whole, u.runs*u.ScanCost(matches)) + cost.ProbeCost*joined
}

// scanOf returns the first scan below filters, projections and joins whose columns c references, or nil.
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
