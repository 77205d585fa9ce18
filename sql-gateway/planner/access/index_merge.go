package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// maxMergedBranches is the maximum number of index scans in an index merge.
const maxMergedBranches = 16

// MergedPaths chooses one index path for each branch of an OR, for an index merge (rule index_merge). The reader unions the handles
// that the indexes return, and then looks up the rows.
//
// Precondition: every branch restricts an index or the record key, and the paths together cost less than best, with what they
// lock. A hint can force or forbid the merge.
//
//	Scan[city = 7 OR amount = 55](t)  =>  IndexMerge(IndexScan[city = 7], IndexScan[amount = 55], TableRowIDScan(t))
//
// It returns nil if the rule does not apply.
func (f *Finder) MergedPaths(s *logical.Scan, best *Path) []*Path {
	if s.Table.Virtual || s.Table.Inverted || s.Hints.NoMerge {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	rows *= best.Pruning.Share()
	costToBeat := best.Cost
	if best.Index == nil && rows*best.Share < betRows {
		costToBeat = rows*best.Share + f.lockCost(rows, best)
	}
	if s.Hints.Merge {
		costToBeat = math.Inf(1)
	}
	var found []*Path
	merges := false
	for i, c := range s.Conds {
		branches := scalar.SplitOr(nil, c)
		if len(branches) < 2 || len(branches) > maxMergedBranches {
			continue
		}
		rest := append(s.Conds[:i:i], s.Conds[i+1:]...)
		paths, cost := f.branchPaths(s, branches, rest, rows)
		if paths == nil {
			continue
		}
		if merges = true; cost < costToBeat {
			found, costToBeat = paths, cost
		}
	}
	rivals := merges && (found == nil || best.IsRestricted())
	if rivals && f.Locks(s) && !best.namesKeys() && len(f.Others(s, best)) > 0 && f.Contest() {
		return f.MergedPaths(s, f.ChoosePath(s, true))
	}
	return found
}

// branchPaths returns the cheapest path for each branch, or nil if one of them restricts no key.
func (f *Finder) branchPaths(s *logical.Scan, branches, rest []*scalar.Expr, rows float64) (paths []*Path, total float64) {
	keys := allowedKeys(s)
	if len(s.Hints.Only) > 0 && s.Hints.Merge { // a binding names only the secondary indexes
		keys = append(keys, nil)
	}
	for _, branch := range branches {
		conds := append(scalar.SplitAnd(nil, branch), rest...)
		var best *Path
		for _, ix := range keys {
			p := f.pathFor(s, ix, conds)
			p.Cost = cost.IndexCost(rows*p.Share, false) + f.lockCost(rows, p)
			if p.IsRestricted() && (best == nil || p.Cost < best.Cost) {
				best = p
			}
		}
		if best == nil {
			return nil, 0
		}
		paths, total = append(paths, best), total+best.Cost
	}
	if !slices.ContainsFunc(paths, func(p *Path) bool { return p.Index != nil }) { // one scan reads their ranges
		return nil, 0
	}
	return paths, total
}
