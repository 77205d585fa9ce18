package access

import (
	"math"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// branchesMax bounds the indexes that are read for a disjunction.
const branchesMax = 16

// MergedPaths finds an index for each branch of a disjunction: city = 7 OR amount = 55 has the rows that one of two indexes leads to. It gives nil if a
// branch has none, or if best costs less.
func (f *Finder) MergedPaths(s *logical.Scan, best *Path) []*Path {
	if s.Table.Virtual || s.Table.Inverted || s.Hints.NoMerge {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	rows *= best.Pruning.Share()
	bar := best.Cost
	if best.Index == nil && rows*best.Share < betRows {
		bar = rows * best.Share
	}
	if s.Hints.Merge {
		bar = math.Inf(1)
	}
	var found []*Path
	for i, c := range s.Conds {
		branches := scalar.SplitOr(nil, c)
		if len(branches) < 2 || len(branches) > branchesMax {
			continue
		}
		rest := append(s.Conds[:i:i], s.Conds[i+1:]...)
		if paths, cost := f.branchPaths(s, branches, rest, rows); paths != nil && cost < bar {
			found, bar = paths, cost
		}
	}
	return found
}

func (f *Finder) branchPaths(s *logical.Scan, branches, rest []*scalar.Expr, rows float64) (paths []*Path, total float64) {
	for _, branch := range branches {
		conds := append(scalar.SplitAnd(nil, branch), rest...)
		var best *Path
		for _, ix := range s.Table.Indexes {
			if ix.Clustered || !s.Hints.Allow(ix) {
				continue
			}
			p := f.pathFor(s, ix, conds)
			p.Cost = cost.IndexCost(rows*p.Share, false)
			if len(p.Parts) > 0 && (best == nil || p.Cost < best.Cost) {
				best = p
			}
		}
		if best == nil {
			return nil, 0
		}
		paths, total = append(paths, best), total+best.Cost
	}
	return paths, total
}
