package exec

import (
	"slices"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// Restarter is a Runtime whose statement can be planned and run again; see rewrite/adaptive_reoptimization.go.
type Restarter interface {
	// CanRestart reports whether the caller of the query will handle a *logical.UnderestimateError.
	CanRestart() bool
}

// A restart repeats the work so far. It is justified if a join has underestimateRatio times its estimated rows, and a later one
// would have peakRowsMin rows with the same error.
const (
	underestimateRatio = 32
	peakRowsMin        = 128 << 10
)

// ChecksBeforeFirstRow reports whether all operators of a plan start all of their inputs before they return a row. Unions, applies
// and batched joins do not, so a checkpoint below them could fail after rows have been sent.
func ChecksBeforeFirstRow(p physical.Node) bool {
	switch p.(type) {
	case *physical.Scan, *physical.Reader, *physical.Lookup, *physical.Select, *physical.Project, *physical.Join,
		*physical.Aggregate, *physical.Window, *physical.Sort, *physical.Limit:
		return !slices.ContainsFunc(p.Inputs(), func(in physical.Node) bool { return !ChecksBeforeFirstRow(in) })
	}
	return false
}

// checkpoint returns a *logical.UnderestimateError if the rows that g has gathered from source justify a new plan.
func (g *gatherer) checkpoint(source physical.Node) error {
	x, subset := g.o.env.Expr, subsetOf(source)
	if subset == nil {
		return nil
	}
	ratio := float64(g.rows) / subset.Rows
	if ratio <= expr.Threshold(x, underestimateRatio, 1.0) || ratio*subset.Peak < expr.Threshold(x, peakRowsMin, 1.0) {
		return nil
	}
	if rt, ok := g.o.rt.(Restarter); !ok || !rt.CanRestart() || !g.o.query.Restartable || !isBelow(g.o.query.Root, source) {
		return nil
	}
	optimization.AdaptiveReoptimization.Applied()
	return &logical.UnderestimateError{JoinSubset: *subset, Observed: float64(g.rows)}
}

// subsetOf returns the Subset of the join whose rows p returns, or nil.
func subsetOf(p physical.Node) *logical.JoinSubset {
	switch p := p.(type) {
	case *physical.Join:
		return p.Subset
	case *physical.Reader, *physical.Project, *physical.Select:
		return subsetOf(p.Inputs()[0])
	}
	return nil
}

// isBelow reports whether p is a part of the plan root, as opposed to a subquery.
func isBelow(root, p physical.Node) bool {
	return root == p || slices.ContainsFunc(root.Inputs(), func(in physical.Node) bool { return isBelow(in, p) })
}
