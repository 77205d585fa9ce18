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

// IsRandom reports whether each execution of n draws new values, from RAND() or UUID() for example.
func IsRandom(n Node) bool {
	return AnyExpression(n, func(e *scalar.Expr) bool { return e.IsVolatile() && !e.HasEffect() })
}
