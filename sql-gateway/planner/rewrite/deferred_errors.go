package rewrite

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file decorrelates subqueries whose errors are deferred, such as those in a branch of a CASE. An apply with a failure column
// records the subquery's error for each row. A join can do that only for error 1242 (more than one row), by counting the matches. A
// subquery that may raise other errors is called fallible. It runs once per row unless the cost exceeds fallibleBudget. Otherwise
// it becomes a join, and the statement gets a row-by-row fallback plan that runs if the join fails.

// fallibleBudget is the cost of a few hundred runs of a subquery.
const fallibleBudget = 2e5

// decorrelateDeferring is Decorrelate for an apply with a failure column. The inputs of a are already decorrelated. It returns a
// itself if no join can replace it.
//
//	Apply[failure f](t, subquery)  =>  Project[*, NULL AS f](Join(t, subquery))
func (r *Rewriter) decorrelateDeferring(a *logical.Apply) (logical.Node, error) {
	outer := scalar.SetOf(a.Left.Columns())
	if a.Fallible || a.Single && !correlatedWith(a.Right, outer) {
		return a, nil
	}
	n, err := r.decorrelateApply(a)
	if err != nil || n == logical.Node(a) {
		return n, err
	}
	return logical.WithColumn(n, a.Failure, scalar.Const(datum.Datum{}, a.Failure.Type)), nil
}

// pushFallible continues pushApply for a fallible subquery, after predicates have been pushed into the left side. above are the
// remaining predicates.
func (r *Rewriter) pushFallible(a *logical.Apply, above []*scalar.Expr) (n logical.Node, err error) {
	if a.Keep || r.Estimate(a.Left).Rows*(cost.RunCost+r.readCost(a.Right, nil)) <= fallibleBudget {
		a.Right, err = r.Push(a.Right, nil)
		return logical.NewSelect(a, dedup(above)), err
	}
	a.Fallible, r.JoinedFallible = false, true
	if n, err = r.decorrelateDeferring(a); err != nil {
		return nil, err
	}
	return r.Push(n, above)
}

// readCost estimates the cost of the scans in one run of a subquery. conds are the predicates above n.
func (r *Rewriter) readCost(n logical.Node, conds []*scalar.Expr) (cost float64) {
	switch n := n.(type) {
	case *logical.Scan:
		s, own := *n, scalar.SetOf(n.Cols)
		s.Conds = slices.Concat(n.Conds, slices.DeleteFunc(r.normalize(conds), func(c *scalar.Expr) bool { return !c.Touches(own) }))
		return r.ScanCost(&s)
	case *logical.Select:
		conds = slices.Concat(conds, n.Conds)
	case *logical.Join:
		conds = slices.Concat(conds, n.On)
	}
	for _, in := range n.Inputs() {
		cost += r.readCost(in, conds)
	}
	return cost
}

// joinDeferring is join for an apply with a failure column. For a scalar subquery, the failure column reports error 1242 for the
// outer rows that have more than one match. It returns nil if the subquery cannot be unnested.
func (u *unnesting) joinDeferring(a *logical.Apply) logical.Node {
	if !a.Single {
		plain := *a
		plain.Failure = nil
		joined := u.join(&plain)
		if joined == nil {
			return nil
		}
		return logical.WithColumn(joined, a.Failure, scalar.Const(datum.Datum{}, a.Failure.Type))
	}
	right := u.unnestNode(a.Right)
	if right == nil {
		return nil
	}
	counted := u.maxOneRowPerValue(right, a.Right.Columns()).Node.(*logical.Single)
	on := u.domainConditions(u.refs, &domainPlan{counted.Child, right.cols})
	counted.Count.Type = scalar.Nullable(counted.Count.Type)
	many, err := u.Compare(scalar.CmpGT, scalar.Ref(counted.Count), scalar.IntConst(1))
	if on == nil || err != nil {
		return nil
	}
	code, err := u.CaseOf([]*scalar.Expr{many, scalar.IntConst(scalar.FailureCode(scalar.TooManyRows))})
	if err != nil {
		return nil
	}
	j := a.Join
	j.Right, j.On = counted.Child, slices.Concat(a.On, on)
	return logical.WithColumn(&j, a.Failure, code)
}
