package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// rangeShare estimates the fraction of the table's rows that lie in the key ranges of p. It uses an index dive if the statistics do
// not cover the ranges, and expectedShare otherwise.
func (f *Finder) rangeShare(s *logical.Scan, p *Path) float64 {
	likely := p
	if f.Outer != nil && !AllConst(p) {
		s = f.LikelyScan(s)
		likely = p.Bind(f.Outer.Likely)
	}
	share := f.expectedShare(s, likely)
	if p.union != nil {
		share = math.Min(share, f.unionShare(s, likely.union))
	}
	rows, _ := f.TableRows(s.Table)
	if key := f.Key(p.Table, p.Index); key != nil && p.SecondBranches() != nil && AllConst(likely) && !p.isLossy() {
		// Each OR alone may leave half of the table, although their intersection is small.
		share = math.Min(share, math.Max(likely.span(key).Most+f.Changed(p.Table), 1)/math.Max(key.Rows(), 1))
	}
	if f.countsLocked(s) {
		return min(f.countLocked(p, rows*share)/rows, 1)
	}
	if n, ok := f.countRows(likely, rows*share); ok {
		p.counted = true
		return n / rows
	}
	return share
}

// expectedShare estimates the selectivity of p from statistics. It multiplies the selectivities of the columns as if they were
// independent. The statistics of a composite key then correct the product: with the number of distinct key prefixes, and with the
// lower and upper bounds that the key's histogram gives for the ranges.
func (f *Finder) expectedShare(s *logical.Scan, p *Path) float64 {
	rows, _ := f.TableRows(s.Table)
	est := f.Base(s)
	share := p.combinedShare()
	for _, part := range p.Parts {
		share *= f.partShare(est, p, part)
	}
	key := f.Key(p.Table, p.Index)
	if key == nil || len(p.Parts) < 2 || p.isLossy() || p.Parts[len(p.Parts)-1].suffix {
		return share
	}
	independent, points := 1.0, 0
	for _, part := range p.Parts {
		if part.IsPoint() {
			independent *= math.Max(f.ColumnNDV(p.Table, part.offset), 1)
			points++
		}
	}
	if points > 0 {
		share *= math.Max(independent/math.Max(key.Prefixes[points-1], 1), 1)
	}
	if AllConst(p) {
		span := p.span(key)
		all := math.Max(key.Rows(), 1)
		most := span.Most + f.Changed(p.Table) // all rows changed since ANALYZE may be in the ranges
		share = math.Min(math.Max(share, span.Least/all), math.Max(most/all, 1/math.Max(rows, 1)))
	}
	return math.Min(share, 1)
}

// partShare estimates the fraction of the rows whose keys are within one part of p.
func (f *Finder) partShare(est *cost.Estimate, p *Path, part Part) float64 {
	share := est.RestrictedShare(part.Col, part.Restriction)
	if form := p.Form(part); form.IsLossy() {
		return math.Max(share, f.PrefixShare(part.Col, form.Prefix, part.Restriction))
	}
	if part.Except == nil {
		return share
	}
	rows, _ := f.TableRows(p.Table)
	changed := math.Max(f.Changed(p.Table), 1) / math.Max(rows, 1) // these rows may have other values by now
	if !slices.ContainsFunc(part.Bounds, func(c *scalar.Expr) bool { return keyrange.NotNull(c) == nil }) {
		return math.Min(share, math.Max(share-est.RestrictedShare(part.Col, keyrange.Restriction{Points: part.Except}), changed))
	}
	return share
}

const (
	// maxHistogramRanges is the maximum number of ranges that are looked up in a histogram.
	maxHistogramRanges = 64
	// maxHistogramPoints is the longest list that is encoded to see whether its values are adjacent, and so form few enough ranges.
	maxHistogramPoints = 1024
)

// span sums the histogram's lower and upper bounds on the rows in the path's ranges.
func (p *Path) span(key *statistics.Key) (sum statistics.Span) {
	if p.combined != nil && len(p.combined.values) > maxHistogramPoints ||
		slices.ContainsFunc(p.Parts, func(part Part) bool { return len(part.Points) > maxHistogramPoints }) {
		return statistics.Span{Most: math.Inf(1)}
	}
	ranges, _ := p.logicalRanges()
	if len(ranges) > maxHistogramRanges {
		return statistics.Span{Most: math.Inf(1)}
	}
	prefix := len(p.KeyPrefix())
	for _, r := range ranges {
		one := key.Between(r.Start[min(prefix, len(r.Start)):], r.End[min(prefix, len(r.End)):])
		sum.Least += one.Least
		sum.Most += one.Most
	}
	return sum
}

// lookupShare estimates the fraction of the table's rows that one outer row of an index join matches.
func (f *Finder) lookupShare(p *Path) float64 {
	rows, _ := f.TableRows(p.Table)
	rows = math.Max(rows, 1)
	if p.unique {
		return 1 / rows
	}
	if key := f.Key(p.Table, p.Index); key != nil {
		return 1 / math.Max(key.Prefixes[len(p.Parts)-1], 1)
	}
	switch ndv := f.ColumnNDV(p.Table, p.Parts[0].offset); {
	case len(p.Parts) == 1 && ndv > 0:
		return 1 / ndv
	case len(p.Parts) > 1:
		return 2 / rows
	case p.Index == nil: // a prefix of a composite primary key: assume a few rows
		return 4 / rows
	}
	return math.Min(0.05, 10/rows)
}
