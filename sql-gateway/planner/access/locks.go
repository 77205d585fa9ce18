package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A scan with range locks blocks other transactions on all that it passes. This file adds that to the costs of paths. It matters
// on tables of any size, so a choice that depends on the values in the conditions is made for each execution, and by counting
// the keys unless the statistics are recent.

const (
	// lockedRowsMin is the least size that lockCost assumes of a table. A small one has as many gaps as others want to fill.
	lockedRowsMin = 1000
	// lockedLookupsMin is the number of outer rows whose keys an index join looks up rather than lock a whole table.
	lockedLookupsMin = 16 << 10
	// lockedDiveKeys is the number of keys at which counting stops, and lockedDiveRanges bounds the ranges that are counted.
	lockedDiveKeys, lockedDiveRanges = 1024, 8
	// staleShare is the share of changed rows from which statistics are not recent.
	staleShare = 0.1
)

// Locks reports whether the statement locks the ranges that s reads.
func (f *Finder) Locks(s *logical.Scan) bool {
	return f.LocksRanges && (f.LocksSources || !s.NonLocking) && !logical.Skips(s.Locking().Clause) &&
		!s.Table.Virtual && !s.Table.Inverted
}

// lockCost is the cost to other transactions of the ranges that a path locks in a table of so many rows. A locked row counts like a
// lookup, so that an index wins if it has at most about half of the table.
func (f *Finder) lockCost(rows float64, p *Path) float64 {
	if !f.LocksRanges {
		return 0
	}
	share := p.Share
	if p.First > 0 {
		share = min(share, p.First*math.Sqrt(p.margin)/rows) // a late match locks no more than the whole range
	}
	if (p.IsRestricted() || p.First > 0) && rows < lockedRowsMin {
		share /= 2 // its few rows may all have one value
	}
	return cost.IndexCost(max(rows, lockedRowsMin), false) * share
}

// namesKeys reports whether the path locks only rows that the statement lists by a unique key.
func (p *Path) namesKeys() bool {
	isRange := func(part Part) bool { return !part.IsPoint() }
	return p.unique || p.union == nil && p.NamesRows() && !slices.ContainsFunc(p.Parts, isRange)
}

// Contest records that the narrowest plan depends on the values in the conditions. It reports whether that is new, in which case
// earlier estimates are outdated.
func (f *Finder) Contest() bool {
	was := f.Contested
	f.Contested = true
	return !was
}

// isNarrowest reports whether p locks no more than any of the paths, whatever the values in the conditions of s are.
func (f *Finder) isNarrowest(s *logical.Scan, p *Path, paths []*Path) bool {
	unused := f.Others(s, p)
	return p.namesKeys() || !slices.ContainsFunc(paths, func(other *Path) bool {
		rest := f.Others(s, other)
		return slices.ContainsFunc(unused, func(c *scalar.Expr) bool { return !slices.Contains(rest, c) })
	})
}

// NoteJoin is told of the scans of a join before they are estimated. One that has key ranges may be the narrowest, but so may
// another one, or a table that has fewer rows than those ranges are thought to have.
func (f *Finder) NoteJoin(scans []*logical.Scan) {
	restricted, inRanges, inTable := 0, 0.0, math.Inf(1)
	for _, s := range scans {
		if !f.Locks(s) {
			continue
		}
		switch paths, _ := f.narrowest(s, f.ChoosePath(s, false)); {
		case len(paths) == 1 && paths[0].namesKeys():
			return
		case paths[0].IsRestricted():
			restricted, inRanges = restricted+1, f.LockedRows(s)
		default:
			inTable = min(inTable, f.LockedRows(s))
		}
	}
	if restricted > 1 || 2*inRanges > inTable {
		f.Contest()
	}
}

// countsLocked reports whether the ranges of s are counted in place of estimates.
func (f *Finder) countsLocked(s *logical.Scan) bool {
	if !f.Contested || f.count == nil || !f.Locks(s) {
		return false
	}
	rows, _ := f.TableRows(s.Table)
	return s.Pseudo || f.Changed(s.Table) > staleShare*rows
}

// countLocked returns the number of rows in the ranges of p, or expected if they cannot be counted.
func (f *Finder) countLocked(p *Path, expected float64) float64 {
	if !p.IsRestricted() || p.namesKeys() || !AllConst(p) {
		return expected
	}
	n, ok := f.dive(p, lockedDiveRanges, lockedDiveKeys)
	if p.counted = ok; !ok {
		return expected
	}
	return min(n, max(lockedDiveKeys, expected))
}

// LockedRows estimates the number of rows that a scan of s locks on its own conditions.
func (f *Finder) LockedRows(s *logical.Scan) (n float64) {
	rows, _ := f.TableRows(s.Table)
	paths, _ := f.narrowest(s, f.ChoosePath(s, true))
	for _, p := range paths {
		n += p.Entries(rows)
	}
	return n
}

// lockedLookup raises the limit of the lookups p to the number that locks as much as a scan of s on its own conditions. It returns
// nil if one of them locks more, or s names a single row.
func (f *Finder) lockedLookup(s *logical.Scan, p *Path) *Path {
	rows, _ := f.TableRows(s.Table)
	own, _ := f.narrowest(s, f.ChoosePath(s, true))
	lookups := f.LockedRows(s) / p.Entries(rows)
	switch {
	case len(own) == 1 && own[0].findsOneRow():
		return nil
	case !own[0].IsRestricted() || len(own) == 1 && own[0].Index == p.Index && len(own[0].Parts) <= len(p.Parts):
		lookups = lockedLookupsMin // many outer rows may have few keys
	case lookups < 1:
		return nil
	}
	p.Separate = max(max(f.LockedRows(s), lockedLookupsMin)/p.Entries(rows), 1)
	p.Limit = min(max(p.Limit, math.Ceil(lookups)), LookupRowsMax)
	return p
}

// narrowest returns the paths of an index merge if that beats best, or else best, and their cost.
func (f *Finder) narrowest(s *logical.Scan, best *Path) (paths []*Path, total float64) {
	if paths = f.MergedPaths(s, best); paths == nil {
		paths = []*Path{best}
	}
	for _, p := range paths {
		total += p.Cost
	}
	return paths, total
}

// firstLockedPath is OffsetPath for a scan with range locks. ordered are the paths in the wanted order.
func (f *Finder) firstLockedPath(s *logical.Scan, ordered []*Path, best *Path) (found *Path, certain bool) {
	rows, _ := f.TableRows(s.Table)
	paths, costToBeat := f.narrowest(s, best)
	for _, p := range ordered {
		p.Cost += f.lockCost(rows, p)
		if len(f.Others(s, p)) == 0 { // each row that it passes is one of the first
			return p, true
		}
	}
	if i := slices.IndexFunc(ordered, func(p *Path) bool { return p.Index == best.Index }); i >= 0 && paths[0] == best {
		found, costToBeat = ordered[i], ordered[i].Cost
	}
	for _, p := range ordered {
		if p.Cost < costToBeat || found == nil && !paths[0].IsRestricted() {
			found, costToBeat = p, p.Cost
		}
	}
	hasRival := slices.ContainsFunc(ordered, func(p *Path) bool { return p.Index != paths[0].Index })
	return found, !hasRival || !paths[0].IsRestricted() || len(paths) == 1 && best.namesKeys() && found == nil
}
