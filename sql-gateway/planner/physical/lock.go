package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Lock locks the table rows behind its input for a locking read; see logical.Lock.
type Lock struct {
	Base
	Child Node
	Node  *logical.Lock
}

// Inputs implements Node.
func (p *Lock) Inputs() []Node { return []Node{p.Child} }

// Explain shows the locking clause.
func (p *Lock) Explain(Bindings) Explain { return p.line(p.Node.Clause.LockType.String()) }

func (pl *Planner) lock(n *logical.Lock, child Node) Node {
	return &Lock{pl.newBase("SelectLock", child.Basics().Cols, child.Basics().Rows), child, n}
}
