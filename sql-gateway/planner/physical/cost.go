package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/cost"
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
