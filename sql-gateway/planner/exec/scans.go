package exec

import "github.com/scree-db/scree/sql-gateway/planner/physical"

// EachScan calls visit for the scans of the query and of its subqueries. It omits the reads of rows that an index has found.
func (q *Query) EachScan(visit func(*physical.Scan)) {
	for _, p := range q.Plans() {
		eachScan(p, visit)
	}
}

func eachScan(p physical.Node, visit func(*physical.Scan)) {
	inputs := p.Inputs()
	switch p := p.(type) {
	case *physical.Scan:
		visit(p)
	case *physical.Exchange:
		eachScan(p.Reader, visit)
	case *physical.Lookup:
		inputs = inputs[:len(inputs)-1]
	}
	for _, in := range inputs {
		eachScan(in, visit)
	}
}

// UsesPrimaryKey reports whether a scan finds or orders rows by their clustered primary key.
func UsesPrimaryKey(p *physical.Scan) bool { return p.Path.Index == nil && keyName(p) != "" }
