package bind

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// hoistUserLocks makes a call such as GET_LOCK('m', 5) among the conditions on a table run once, before any row is read, as in
// MySQL. All conditions that do not depend on the row become one scalar subquery, so each still guards those that follow it.
//
//	[v = 1, ? > 0, GET_LOCK('m', 5)]  =>  [v = 1, (SELECT CASE WHEN ? > 0 THEN GET_LOCK('m', 5) END)]
func (c *clause) hoistUserLocks(conds []*scalar.Expr) ([]*scalar.Expr, error) {
	b := c.b
	if !b.Acts || !b.ctx.RangeLocks || len(c.scope.names) == 0 || !slices.ContainsFunc(conds, (*scalar.Expr).CallsUserLock) {
		return conds, nil
	}
	oneRow := &logical.Values{Rows: [][]*scalar.Expr{{}}}
	var once, perRow []*scalar.Expr
	for _, cond := range conds {
		if cond.IsStableExceptUserLocks() && b.isIndependent(&logical.Select{Child: oneRow, Conds: []*scalar.Expr{cond}}) {
			once = append(once, cond)
		} else {
			perRow = append(perRow, cond)
		}
	}
	if !slices.ContainsFunc(once, (*scalar.Expr).CallsUserLock) {
		return conds, nil
	}
	all := once[0]
	for _, next := range once[1:] { // unlike a filter, AND would go on after NULL
		var err error
		if all, err = b.CaseOf([]*scalar.Expr{all, next}); err != nil {
			return nil, err
		}
	}
	query := b.newProject(oneRow, []*scalar.Expr{all})
	result, err := c.scalar(&rel{node: query, cols: query.Out})
	return append(perRow, result...), err
}
