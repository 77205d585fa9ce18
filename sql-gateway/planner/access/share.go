package access

import (
	"math"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// rangeShare is the part of the rows in the ranges of a path.
//
// Where they do not know it, the rows are counted. Else the columns' own statistics say how many rows each part leaves, as if the columns had nothing to do with each other. What the key
// knows corrects that: how many combinations its first columns have, and how many rows are between two keys, at least and at most.
func (f *Finder) rangeShare(s *logical.Scan, p *Path) float64 {
	likely := p
	if f.Outer != nil && !AllConst(p) {
		s = f.LikelyScan(s)
		likely = p.Bind(f.Outer.Likely)
	}
	share := f.expectedShare(s, likely)
	rows, _ := f.TableRows(s.Table)
	if n, ok := f.countRows(likely, rows*share); ok {
		p.counted = true
		return n / rows
	}
	return share
}

func (f *Finder) expectedShare(s *logical.Scan, p *Path) float64 {
	rows, _ := f.TableRows(s.Table)
	est := f.Base(s)
	share := p.combinedShare()
	for _, part := range p.Parts {
		share *= est.RestrictedShare(part.Col, part.Restriction)
	}
	key := f.Key(p.Table, p.Index)
	if key == nil || len(p.Parts) < 2 {
		return share
	}
	apart, points := 1.0, 0
	for _, part := range p.Parts {
		if part.IsPoint() {
			apart *= math.Max(f.ColumnNDV(p.Table, part.offset), 1)
			points++
		}
	}
	if points > 0 {
		share *= math.Max(apart/math.Max(key.Prefixes[points-1], 1), 1)
	}
	if AllConst(p) {
		span := p.span(key)
		all := math.Max(key.Rows(), 1)
		most := span.Most + f.Changed(p.Table) // rows that came since may all be there
		share = math.Min(math.Max(share, span.Least/all), math.Max(most/all, 1/math.Max(rows, 1)))
	}
	return math.Min(share, 1)
}

// spanRanges is how many ranges a histogram is asked for.
const spanRanges = 64

// span adds up what the key's histogram knows of the ranges.
func (p *Path) span(key *statistics.Key) (sum statistics.Span) {
	ranges, _ := p.logicalRanges()
	if len(ranges) > spanRanges {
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

// lookupShare is the part of the rows that each outer row of an index join finds, on average.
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
	case p.Index == nil: // the front of a composite key: a handful of rows
		return 4 / rows
	}
	return math.Min(0.05, 10/rows)
}
