package expr

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// Enabled reports whether the statement may use an optimization. A nil Context enables all.
func (c *Context) Enabled(id optimization.ID) bool {
	return c == nil || !optimization.Set{Flags: c.Flags, Rules: c.DisabledRules}.Has(id)
}

// Apply is Enabled for a use site whose other preconditions already hold: it also counts the application.
func (c *Context) Apply(id optimization.ID) bool {
	if !c.Enabled(id) {
		return false
	}
	id.Applied()
	return true
}

// Threshold returns a size threshold: normal, or lowered if the statement has disabled optimization.SizeThresholds. Tests can
// exempt some thresholds, so the code must be right for any mix of normal and lowered ones.
func Threshold[T int | int64 | uint64 | float64](c *Context, normal, lowered T) T {
	if c.Enabled(optimization.SizeThresholds) || !optimization.CurrentVariation().Lowers(float64(normal)) {
		return normal
	}
	return lowered
}

// BatchRows returns the maximum number of rows in the batches that an operator produces.
func (c *Context) BatchRows() int {
	if c.Enabled(optimization.SizeThresholds) {
		return column.BatchSize
	}
	return optimization.CurrentVariation().BatchRows
}
