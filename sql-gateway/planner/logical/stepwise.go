package logical

import "github.com/scree-db/scree/sql-gateway/planner/scalar"

// Stepwise is a filter and projection whose expressions have side effects, such as variable assignments. It evaluates them row by
// row: Conds up to the first that does not hold, and then Exprs, from left to right. No rule moves an operator past it or removes
// an expression with a side effect.
type Stepwise struct {
	Child Node
	Conds []*scalar.Expr
	Exprs []*scalar.Expr
	Out   []*scalar.Column
	// Count, unless it is 0, is the number of result rows after which nothing more is evaluated.
	Count uint64
}

func (n *Stepwise) Columns() []*scalar.Column { return n.Out }
func (n *Stepwise) Inputs() []Node            { return []Node{n.Child} }
