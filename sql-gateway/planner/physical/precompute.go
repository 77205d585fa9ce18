package physical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Precompute evaluates an expression speculatively; see logical.Precompute.
type Precompute struct {
	Base
	Child Node
	Node  *logical.Precompute
}

// Inputs implements Node.
func (p *Precompute) Inputs() []Node { return []Node{p.Child} }

// Explain shows the expression and its column.
func (p *Precompute) Explain(v Bindings) Explain {
	return p.line(v.text(p.Node.Expr) + "->" + p.Node.Value.Name)
}

func (pl *Planner) precompute(n *logical.Precompute, child Node) Node {
	in := child.Basics()
	p := &Precompute{pl.newBase("Precompute", slices.Concat(in.Cols, n.Added()), in.Rows), child, n}
	return pl.Arrange(p, slices.DeleteFunc(slices.Clone(p.Cols), func(c *scalar.Column) bool { return n.Dropped[c] }))
}
