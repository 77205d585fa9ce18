package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Follows reports whether the keys of a path to the rows of s are in an order, or in its reverse, within each partition.
func (p *Path) Follows(s *logical.Scan, by []logical.OrderItem) bool {
	keys := KeyColumns(p.Table, p.Index)
	if p.Index != nil { // the handle stands behind the columns
		for _, h := range KeyColumns(p.Table, nil) {
			if h.Offset != p.Table.IntHandle || h.Offset >= 0 && !scalar.IsUnsigned(p.Table.Columns[h.Offset].Type) {
				keys = append(keys, h)
			}
		}
	}
	at := 0
	for _, o := range by {
		if !o.Expr.IsCol() || o.Desc != by[0].Desc {
			return false
		}
		for at < len(keys) && p.isPinned(at) && s.ColumnAt(keys[at].Offset) != o.Expr.Col {
			at++ // one value only: it has no part in the order
		}
		if at >= len(keys) || keys[at].Length >= 0 || s.ColumnAt(keys[at].Offset) != o.Expr.Col || p.IntHandle() && scalar.IsUnsigned(o.Expr.Type) {
			return false
		}
		at++
	}
	return len(by) > 0
}

// isPinned reports whether a key column has a single value in all ranges.
func (p *Path) isPinned(i int) bool {
	return i < len(p.Parts) && p.Parts[i].IsPoint() && len(p.Parts[i].Points) == 1
}

// FirstPath finds a way to read the rows of a scan in an order that costs less than best if only the first count of them are wanted: the rest of
// the table is not read. It gives nil if there is none.
func (f *Finder) FirstPath(s *logical.Scan, by []logical.OrderItem, count float64, best *Path) *Path {
	if s.Table.Virtual || s.Table.Inverted || !f.ctx.Enabled(optimization.SortElimination) {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	rows *= best.Pruning.Share()
	bar := best.Cost
	if best.Index == nil && rows*best.Share < betRows {
		bar = rows * best.Share
	}
	var found *Path
	for _, ix := range append([]*schema.Index{nil}, s.Table.Indexes...) {
		if ix != nil && (ix.Clustered || !s.Hints.Allow(ix)) || ix == nil && len(s.Hints.Only) > 0 {
			continue
		}
		p := f.pathFor(s, ix, s.Conds)
		if !p.Follows(s, by) || !p.Pruning.One() {
			continue
		}
		may, must := s.Hints.Orders(ix)
		if !may {
			continue
		}
		p.Covering = ix != nil && p.Covers(s)
		if f.first(s, p, rows, count); p.Cost < bar || must {
			found, bar = p, p.Cost
		}
		if must {
			break
		}
	}
	return found
}

// orderRisk is what the hope to find rows early in an order is discounted by: those that are wanted may come late.
const orderRisk = 4

// first estimates how many entries of a path are read until count of them have led to a row that is wanted, and what that costs.
func (f *Finder) first(s *logical.Scan, p *Path, rows, count float64) {
	all, risk := math.Max(rows*p.Share, 1), 1.0
	if share := f.Selectivity(f.Others(s, p)); share < 1 {
		count /= math.Max(share, 1/all)
		risk = orderRisk
	}
	p.First = math.Min(count, all)
	if most := math.Min(count*risk, all); p.Index == nil {
		p.Cost = f.ScanRows(s.Table, most)
	} else {
		p.Cost = cost.IndexCost(most, p.Covering)
	}
}

// IsLookup reports whether the path is that of an index join: the values of its keys come from other rows.
func (p *Path) IsLookup() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Outer != nil })
}

// Entries is how many keys are probably read along a path, of a table of so many rows.
func (p *Path) Entries(rows float64) float64 {
	if p.First > 0 {
		return p.First
	}
	return math.Max(rows*p.Share, 1)
}
