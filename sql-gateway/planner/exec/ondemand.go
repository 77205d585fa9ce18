package exec

import (
	"slices"
	"sync/atomic"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// onDemand runs the subqueries that expressions call; see logical.ScalarSubquery.OnDemand.
type onDemand struct {
	o *opener
	// last has the latest run of each repeatable subquery, by its position in Query.Scalars.
	last []atomic.Pointer[subqueryRun]
}

type subqueryRun struct {
	args   string
	result datum.Datum
}

// serveSubqueries lets the expressions of o's query call its subqueries.
func (o *opener) serveSubqueries() {
	scalars := o.query.Scalars
	if !slices.ContainsFunc(scalars, func(s *physical.ScalarPlan) bool { return s.OnDemand }) {
		return
	}
	o.env = new(*o.env)
	o.env.Expr = new(*o.env.Expr)
	o.env.Expr.Subqueries = &onDemand{o: o, last: make([]atomic.Pointer[subqueryRun], len(scalars))}
}

// RunSubquery implements expr.Subqueries.
func (d *onDemand) RunSubquery(number int, args []datum.Datum) (datum.Datum, error) {
	s, binds, key := d.o.query.Scalars[number], make(outerValues, len(args)), ""
	for i, param := range s.Params {
		binds[param] = scalar.Const(args[i], param.Type)
		key += binds[param].Key()
	}
	if last := d.last[number].Load(); last != nil && last.args == key {
		return last.result, nil
	}
	o := d.o.with(binds)
	if err := o.scalar(s); err != nil {
		return datum.Datum{}, err
	}
	result := o.binds[s.Out[0]].Value()
	if s.Repeatable {
		d.last[number].Store(&subqueryRun{key, result})
	}
	return result, nil
}
