package cost

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// scaled returns the estimate for the fraction share of the rows.
func (e *Estimate) scaled(share float64) *Estimate {
	return &Estimate{Rows: math.Max(e.Rows*share, 1), Ndv: e.Ndv, of: e.of, Open: e.Open}
}

// filter returns the estimate for the rows that satisfy conds.
func (e *Estimate) filter(conds []*scalar.Expr) *Estimate { return e.scaled(e.Selectivity(conds)) }

// Selectivity estimates the fraction of the rows that satisfy all conds. It combines the predicates on one column into one
// restriction, and otherwise assumes independence.
func (e *Estimate) Selectivity(conds []*scalar.Expr) float64 {
	share := 1.0
	done := map[*scalar.Expr]bool{}
	groups := restrictions{conds: conds}
	for _, c := range conds {
		if done[c] {
			continue
		}
		if col, list := groups.claim(c); list != nil {
			if r, ok := keyrange.Restrict(col, list, nil); ok {
				for _, c := range r.From {
					done[c] = true
				}
				share *= e.RestrictedShare(col, r)
				if done[c] || r.Part == c {
					continue
				}
			}
		}
		share *= e.Share(c)
	}
	return share
}

// Selectivity estimates the selectivity of conds from the statistics of their columns alone, without an input relation.
func (est *Estimator) Selectivity(conds []*scalar.Expr) float64 {
	return (&Estimate{Rows: math.Inf(1), of: est}).Selectivity(est.likely(conds))
}

// ShareOf estimates the selectivity of the filter n.
func (est *Estimator) ShareOf(n *logical.Select) float64 {
	return est.Estimate(n.Child).Selectivity(est.likely(n.Conds))
}

// restrictions groups predicates by the column that they restrict.
type restrictions struct {
	conds    []*scalar.Expr
	claimed  []*scalar.Column                  // the columns that have been returned; only for short lists
	byColumn map[*scalar.Column][]*scalar.Expr // the remaining groups; only for long lists
}

// manyConditions is the number of predicates above which they are grouped in a map instead of searched linearly.
const manyConditions = 16

// claim returns the column that c restricts, and all predicates on that column. The list is nil if c restricts no column, or if an
// earlier call has returned it.
func (r *restrictions) claim(c *scalar.Expr) (col *scalar.Column, list []*scalar.Expr) {
	if col = restricted(c); col == nil {
		return nil, nil
	}
	if len(r.conds) > manyConditions {
		if r.byColumn == nil {
			r.byColumn = map[*scalar.Column][]*scalar.Expr{}
			for _, c := range r.conds {
				if col := restricted(c); col != nil {
					r.byColumn[col] = append(r.byColumn[col], c)
				}
			}
		}
		list, r.byColumn[col] = r.byColumn[col], nil
		return col, list
	}
	if slices.Contains(r.claimed, col) {
		return col, nil
	}
	r.claimed = append(r.claimed, col)
	for _, c := range r.conds {
		if restricted(c) == col {
			list = append(list, c)
		}
	}
	return col, list
}

// restricted returns the column that c compares with expressions without columns, or nil.
func restricted(c *scalar.Expr) *scalar.Column {
	if col := keyrange.NotNull(c); col != nil {
		return col
	}
	if c.Kind != scalar.KindFunc || len(c.Args) == 0 || !c.Args[0].IsCol() {
		return nil
	}
	for _, a := range c.Args[1:] {
		if a.IsConst() {
			continue
		}
		columns := scalar.ColumnSet{}
		if columns.AddColumns(a); len(columns) > 0 {
			return nil
		}
	}
	return c.Args[0].Col
}

