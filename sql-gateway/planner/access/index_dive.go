package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// This file corrects estimates with index dives: it counts the keys in a range during planning. Statistics know nothing about the
// keys inserted after ANALYZE. For a range at the end of an ascending key, they must assume that it contains all of those keys. The
// range is counted in the stores before such an estimate decides the plan.

// Counter counts the keys in ranges, and may stop at about most keys. ok is false if it cannot count them.
type Counter func(ranges []kvclient.KeyRange, most int) (n int, ok bool)

const (
	// minDiveRows is the minimum estimate for which a range is counted. Smaller ranges are cheap to read in any case.
	minDiveRows      = 1000
	minCorrectedRows = 64 // a scan with a lower estimate needs no correction
	// diveFraction is the fraction of the estimated rows at which counting stops. A higher count would rarely change the plan.
	diveFraction = 0.25
	maxDiveKeys  = 4096
	// maxDiveRanges is the maximum number of ranges in a counted path. Each range costs a request.
	maxDiveRanges = 4
)

// CountWith enables index dives, which use c. A nil c leaves them disabled.
func (f *Finder) CountWith(c Counter) {
	if c != nil {
		f.count, f.counts, f.CountedShare = c, map[string]float64{}, f.countedShare
	}
}

// countRows counts the rows of p if statistics cannot estimate them. Results are cached by range. ok is false if it did not count,
// or if the count reached the limit at which it stops.
func (f *Finder) countRows(p *Path, expected float64) (n float64, ok bool) {
	if f.count == nil || f.Brief || expected < minDiveRows || !AllConst(p) || !slices.ContainsFunc(p.Parts, f.isGuess) {
		return 0, false
	}
	most := int(math.Min(expected*diveFraction, maxDiveKeys))
	n, ok = f.dive(p, maxDiveRanges, most)
	return n, ok && !math.IsInf(n, 1)
}

// dive counts the rows of p, and returns +Inf if it stops at most. ok is false if p has too many ranges, or counting fails.
func (f *Finder) dive(p *Path, rangesMax, most int) (n float64, ok bool) {
	ranges, _ := p.Ranges()
	if len(ranges) > rangesMax {
		return 0, false
	}
	var name []byte
	for _, r := range ranges {
		name = append(append(name, r.Start...), r.End...)
	}
	if n, ok = f.counts[string(name)]; !ok {
		if found, ok := f.count(ranges, most); ok && found < most {
			n = math.Max(float64(found), 1)
		} else if ok {
			n = math.Inf(1)
		}
		f.counts[string(name)] = n
	}
	return n, n > 0
}

func (f *Finder) isGuess(part Part) bool { return f.IsGuess(part.Col, part.Restriction) }

// countedShare lowers share, the estimated selectivity of a scan, to the lowest one that index dives find on its paths. The counts
// of a locking scan may also raise it.
func (f *Finder) countedShare(s *logical.Scan, share float64) float64 {
	rows, _ := f.TableRows(s.Table)
	if !f.countsLocked(s) && (rows*share < minCorrectedRows || s.Table.Virtual || !f.hasUnknownValues(s)) {
		return share
	}
	guessed := f.countsLocked(s)
	if guessed {
		share = min(share, f.LockedRows(s)/rows) // an index merge counts its branches
	}
	for i := -1; i < len(s.Table.Indexes); i++ {
		p := f.pathFor(s, nil, s.Conds)
		if i >= 0 {
			if s.Table.Indexes[i].Clustered {
				continue
			}
			p = f.pathFor(s, s.Table.Indexes[i], s.Conds)
		}
		if !p.counted {
			continue
		}
		if counted := p.Share * f.Selectivity(f.Others(s, p)); counted < share || guessed {
			share, guessed = counted, false
		}
	}
	return share
}

// hasUnknownValues reports whether a predicate of s restricts a column to values that the statistics do not cover.
func (f *Finder) hasUnknownValues(s *logical.Scan) bool {
	stale := f.Changed(s.Table) >= cost.MinGuessedRows
	for _, c := range s.Cols {
		if !stale && scalar.EvalOf(c.Type) != scalar.EvalString { // see IsGuess
			continue
		}
		if r, ok := keyrange.Restrict(c, s.Conds, nil); ok && f.IsGuess(c, r) {
			return true
		}
	}
	return false
}
