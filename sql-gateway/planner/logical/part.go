package logical

import (
	"context"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Part is a placeholder for one batch of a table's rows, in a plan that runs once per batch; see physical.BatchedJoin.
type Part struct {
	Alias string // of the table
	Out   []*scalar.Column
	Rows  float64 // the number of rows in the first batch
	// Open, if not nil, supplies the rows instead of a batched join: the changed rows of a table, or the result of a query that has
	// other settings than the plan.
	Open func(context.Context) (executor.Operator, error)
}

// Columns implements Node.
func (n *Part) Columns() []*scalar.Column { return n.Out }

// Inputs implements Node.
func (n *Part) Inputs() []Node { return nil }
