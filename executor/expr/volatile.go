package expr

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

// IsVolatile reports whether e calls a function that has side effects or is non-deterministic. Such an expression must be evaluated
// by one goroutine, and for exactly the rows that the statement specifies.
func IsVolatile(e *tipb.Expr) bool {
	if e == nil {
		return false
	}
	if fn := registry()[e.Sig]; e.Tp == tipb.ExprType_ScalarFunc && fn != nil && fn.volatile {
		return true
	}
	return slices.ContainsFunc(e.Children, IsVolatile)
}
