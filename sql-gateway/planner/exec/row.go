package exec

import (
	"context"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowQuery computes an expression with subqueries over one row, whose columns are Given.
type RowQuery struct {
	*Query
	Given []*scalar.Column
}

// RowEvaluator is one execution of a RowQuery. It is not safe for concurrent use.
type RowEvaluator struct {
	o *opener
	q *RowQuery
}

// Evaluator starts an execution. It runs the uncorrelated subqueries, once for all rows.
func (q *RowQuery) Evaluator(ctx context.Context, rt Runtime) (*RowEvaluator, error) {
	o := q.opener(ctx, rt, nil)
	if err := o.scalars(q.Query); err != nil {
		return nil, err
	}
	return &RowEvaluator{o: o, q: q}, nil
}

// Eval computes the expression for row, which holds the values of the Given columns. It returns NULL if the query has no row.
func (e *RowEvaluator) Eval(row []datum.Datum) (datum.Datum, error) {
	binds := make(map[*scalar.Column]*scalar.Expr, len(row))
	for i, c := range e.q.Given {
		binds[c] = scalar.Const(row[i], c.Type)
	}
	rows, err := e.o.with(binds).run(e.q.Root, 1)
	if err != nil {
		return datum.Datum{}, e.o.restore(err)
	}
	if len(rows) == 0 {
		return datum.Datum{}, nil
	}
	return rows[0][0], nil
}
