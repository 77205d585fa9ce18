package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// The interpreter calls a stored function only for the rows that joins and all other predicates leave. A predicate with an inlined
// call keeps that place, because the call may fail for the other rows.

// splitInlinedCalls separates the predicates that contain an inlined call. calls is nil if there is none.
func splitInlinedCalls(preds []*scalar.Expr) (plain, calls []*scalar.Expr) {
	if !slices.ContainsFunc(preds, (*scalar.Expr).HasInlinedCall) {
		return preds, nil
	}
	for _, p := range preds {
		if p.HasInlinedCall() {
			calls = append(calls, p)
		} else {
			plain = append(plain, p)
		}
	}
	return plain, calls
}

func inlinedCallsLast(preds []*scalar.Expr) []*scalar.Expr {
	plain, calls := splitInlinedCalls(preds)
	return append(plain, calls...)
}

// blocksInlinedCalls reports whether a predicate with an inlined call stays above n.
func blocksInlinedCalls(n logical.Node) bool {
	switch n.(type) {
	case *logical.Scan, *logical.Select, *logical.Project, *logical.Sort, *logical.Union:
		return false
	}
	return true
}
