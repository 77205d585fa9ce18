package physical

import "github.com/scree-db/scree/sql-gateway/planner/logical"

// Series is generate_series; see logical.Series.
type Series struct {
	Base
	Child Node
	Node  *logical.Series
}

// Inputs implements Node.
func (p *Series) Inputs() []Node { return []Node{p.Child} }

// Explain shows the columns of the arguments.
func (p *Series) Explain(Bindings) Explain {
	args := p.Node.Args
	return p.line("from " + args[0].Name + " to " + args[1].Name + " by " + args[2].Name)
}
