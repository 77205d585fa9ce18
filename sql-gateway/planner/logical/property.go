package logical

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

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

// HasGroupConcat reports whether n or a node below it computes GROUP_CONCAT. In a strict change, that fails for a list that is too
// long.
func HasGroupConcat(n Node) bool {
	a, ok := n.(*Aggregate)
	return ok && slices.ContainsFunc(a.Aggs, func(f *AggFunc) bool { return f.Tp == tipb.ExprType_GroupConcat }) ||
		slices.ContainsFunc(n.Inputs(), HasGroupConcat)
}
