package logical

import "github.com/scree-db/scree/sql-gateway/planner/scalar"

// Stepwise is a projection whose expressions have side effects, such as variable assignments. It evaluates them row by row, from
// left to right. No rule moves an operator past it or removes an expression with a side effect.
type Stepwise struct {
	Child Node
	Exprs []*scalar.Expr
	Out   []*scalar.Column
}

func (n *Stepwise) Columns() []*scalar.Column { return n.Out }
func (n *Stepwise) Inputs() []Node            { return []Node{n.Child} }
