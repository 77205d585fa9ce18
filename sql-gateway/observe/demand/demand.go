// Package demand estimates how much data the values of a statement ask for, regardless of its plan.
//
// The times of two plans are comparable only at a similar demand. Examined rows cannot serve for this: a table scan examines as
// many for a wide range, where it is the best plan, as for a narrow one. Nor can returned rows, because of aggregation.
package demand

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Of returns the product of the selectivities of all tables, the size of the largest one, and the greatest LIMIT with its offset.
// Only the ratio of two results for one statement has a meaning. The result is 0 if it is unknown.
func Of(q *exec.Query, stats cost.Statistics) float64 {
	e := estimator{Finder: access.NewFinder(cost.NewEstimator(stats), q.Ctx.Expr), shares: map[reference]float64{}, limit: 1}
	for _, p := range q.Plans() {
		e.visit(p)
	}
	product := e.rows * e.limit
	for _, share := range e.shares {
		product *= share
	}
	return product
}

// reference identifies a use of a table in the statement. A plan may have several scans for it.
type reference struct {
	table       int64
	alias, name string
}

type estimator struct {
	*access.Finder
	shares      map[reference]float64
	rows, limit float64
}

func (e *estimator) visit(p physical.Node) {
	switch p := p.(type) {
	case *physical.Scan:
		e.addScan(p.Scan, p.Path)
	case *physical.Lookup:
		if p.Merged != nil {
			e.addScan(p.Table.Scan.Scan, nil)
		} else {
			e.addScan(p.Table.Scan.Scan, p.Index.Scan.Path)
		}
		if p.Limit != nil {
			e.addLimit(p.Limit.Offset, p.Limit.Count)
		}
		return
	case *physical.Exchange:
		e.visit(p.Reader)
	case *physical.Limit:
		e.addLimit(p.Offset, p.Count)
	case *physical.Sort:
		e.addLimit(0, p.Count)
	}
	for _, in := range p.Inputs() {
		e.visit(in)
	}
}

func (e *estimator) addLimit(offset, count uint64) {
	e.limit = max(e.limit, float64(offset)+float64(count))
}

// addScan estimates the predicates that concern only the table of s. path may be nil.
func (e *estimator) addScan(s *logical.Scan, path *access.Path) {
	if len(s.Cols) == 0 { // it has no predicates, and may be the placeholder of an exchange
		return
	}
	rows, _ := e.TableRows(s.Table)
	rows = max(rows, 1)
	share, conds := 1.0, s.Conds
	// The estimate of a path may come from an index dive.
	if path != nil && path.IsRestricted() && !path.IsLookup() && !findsValuesOfExpression(s, path) {
		share, conds = max(path.Share, 1/rows), e.Others(s, path)
	}
	if conds = ownConditions(s, conds); len(conds) > 0 {
		e.Base(s) // registers the statistics of its columns
		share *= e.Selectivity(conds)
	}
	key := reference{s.Table.ID, s.Alias, s.Reference}
	if other, ok := e.shares[key]; !ok || share < other {
		e.shares[key] = share
	}
	e.rows = max(e.rows, rows)
}

// findsValuesOfExpression reports whether a path looks up single values of an indexed expression. Only the index has statistics of
// these, so its estimate would not be comparable with that of a plan without it.
func findsValuesOfExpression(s *logical.Scan, path *access.Path) bool {
	restated := false
	for _, p := range path.Parts {
		if !p.IsPoint() {
			return false
		}
		restated = restated || slices.ContainsFunc(p.From, func(c *scalar.Expr) bool { return !slices.Contains(s.Conds, c) })
	}
	return restated && len(s.Generated) > 0
}

// ownConditions omits join predicates, whose position depends on the plan.
func ownConditions(s *logical.Scan, conds []*scalar.Expr) (own []*scalar.Expr) {
	for _, c := range conds {
		foreign := scalar.ColumnSet{}.With(c)
		for _, col := range s.Cols {
			delete(foreign, col)
		}
		if len(foreign) == 0 {
			own = append(own, c)
		}
	}
	return own
}
