package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// JSONTable is a lateral join of each input row with the rows that JSON_TABLE extracts from its document; see logical.JSONTable.
type JSONTable struct {
	Base
	Child Node
	Node  *logical.JSONTable
}

// Inputs implements Node.
func (p *JSONTable) Inputs() []Node { return []Node{p.Child} }

// Explain shows the document column.
func (p *JSONTable) Explain(Bindings) Explain {
	info := "rows of JSON in " + p.Node.Doc.Name
	if p.Node.Outer {
		info = logical.JoinLeft.String() + ", " + info
	}
	return p.line(info)
}

func (pl *Planner) jsonTable(n *logical.JSONTable, child Node) Node {
	return &JSONTable{pl.newBase("JSONTable", n.Columns(), child.Basics().Rows*cost.JSONTableRows), child, n}
}
