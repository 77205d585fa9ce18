package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Cost returns the estimated cost of p and its inputs, in the units of package cost.
func Cost(p Node) float64 {
	sum := 0.0
	for _, below := range p.Inputs() {
		sum += Cost(below)
	}
	rows := p.Basics().Rows
	switch p := p.(type) {
	case *Scan:
		if p.Path.Cost > 0 {
			return p.Path.Cost
		}
		return rows * cost.LookupCost // the table side of an index lookup
	case *Reader:
		return sum + cost.SendCost*rows
	case *FirstGroups:
		return Cost(p.Ordered)
	case *Exchange:
		return Cost(p.Reader)
	case *Join:
		build, probe := p.Right, p.Left
		if p.BuildLeft {
			build, probe = probe, build
		}
		return sum + cost.BuildCost*build.Basics().Rows + cost.ProbeCost*probe.Basics().Rows
	case *Apply:
		return Cost(p.Left) + p.Left.Basics().Rows*Cost(p.Right)
	case *Aggregate, *Sort, *Window:
		return sum + cost.BuildCost*p.Inputs()[0].Basics().Rows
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
