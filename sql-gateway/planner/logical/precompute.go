package logical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Precompute evaluates Expr speculatively for each row of Child: it raises no error and no warning. For a row that would have one,
// it outputs the operands instead of the result, so that the operator that uses the result can evaluate Expr itself.
type Precompute struct {
	Child    Node
	Expr     *scalar.Expr
	Operands []*scalar.Column // the columns of Expr

	Value  *scalar.Column   // the result; NULL where Failed is 1
	Failed *scalar.Column   // 1 or NULL
	Copies []*scalar.Column // Operands where Failed is 1, and NULL elsewhere
	// Dropped are the operands that no operator above reads.
	Dropped scalar.ColumnSet
}

// Added returns the columns that n appends to those of its input.
func (n *Precompute) Added() []*scalar.Column {
	return append([]*scalar.Column{n.Value, n.Failed}, n.Copies...)
}

// Columns implements Node.
func (n *Precompute) Columns() []*scalar.Column {
	return slices.DeleteFunc(slices.Concat(VisibleColumns(n.Child), n.Added()), func(c *scalar.Column) bool { return n.Dropped[c] })
}

// Inputs implements Node.
func (n *Precompute) Inputs() []Node { return []Node{n.Child} }
