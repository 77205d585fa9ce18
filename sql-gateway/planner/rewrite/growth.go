package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// The number of nodes by which a rule may inflate an expression; see scalar.Expr.Inflates.
const (
	maxMergeGrowth    = 128  // the rule saves an operator
	maxPushdownGrowth = 1024 // the rule may let the stores filter or aggregate rows
	maxGuardedGrowth  = 4096 // the rule may keep an expression from being evaluated for rows on which it fails
)

// anyInflates reports whether substituting m inflates one of list by more than limit nodes.
func anyInflates(list []*scalar.Expr, m map[*scalar.Column]*scalar.Expr, limit int) bool {
	return slices.ContainsFunc(list, func(e *scalar.Expr) bool { return e.Inflates(m, limit) })
}

// inflates is anyInflates for the columns m of operator n, with a limit that tests can lower. An operator that remains computes its
// columns for all rows, also where a condition above guards them. If they can fail, the limit is therefore maxGuardedGrowth.
func (r *Rewriter) inflates(list []*scalar.Expr, m map[*scalar.Column]*scalar.Expr, n logical.Node, limit int) bool {
	if p, ok := n.(*logical.Project); ok && p.Materialized {
		return anyInflates(list, m, 0)
	}
	return anyInflates(list, m, expr.Threshold(r.Ctx.Expr, limit, 8)) &&
		(anyInflates(list, m, maxGuardedGrowth) || !anyComputed(n, r.MayFail))
}

// inflatesPredicate reports whether p must stay above n, which computes m. The last substitution on the way to a scan is always
// made: it may yield a condition on an indexed expression, and cannot be compounded.
func (r *Rewriter) inflatesPredicate(p *scalar.Expr, m map[*scalar.Column]*scalar.Expr, n logical.Node) bool {
	isCall := func(e *scalar.Expr) bool { return e.Kind == scalar.KindFunc }
	return r.inflates([]*scalar.Expr{p}, m, n, maxPushdownGrowth) && anyComputed(n.Inputs()[0], isCall)
}

// anyComputed reports whether an expression of a projection or a group key in n satisfies test.
func anyComputed(n logical.Node, test func(*scalar.Expr) bool) bool {
	var exprs []*scalar.Expr
	switch n := n.(type) {
	case *logical.Project:
		exprs = n.Exprs
	case *logical.Aggregate:
		exprs = n.Keys
	}
	return slices.ContainsFunc(exprs, test) ||
		slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return anyComputed(in, test) })
}

// mergesInto reports whether projection p may be inlined into n, the operator above it.
func (r *Rewriter) mergesInto(n logical.Node, p *logical.Project, limit int) bool {
	var list []*scalar.Expr
	logical.Expressions(n, func(e *scalar.Expr) {
		if e.Kind == scalar.KindFunc {
			list = append(list, e)
		}
	})
	return !scalar.AnyVolatile(p.Exprs) && (list == nil || !r.inflates(list, p.Mapping(), p, limit))
}
