package physical

import (
	"strconv"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// SharedPlan is a shared query with the plan that all its references read from.
type SharedPlan struct {
	*logical.SharedQuery
	Plan Node
}

// ScalarPlan is a scalar subquery with its plan.
type ScalarPlan struct {
	*logical.ScalarSubquery
	Plan Node
}

// Shared reads the rows of a shared query.
type Shared struct {
	Base
	Q *SharedPlan
}

func (p *Shared) Inputs() []Node { return nil }

// Explain names the query, whose plan stands behind the main one.
func (p *Shared) Explain(Bindings) Explain {
	e := p.line("data:" + SharedID(p.Q))
	e.Access = "CTE:" + p.Q.Name
	return e
}

// SharedID is what EXPLAIN calls a shared query.
func SharedID(q *SharedPlan) string { return "CTE_" + strconv.Itoa(q.Plan.Basics().id) }
