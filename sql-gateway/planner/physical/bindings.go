package physical

import (
	"strings"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Bindings are the values of a plan's parameters in one execution. Explain prints expressions through them, because a cached plan
// holds the values of the execution that made it, which may be another user's.
type Bindings []datum.Datum

func (v Bindings) bind(e *scalar.Expr) *scalar.Expr { return e.Bind(v) }

func (v Bindings) text(e *scalar.Expr) string { return v.bind(e).String() }

func (v Bindings) list(exprs []*scalar.Expr) string {
	parts := make([]string, len(exprs))
	for i, e := range exprs {
		parts[i] = v.text(e)
	}
	return strings.Join(parts, ", ")
}

func (v Bindings) computed(exprs []*scalar.Expr, cols []*scalar.Column) string {
	parts := make([]string, len(exprs))
	for i, e := range exprs {
		parts[i] = v.text(e)
		if !e.IsCol() || e.Col != cols[i] {
			parts[i] += "->" + cols[i].Name
		}
	}
	return strings.Join(parts, ", ")
}

func (v Bindings) order(by []logical.OrderItem) string {
	parts := make([]string, len(by))
	for i, o := range by {
		parts[i] = v.text(o.Expr)
		if o.Desc {
			parts[i] += ":desc"
		}
	}
	return strings.Join(parts, ", ")
}
