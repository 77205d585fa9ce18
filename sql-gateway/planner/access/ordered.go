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

// Follows reports whether a forward or backward scan of the path returns the rows of s in the order by, within each partition.
func (p *Path) Follows(s *logical.Scan, by []logical.OrderItem) bool {
	_, ok := p.Direction(s, by)
	return ok
}

// Direction is Follows, and also reports whether it is the backward scan that has the order.
func (p *Path) Direction(s *logical.Scan, by []logical.OrderItem) (backward, ok bool) {
	keys := KeyColumns(p.Table, p.Index)
	if p.Index != nil && p.Table.HandleColumns() != nil { // index keys end with the handle
		keys = append(keys, KeyColumns(p.Table, nil)...)
	}
	at, decided := 0, false
	for i, o := range by {
		if !o.Expr.IsCol() {
			return false, false
		}
		for at < len(keys) && p.isPinned(at) && !s.Reads(o.Expr.Col, keys[at].Offset) {
			at++ // a column with one value does not affect the order
		}
		if at >= len(keys) || keys[at].Length >= 0 || !s.Reads(o.Expr.Col, keys[at].Offset) {
			return false, false
		}
		if i < len(by)-1 && scalar.EvalOf(o.Expr.Type) == scalar.EvalReal && !p.isPinned(at) {
			return false, false // -0 equals 0, but has keys of its own, so that later columns are out of order
		}
		if reversed := o.Desc != keys[at].Desc; !decided {
			backward, decided = reversed, !p.isPinned(at)
		} else if reversed != backward && !p.isPinned(at) {
			return false, false
		}
		at++
	}
	return backward, len(by) > 0 && (at < len(keys) || p.ordersHandles())
}

// isPinned reports whether a key column has a single key value in all ranges.
func (p *Path) isPinned(i int) bool {
	return i < len(p.Parts) && len(p.Parts[i].Points) == 1 && p.Form(p.Parts[i]).HasOneKey(p.Parts[i].Points[0])
}

// FirstPath returns a path that reads s in the order by, and costs less than best because the scan stops after count rows. A hint
// can force such a path. It returns nil if there is none.
func (f *Finder) FirstPath(s *logical.Scan, by []logical.OrderItem, count float64, best *Path) *Path {
	return f.OffsetPath(s, by, 0, count, best)
}

// OffsetPath is FirstPath where the first offset of the count rows are skipped. A path in another order would have to sort them,
// and an index that can evaluate all predicates need not look them up.
func (f *Finder) OffsetPath(s *logical.Scan, by []logical.OrderItem, offset, count float64, best *Path) *Path {
	if s.Table.Virtual || s.Table.Inverted || !f.ctx.Enabled(optimization.SortElimination) {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	rows *= best.Pruning.Share()
	costToBeat := best.Cost
	if best.Index == nil && rows*best.Share < betRows {
		costToBeat = rows * best.Share
	}
	if offset > 0 {
		costToBeat += cost.BuildCost * math.Min(offset, f.Estimate(s).Rows)
	}
	if best.Window() != nil { // the rows in a window are not estimated well enough to bet on meeting them early
		costToBeat = 0
	}
	var ordered []*Path
	for _, ix := range append([]*schema.Index{nil}, s.Table.Indexes...) {
		if ix != nil && (ix.Clustered || !s.Hints.Allow(ix)) || ix == nil && len(s.Hints.Only) > 0 {
			continue
		}
		p := f.pathFor(s, ix, s.Conds)
		if !p.Follows(s, by) || !p.OrdersPartitions(s, by) {
			continue
		}
		may, must := s.Hints.Orders(ix)
		if !may {
			continue
		}
		p.Covering, p.Offset, p.Wanted = ix != nil && p.Covers(s), offset, count-offset
		if offset > 0 && ix != nil && !p.Covering && AllConst(p) && p.filtersEntries(s) {
			p.Covering = true
			f.estimateLimitedScan(s, p, rows, count)
			p.Covering, p.Cost = false, p.Cost+cost.IndexCost(math.Min(p.Wanted, p.First), false)
		} else {
			f.estimateLimitedScan(s, p, rows, count)
		}
		if must {
			return p
		}
		ordered = append(ordered, p)
	}
	if f.Locks(s) && best.Window() == nil {
		found, certain := f.firstLockedPath(s, ordered, best)
		if !certain && f.Contest() {
			return f.OffsetPath(s, by, offset, count, f.ChoosePath(s, true))
		}
		return found
	}
	var found *Path
	for _, p := range ordered {
		if p.Cost < costToBeat {
			found, costToBeat = p, p.Cost
		}
	}
	return found
}

// LimitPath returns a path for any count rows of s. If best has to filter, the matching rows may come last, as the new jobs of a
// queue do. An index whose ranges represent all predicates finds them at once, whatever the statistics say.
func (f *Finder) LimitPath(s *logical.Scan, count float64, best *Path) *Path {
	if count == 0 || s.Table.Inverted || cost.IndexCost(count, false) >= best.Cost || len(f.Others(s, best)) == 0 {
		return best
	}
	for _, ix := range allowedKeys(s) {
		if p := f.pathFor(s, ix, s.Conds); ix != nil && len(f.Others(s, p)) == 0 && !p.isLossy() && p.Pruning.One() {
			rows, _ := f.TableRows(s.Table)
			p.Covering = p.Covers(s)
			f.estimateLimitedScan(s, p, rows, count)
			return p
		}
	}
	return best
}

// AnyRowsPath is LimitPath, but also estimates best for count rows if it returns that path.
func (f *Finder) AnyRowsPath(s *logical.Scan, count float64, best *Path) *Path {
	if p := f.LimitPath(s, count, best); p != best {
		return p
	}
	rows, _ := f.TableRows(s.Table)
	f.estimateLimitedScan(s, best, rows, count)
	return best
}

// orderedScanMargin is the safety factor on the rows that a filtered, ordered scan reads. The matching rows may come late in the
// order.
const orderedScanMargin = 4

// estimateLimitedScan sets p.First to the number of entries that are read until count rows have passed the remaining predicates,
// and p.Cost to the cost of that. rows is the size of the table.
func (f *Finder) estimateLimitedScan(s *logical.Scan, p *Path, rows, count float64) {
	all, margin := math.Max(rows*p.Share, 1), 1.0
	if share := f.Selectivity(f.Others(s, p)); share < 1 {
		if f.count != nil && p.Share > 0 { // a dive into another index may have found fewer rows
			share = min(f.countedShare(s, p.Share*share)/p.Share, 1)
		}
		count /= math.Max(share, 1/all)
		margin = orderedScanMargin
	}
	p.First, p.margin = math.Min(count, all), margin
	if most := math.Min(count*margin, all); p.Index == nil {
		p.Cost = f.ScanRows(s.Table, most)
	} else {
		p.Cost = cost.IndexCost(most, p.Covering)
	}
}

// IsLookup reports whether p is the inner path of an index join, whose key values come from the outer rows.
func (p *Path) IsLookup() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Outer != nil })
}

// Entries estimates the number of keys that the path reads in a table of the given number of rows.
func (p *Path) Entries(rows float64) float64 {
	if p.First > 0 {
		return p.First
	}
	return math.Max(rows*p.Share, 1)
}
