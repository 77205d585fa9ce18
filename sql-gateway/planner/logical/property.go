package logical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// AnyExpression reports whether test holds for an expression of n or of a node below it.
func AnyExpression(n Node, test func(*scalar.Expr) bool) bool {
	found := false
	Expressions(n, func(e *scalar.Expr) { found = found || test(e) })
	return found || slices.ContainsFunc(n.Inputs(), func(in Node) bool { return AnyExpression(in, test) })
}

// IsRandom reports whether n has a volatile expression without side effects, such as RAND() or UUID().
func IsRandom(n Node) bool {
	return AnyExpression(n, func(e *scalar.Expr) bool { return e.IsVolatile() && !e.HasEffect() })
}
