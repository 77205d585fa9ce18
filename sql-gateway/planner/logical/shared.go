package logical

import (
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// SharedQuery is a common table expression or view whose references all read the same materialized rows: because it groups, which
// is worth doing once, or because it is a volatile CTE. A query with one reference is usually inlined.
type SharedQuery struct {
	Name string
	Node Node
	Cols []*scalar.Column
	Uses int
	Rows float64 // that it probably gives, once it is planned
	// Volatile is set if each evaluation may give other rows. Materialized forbids inlining a single reference.
	Volatile, Materialized bool
	// Outer are the outer references of the query. It is evaluated again when their values change.
	Outer []*scalar.Column
	// FileBytes is that of Node.
	FileBytes float64
}

// Inlined reports whether the query takes the place of its only reference.
func (q *SharedQuery) Inlined() bool { return q.Uses == 1 && !q.Materialized }

// Shared is a reference to a shared query; out are the query's columns by position.
type Shared struct {
	Q   *SharedQuery
	Out []*scalar.Column
}

func (n *Shared) Columns() []*scalar.Column { return n.Out }
func (n *Shared) Inputs() []Node            { return nil }

// ScalarSubquery is an uncorrelated subquery whose one row (or existence) becomes constants.
type ScalarSubquery struct {
	Node   Node
	Cols   []*scalar.Column // of node, one per result
	Out    []*scalar.Column // by which expressions refer to the results
	Exists bool             // Out[0] is 1 or 0
	// Deferred is set if an error of the subquery is raised only when an expression evaluates the result.
	Deferred bool
	// OnDemand is set if the subquery runs whenever an expression calls it, instead of before the query; see scalar.SubqueryCall.
	// Params are then the outer references that the arguments bind, and Out only names the subquery.
	OnDemand bool
	Params   []*scalar.Column
	// Repeatable means that equal arguments give equal results, without side effects.
	Repeatable bool
}
