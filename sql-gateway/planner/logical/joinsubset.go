package logical

import "fmt"

// JoinSubset identifies some tables of a group of inner joins, in a form that also holds for another plan of the same statement.
type JoinSubset struct {
	Group  string  // the references of all tables of the group
	Leaves uint64  // a bit set of positions in Group
	Rows   float64 // the estimated size of their join
	Raw    float64 // Rows if estimates below one row were not rounded up
	Peak   float64 // the estimated size of the largest join that follows it in the plan
}

// UnderestimateError stops a query because a join has far more rows than estimated. The session plans the query again with this
// knowledge, so clients never see the error.
type UnderestimateError struct {
	JoinSubset
	// Observed is a lower bound of the actual rows.
	Observed float64
}

func (e *UnderestimateError) Error() string {
	return fmt.Sprintf("a join has at least %.0f rows instead of the estimated %.0f", e.Observed, e.Rows)
}
