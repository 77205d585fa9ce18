package planner

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Trial runs a query while another statement is being planned. It returns at most limit rows.
type Trial func(q *exec.Query, limit int) ([][]datum.Datum, error)

// subqueryTrials runs cheap uncorrelated scalar subqueries during planning, to estimate the scans that they bound. For example, ts
// > (SELECT MAX(ts) FROM log) - INTERVAL 1 MINUTE may select a few rows or most of the table. The values serve only as estimates:
// the plan runs the subquery again and is correct for any result, but may be efficient only for this one.
type subqueryTrials struct {
	run     Trial
	exprs   *scalar.Builder
	pending map[*scalar.Column]*physical.ScalarPlan // not run yet, by output column
	values  map[*scalar.Column]*scalar.Expr
}

// maxTrialCost is the highest physical.Cost of a subquery that is worth running twice.
const maxTrialCost = 1000

// newSubqueryTrials returns nil if run is nil or the statement has side effects on the session.
func newSubqueryTrials(run Trial, exprs *scalar.Builder) *subqueryTrials {
	if run == nil || exprs.Acts {
		return nil
	}
	return &subqueryTrials{run, exprs, map[*scalar.Column]*physical.ScalarPlan{}, map[*scalar.Column]*scalar.Expr{}}
}

// add registers a planned subquery as a candidate if it is cheap, only reads tables, and depends on no other subquery. EXISTS
// subqueries are skipped. n is the logical plan.
func (t *subqueryTrials) add(s *physical.ScalarPlan, n logical.Node) {
	if t == nil || s.Exists || physical.Cost(s.Plan) > maxTrialCost || len(logical.FreeColumns(n)) > 0 || !mayTry(n) {
		return
	}
	for _, c := range s.Out {
		t.pending[c] = s
	}
}

// Try implements cost.Outer. It runs the registered subqueries that c refers to.
func (t *subqueryTrials) Try(c *scalar.Expr) {
	columns := scalar.ColumnSet{}
	columns.AddColumns(c)
	for col := range columns {
		if s := t.pending[col]; s != nil {
			t.try(s)
		}
	}
}

func (t *subqueryTrials) try(s *physical.ScalarPlan) {
	for _, c := range s.Out {
		delete(t.pending, c)
	}
	rows, err := t.run(&exec.Query{Root: s.Plan, Ctx: t.exprs.Ctx, Parameters: t.exprs.Params}, 2)
	if err != nil || len(rows) > 1 {
		return // the statement reports the error when it runs
	}
	for i, c := range s.Out {
		d := datum.Datum{}
		if len(rows) == 1 {
			d = rows[0][i]
		}
		t.values[c] = scalar.Const(d, c.Type)
	}
}

// Likely implements cost.Outer. It substitutes the known subquery results into c and folds constants.
func (t *subqueryTrials) Likely(c *scalar.Expr) *scalar.Expr {
	if len(t.values) == 0 {
		return c
	}
	bound := c.Substitute(t.values)
	if bound == c {
		return c
	}
	if folded, err := t.exprs.Refold(bound.Plain()); err == nil {
		return folded
	}
	return c
}

// mayTry reports whether a query is safe to run during planning: it takes no locks, and reads no shared query, recursive CTE or
// virtual table.
func mayTry(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Lock, *logical.Shared, *logical.Recursive:
		return false
	case *logical.Scan:
		return !n.Table.Virtual
	}
	return !slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return !mayTry(in) })
}
