package scalar

import (
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// Enabled reports whether the statement may use an optimizer rule.
func (b *Builder) Enabled(rule optimization.ID) bool { return b.Ctx.Expr.Enabled(rule) }

// Apply is Enabled for a rule whose other preconditions already hold: it also counts the application.
func (b *Builder) Apply(rule optimization.ID) bool { return b.Ctx.Expr.Apply(rule) }

// MinRows returns the number of rows from which a rule pays off: normal, or 1 if the statement has disabled size thresholds.
func (b *Builder) MinRows(normal float64) float64 { return expr.Threshold(b.Ctx.Expr, normal, 1) }