// RestrictedShare estimates the fraction of the rows whose value of col satisfies r.
func (e *Estimate) RestrictedShare(col *scalar.Column, r keyrange.Restriction) float64 {
	if share, ok := e.of.valueShare(col, r); ok {
		from, inTable := e.of.columns[col] // false for the result of an aggregate function
		if left := e.NdvOf(col); inTable && r.IsPoint() && left > 0 && left < e.of.ColumnNDV(from.table, from.offset) {
			// Other predicates have left few distinct values. Assume that the points are among them.
			share = math.Max(share, math.Min(float64(len(r.Points))/left, 1))
		}
		return share
	}
	if r.IsPoint() {
		if r.Points[0] == nil {
			return nullSelect
		}
		return math.Min(float64(len(r.Points))*e.eqShare(scalar.Ref(col), r.Points[0]), 0.9)
	}
	share, bounds := 1.0, 0
	for _, c := range r.Bounds {
		switch {
		case c.Sig == tipb.ScalarFuncSig_LikeSig:
			share *= likeSelect
		case keyrange.NotNull(c) == nil:
			bounds++
		case len(r.Bounds) == 1:
			share = 1 - nullSelect
		}
	}
	switch bounds {
	case 0:
		return share
	case 1:
		return share * rangeSelect
	}
	return share * betweenSelect
}

// Share estimates the selectivity of one predicate.
func (e *Estimate) Share(c *scalar.Expr) float64 {
	switch {
	case c.IsConst():
		if c.IsNull() || c.Peek().Int64() == 0 {
			return 0
		}
		return 1
	case c.Kind != scalar.KindFunc:
		return otherSelect
	case c.Sig == tipb.ScalarFuncSig_LogicalOr:
		return e.anyShare(scalar.SplitOr(nil, c))
	case c.Sig == tipb.ScalarFuncSig_LogicalAnd:
		return e.Selectivity(scalar.SplitAnd(nil, c))
	}
	if col := restricted(c); col != nil {
		if r, ok := keyrange.Restrict(col, []*scalar.Expr{c}, nil); ok {
			return e.RestrictedShare(col, r)
		}
	}
	if share, ok := e.of.sampleShare(c); ok {
		return share
	}
	return e.defaultShare(c)
}

// anyShare estimates the selectivity of a disjunction of independent branches. It extrapolates from longList evenly spaced ones.
func (e *Estimate) anyShare(branches []*scalar.Expr) (share float64) {
	n := min(len(branches), longList)
	for i := range n {
		one := e.Share(branches[i*len(branches)/n])
		share += one - share*one
	}
	if n == len(branches) {
		return share
	}
	return 1 - math.Pow(1-share, float64(len(branches))/float64(n))
}

// IntersectingShare is the assumed selectivity of a predicate that needs two geometries to intersect.
const IntersectingShare = 0.001

// defaultShare estimates the selectivity of c from its operator, and for equalities from the number of distinct values.
func (e *Estimate) defaultShare(c *scalar.Expr) float64 {
	if info, ok := scalar.CmpOpOf(c.Sig); ok {
		switch info.Op {
		case scalar.CmpEQ, scalar.CmpNullEQ:
			return e.eqShare(c.Args[0], c.Args[1])
		case scalar.CmpNE:
			return 1 - e.eqShare(c.Args[0], c.Args[1])
		}
		return rangeSelect
	}
	switch {
	case c.Intersecting() != nil:
		return IntersectingShare
	case c.Sig == tipb.ScalarFuncSig_UnaryNotInt:
		return math.Max(1-e.Share(c.Args[0]), 0.1)
	case c.Sig == tipb.ScalarFuncSig_LikeSig:
		return likeSelect
	case c.Name == "in":
		return math.Min(float64(len(c.Args)-1)*e.eqShare(c.Args[0], c.Args[1]), 0.9)
	case c.Name == "isnull":
		return nullSelect
	}
	return otherSelect
}

func (e *Estimate) eqShare(l, r *scalar.Expr) float64 {
	best := 0.0
	for _, x := range []*scalar.Expr{l, r} {
		if !x.IsCol() {
			continue
		}
		if n := e.NdvOf(x.Col); n > 0 {
			best = math.Max(best, n)
		} else if from, ok := e.of.tableColumn(x); ok {
			best = math.Max(best, e.of.ColumnNDV(from.table, from.offset))
		}
	}
	if best > 0 {
		return 1 / best
	}
	return EqSelectivity
}
