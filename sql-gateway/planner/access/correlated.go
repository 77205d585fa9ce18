package access

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// MaxBatchedLimit is the greatest LIMIT of a correlated subquery whose runs are read together.
const MaxBatchedLimit = 256

// CorrelatedPrefix returns the leading key columns that p equates with one value each, if nothing else about the rows that conds
// select depends on the columns outer. The ranges for different outer values are then equal or disjoint, and where they are exact,
// they enforce all of conds. It returns nil otherwise, and if p does not depend on outer.
func (p *Path) CorrelatedPrefix(conds []*scalar.Expr, outer scalar.ColumnSet) (prefix []*scalar.Column) {
	if p.Pruning != nil || p.union != nil || p.combined != nil || p.Skip != nil {
		return nil
	}
	isOuter := func(e *scalar.Expr) bool { return e != nil && e.Touches(outer) }
	correlated := false
	for _, part := range p.Parts {
		switch {
		case !part.IsPoint() && !slices.ContainsFunc(part.Bounds, isOuter):
		case len(part.Points) == 1 && !p.isLossy() && p.Form(part).HasOneKey(part.Points[0]):
			prefix, correlated = append(prefix, part.Col), correlated || isOuter(part.Points[0])
		default:
			return nil
		}
	}
	if !correlated {
		return nil
	}
	enforced := p.enforced()
	if slices.ContainsFunc(conds, func(c *scalar.Expr) bool { return !slices.Contains(enforced, c) }) {
		return nil
	}
	return prefix
}

// EnforcesAll reports whether the parts of p enforce all of conds, wherever its ranges are exact.
func (p *Path) EnforcesAll(conds []*scalar.Expr) bool {
	return !slices.ContainsFunc(conds, func(c *scalar.Expr) bool {
		return !slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.Contains(part.From, c) })
	})
}

// PointValues returns the values of the columns that CorrelatedPrefix has returned, after they were bound to constants.
func (p *Path) PointValues(columns int) []datum.Datum {
	values := make([]datum.Datum, columns)
	for i := range values {
		if pt := p.Parts[i].Points[0]; pt != nil {
			values[i] = pt.Peek()
		}
	}
	return values
}
