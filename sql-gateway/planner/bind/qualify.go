package bind

import (
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// qualify builds QUALIFY, which filters the rows after the window functions. A name is a column of FROM, or else an alias.
func (q *selectBuilder) qualify() error {
	_, condition := dialect.Conditions(q.s)
	if condition == nil {
		return nil
	}
	c := q.clause("qualify clause")
	c.aliases, c.windows, c.columnsFirst = q.list, q.window, true
	// clause.condition would turn subqueries into semi joins, which remove rows before the window functions see them.
	e, err := c.build(condition)
	if err != nil {
		return err
	}
	if e, err = q.b.Truth(e); err != nil {
		return err
	}
	if e, err = c.finish(e); err != nil {
		return err
	}
	q.window.qualify = scalar.SplitAnd(nil, e)
	return nil
}
