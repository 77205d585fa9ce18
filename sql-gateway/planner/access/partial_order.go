package access

import (
	"bytes"
	"math"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// PartialOrder is a path that does not return rows in a wanted order, but still limits where the first rows of that order are.
type PartialOrder struct {
	*Path
	// Leading are the first key columns, if the order begins with those of them that have several values. If it is nil, the rows
	// are in order within each of the path's Runs.
	Leading []*scalar.Column
	// Backward is the direction in which the path is scanned.
	Backward bool
}

// PartialOrderPath returns the cheapest partial order for the first count rows of s in the order by. It returns nil if none costs
// less than best. The index of the path can evaluate the order and all predicates.
func (f *Finder) PartialOrderPath(s *logical.Scan, by []logical.OrderItem, count float64, best *Path) (found *PartialOrder) {
	if s.Table.Virtual || s.Table.Inverted || s.Table.Partitioning != nil || best.unique || scalar.AnyVolatile(s.Conds) {
		return nil
	}
	used := scalar.ColumnSet{}
	for _, o := range by {
		used.AddColumns(o.Expr)
	}
	rows, _ := f.TableRows(s.Table)
	costToBeat := best.Cost
	if best.Index == nil && rows*best.Share < betRows {
		costToBeat = rows * best.Share
	}
	for _, ix := range allowedKeys(s) {
		if may, _ := s.Hints.Orders(ix); !may {
			continue
		}
		p := f.pathFor(s, ix, s.Conds)
		if p.IntHandle() || !AllConst(p) {
			continue
		}
		o := f.inRuns(s, p, by, count)
		if o == nil {
			o = f.byLeadingColumns(s, p, by, count)
		}
		if o == nil || p.Cost >= costToBeat {
			continue
		}
		if _, exact := p.Ranges(); exact && (ix == nil || p.hasColumns(s, used.With(p.Residual(s.Conds)...))) {
			found, costToBeat = o, p.Cost
		}
	}
	return found
}

// maxRuns is the maximum number of requests for the runs of a path.
const maxRuns = 256

// inRuns returns p with its cost if it has several runs, each in the order by.
func (f *Finder) inRuns(s *logical.Scan, p *Path, by []logical.OrderItem, count float64) *PartialOrder {
	runs := 1
	for _, step := range p.Steps() {
		runs = min(runs*max(len(step.Points), 1), maxRuns+1)
	}
	if runs == 1 || runs > maxRuns || !f.ctx.Enabled(optimization.OrderedInList) {
		return nil
	}
	one := *p
	one.Parts = slices.Clone(p.Parts)
	for i, part := range one.Parts {
		if part.IsPoint() {
			one.Parts[i].Points = part.Points[:1]
		}
	}
	backward, ok := one.Direction(s, by)
	if !ok {
		return nil
	}
	f.estimatePartialOrder(s, p, float64(runs)*count, 0, float64(runs)*count, float64(runs))
	return &PartialOrder{Path: p, Backward: backward}
}

// byLeadingColumns returns p with its cost if it provides a proper prefix of the order by.
func (f *Finder) byLeadingColumns(s *logical.Scan, p *Path, by []logical.OrderItem, count float64) *PartialOrder {
	if !f.ctx.Enabled(optimization.PartialSort) {
		return nil
	}
	var columns, leading []*scalar.Column
	matched := 0
	for _, kc := range KeyColumns(p.Table, p.Index) {
		col := s.ColumnAt(kc.Offset)
		if matched == len(by)-1 || col == nil || kc.Length >= 0 || !f.isOrdered(col.Type) {
			break
		}
		if columns = append(columns, col); by[matched].Expr.Col == col && p.Follows(s, by[:matched+1]) {
			leading, matched = columns, matched+1
		} else if !p.isPinned(len(columns) - 1) {
			break
		}
	}
	if leading == nil {
		return nil
	}
	distinct := f.distinctPrefixes(s, p, len(leading))
	if distinct == 0 {
		return nil
	}
	rows, _ := f.TableRows(s.Table)
	f.estimatePartialOrder(s, p, 2*count, rows*math.Min(1/distinct, p.Share), count, 1)
	backward, _ := p.Direction(s, by[:matched])
	return &PartialOrder{Path: p, Leading: leading, Backward: backward}
}

// estimatePartialOrder sets the cost of a path that reads until count entries have passed the predicates, and then ties more. found
// entries lead to rows. requests is the number of additional requests.
func (f *Finder) estimatePartialOrder(s *logical.Scan, p *Path, count, ties, found, requests float64) {
	rows, _ := f.TableRows(s.Table)
	p.Covering = true
	f.estimateLimitedScan(s, p, rows, count)
	p.First += ties
	p.Cost += cost.IndexCost(ties, true) + requests*expr.Threshold(f.ctx, cost.RequestCost, 0.01)
	if p.Covering = p.Index != nil && p.Covers(s); p.Index != nil && !p.Covering {
		p.Cost += cost.IndexCost(found, false)
	}
}

// Runs divides the ranges of a path whose values are constants by the combinations of its point values. ok is false if a value has
// no key encoding.
func (p *Path) Runs(ranges []kvclient.KeyRange) (runs [][]kvclient.KeyRange, ok bool) {
	prefixes := [][]byte{p.KeyPrefix()}
	for _, step := range p.Steps() {
		if step.Points == nil {
			break
		}
		if prefixes, ok = step.extend(prefixes, p.Form); !ok {
			return nil, false
		}
	}
	slices.SortFunc(prefixes, bytes.Compare)
	for _, prefix := range slices.CompactFunc(prefixes, bytes.Equal) {
		runs = append(runs, p.splitRun(ranges, prefix)...)
	}
	return runs, true
}

// UpTo returns the range of the path's keys up to the last one that begins with values, in a forward or backward (desc) scan.
// ok is false if a value has no key encoding.
func (p *Path) UpTo(values []datum.Datum, desc bool) (r kvclient.KeyRange, ok bool) {
	key := p.KeyPrefix()
	for i, kc := range KeyColumns(p.Table, p.Index)[:len(values)] {
		form := p.Form(Part{offset: kc.Offset})
		var fit keyrange.Fit
		if values[i].IsNull() {
			key, _ = form.AppendPoint(key, nil)
		} else if key, fit = form.AppendDatum(key, values[i]); fit != keyrange.Fits {
			return r, false
		} else if desc {
			key = form.LeastEqual(key)
		}
	}
	if desc {
		return kvclient.KeyRange{Start: key, End: tablekey.PrefixNext(p.KeyPrefix())}, true
	}
	return kvclient.KeyRange{Start: p.KeyPrefix(), End: tablekey.PrefixNext(key)}, true
}
