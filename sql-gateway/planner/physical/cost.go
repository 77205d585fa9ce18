package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Cost returns the estimated cost of p and its inputs, in the units of package cost.
func Cost(p Node) float64 {
	return rates{send: cost.SendCost, build: cost.BuildCost, probe: cost.ProbeCost}.of(p)
}

// Work is Cost for comparing a plan that is run for all its rows with one that stops early. The former processes full batches on
// all cores, so a row costs it far less than one that is looked up.
func Work(p Node) float64 {
	return rates{send: 2 * cost.BatchedRowCost, build: cost.BatchedRowCost, probe: cost.BatchedRowCost, part: cost.BuildCost}.of(p)
}

// rates are the costs of a row that a reader returns, that an operator keeps, that probes a hash table, and that enters or leaves a
// part of a BatchedJoin.
type rates struct{ send, build, probe, part float64 }

func (r rates) of(p Node) float64 {
	sum := 0.0
	for _, below := range p.Inputs() {
		sum += r.of(below)
	}
	rows := p.Basics().Rows
	switch p := p.(type) {
	case *Scan:
		if p.Path.Cost > 0 {
			return p.Path.Cost
		}
		return rows * cost.LookupCost // the table side of an index lookup
	case *Reader:
		return sum + r.send*rows
	case *FirstRows:
		return r.of(p.Ordered)
	case *BatchedJoin:
		return sum + r.part*(p.Part.Rows+p.Joined.Basics().Rows)
	case *Exchange:
		return r.of(p.Reader)
	case *Join:
		build, probe := p.Right, p.Left
		if p.BuildLeft {
			build, probe = probe, build
		}
		return sum + r.build*build.Basics().Rows + r.probe*probe.Basics().Rows
	case *Apply:
		return r.of(p.Left) + p.Left.Basics().Rows*r.of(p.Right)
	case *Aggregate, *Sort, *Window:
		return sum + r.build*p.Inputs()[0].Basics().Rows
	}
	return sum
}

// firstRowsCost returns the estimated cost of the first share of p's rows.
func firstRowsCost(p Node, share float64) float64 {
	startup := startupCost(p)
	return startup + min(share, 1)*(Cost(p)-startup)
}

// startupCost returns the part of Cost(p) that is spent before the first row.
func startupCost(p Node) float64 {
	switch p := p.(type) {
	case *Scan, *Lookup:
		return 0
	case *Reader, *Select, *Project:
		return startupCost(p.Inputs()[0])
	case *Join:
		build, probe := p.Right, p.Left
		if p.BuildLeft {
			build, probe = probe, build
		}
		if p.Lookup == nil && (!p.BuildLeft || p.Kind == logical.JoinInner) { // others may emit their build side at the end
			return Cost(build) + cost.BuildCost*build.Basics().Rows + startupCost(probe)
		}
	}
	return Cost(p)
}
