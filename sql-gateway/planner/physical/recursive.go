package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Recursive is the recursive union of a recursive CTE. It runs Seed once, and Step once per round; see logical.Recursive.
//
//	Recursive(Seed, Step: Join(Working, t))
type Recursive struct {
	Base
	Node       *logical.Recursive
	Seed, Step Node
}

// recursiveRounds is the assumed number of rounds of a recursive CTE.
const recursiveRounds = 10

// Working scans the working table of a Recursive: the rows that the previous round added.
type Working struct {
	Base
	Of *logical.Recursive
}

func (p *Recursive) Inputs() []Node { return []Node{p.Seed, p.Step} }
func (p *Working) Inputs() []Node   { return nil }

// Explain shows the name of the CTE.
func (p *Recursive) Explain(Bindings) Explain {
	e := p.line("Recursive CTE")
	e.Access = "CTE:" + p.Node.Name
	return e
}

// Explain shows the name of the CTE.
func (p *Working) Explain(Bindings) Explain {
	e := p.line("Scan on the rows of the last round")
	e.Access = "CTE:" + p.Of.Name
	return e
}

// StreamingPath returns the operators from the working table of a recursion up to p, if all of them are pipelined: they return the
// rows for one input batch before they read the next. Otherwise it returns nil.
func StreamingPath(p Node, of *logical.Recursive) map[Node]bool {
	var inputs []Node
	switch p := p.(type) {
	case *Working:
		if p.Of == of {
			return map[Node]bool{p: true}
		}
	case *Select, *Project, *Stepwise, *Precompute, *JSONTable, *Apply:
		inputs = p.Inputs()[:1]
	case *Join:
		switch p.Kind {
		case logical.JoinInner:
			inputs = p.Inputs()
		case logical.JoinFull:
		default:
			inputs = p.Inputs()[:1]
		}
	}
	for _, in := range inputs {
		if path := StreamingPath(in, of); path != nil {
			path[p] = true
			return path
		}
	}
	return nil
}

// rescans is the number of rounds that scan the invariant side of a join before it is hashed.
const rescans = 4

// ResidentFrom returns the round from which the joins of a streaming path keep hash tables of their invariant sides. That is the
// round in which the earlier rounds have cost about as much as building the tables.
func ResidentFrom(path map[Node]bool) (round uint64) {
	for p := range path {
		j, ok := p.(*Join)
		if !ok {
			continue
		}
		round = max(round, rescans)
		if j.Lookup != nil {
			build := Cost(j.Lookup.Whole) + cost.BuildCost*j.Lookup.Whole.Basics().Rows
			round = max(round, uint64(build/cost.RunCost))
		}
	}
	return round
}
