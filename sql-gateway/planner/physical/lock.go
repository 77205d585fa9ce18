package physical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Lock locks the table rows behind its input for a locking read; see logical.Lock.
type Lock struct {
	Base
	Child Node
	Node  *logical.Lock
	// Covered says for each of Node.Tables whether its range locks are on a covering index. InnoDB then locks no records.
	Covered []bool
}

// Inputs implements Node.
func (p *Lock) Inputs() []Node { return []Node{p.Child} }

// Explain shows the locking clause.
func (p *Lock) Explain(Bindings) Explain { return p.line(p.Node.Clause.LockType.String()) }

func (pl *Planner) lock(n *logical.Lock, child Node) Node {
	p := &Lock{Base: pl.newBase("SelectLock", child.Basics().Cols, child.Basics().Rows), Child: child, Node: n}
	for _, t := range n.Tables {
		p.Covered = append(p.Covered, pl.LocksRanges && pl.readsIndexOnly(child, t.Handle[0]))
	}
	return p
}

// readsIndexOnly reports whether p takes the column c from a covering index on which it takes range locks.
func (pl *Planner) readsIndexOnly(p Node, c *scalar.Column) bool {
	switch p := p.(type) {
	case *Lookup:
		return false
	case *Scan:
		return p.Path.Index != nil && pl.Locks(p.Scan) && slices.Contains(p.Scan.Cols, c)
	}
	return slices.ContainsFunc(p.Inputs(), func(in Node) bool { return pl.readsIndexOnly(in, c) })
}
