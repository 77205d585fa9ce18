package access

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Correlated returns a scan of the rows of s that may satisfy the conditions of a join for one outer row.
func Correlated(s *logical.Scan, on []*scalar.Expr) *logical.Scan {
	matches, own := *s, scalar.SetOf(s.Cols)
	matches.Conds = slices.Clip(s.Conds)
	for _, c := range on {
		if !c.IsVolatile() {
			matches.Conds = append(matches.Conds, c)
		}
	}
	matches.Conds = WithRangeForms(matches.Conds, own)
	return &matches
}

// WithRangeForms restates the conditions of a scan with the columns own so that their outer references can give key ranges.
func WithRangeForms(conds []*scalar.Expr, own scalar.ColumnSet) []*scalar.Expr {
	list := make([]*scalar.Expr, 0, len(conds))
	for _, c := range conds {
		c = scalar.Orient(c, own)
		implied := scalar.RangeForm(c, own)
		isImplied := func(e *scalar.Expr) bool { return e.Identity() == implied.Identity() }
		if implied != c && !c.IsVolatile() && !c.HasInlinedCall() && !slices.ContainsFunc(conds, isImplied) {
			list = append(list, implied)
		}
		list = append(list, c)
	}
	return list
}

// RangeLookupPaths finds the key ranges of a locking scan that the conditions of a join cut for each row with the columns outer.
// Several paths are those of an index merge. sum has no ranges, but the estimates and limits of them all, like a result of
// LookupPath. It is nil if there are no such ranges, or if the conditions of s alone lock less.
func (f *Finder) RangeLookupPaths(
	s *logical.Scan, on []*scalar.Expr, outer scalar.ColumnSet, outerRows float64,
) (sum *Path, _ []*Path) {
	if !f.Locks(s) || outerRows > lockedLookupsMin*lookupHope {
		return nil, nil
	}
	matches := Correlated(s, on)
	paths, _ := f.narrowest(matches, f.ChoosePath(matches, true))
	sum = &Path{Table: s.Table, Index: paths[0].Index, Parts: paths[0].Parts}
	correlated := false
	for _, p := range paths {
		if p.Window() != nil {
			return nil, nil
		}
		p.Pruning, sum.Share = f.pruning(s, s.Conds), sum.Share+p.Share // the rows of all ranges are looked up together
		p.Bind(func(e *scalar.Expr) *scalar.Expr {
			correlated = correlated || e.Touches(outer)
			return e
		})
	}
	if !correlated || f.lockedLookup(s, sum) == nil {
		return nil, nil
	}
	sum.Parts = nil
	return sum, paths
}

// AllRanges returns the ranges of all keys of the path's index, in the partitions that it reads.
func (p *Path) AllRanges() []kvclient.KeyRange {
	all, _ := (&Path{Table: p.Table, Index: p.Index, Pruning: p.Pruning}).Ranges()
	return all
}
