package access

import (
	"math"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// Skip narrows the ranges of a path by predicates on later key columns, once the distinct values of the columns before them are
// known. Those predicates remain residual, so the path's own ranges give the same rows.
type Skip struct {
	Columns int    // the number of leading key columns, which include those of the path's parts
	Parts   []Part // the restricted columns that follow
	// Prefixes is the estimated number of distinct values of the leading columns. With more than MaxPrefixes, the path's own ranges
	// are read.
	Prefixes    float64
	MaxPrefixes int
	// MaxRows bounds the result of the request for those values, which returns each of them once for each partition.
	MaxRows int
	seeks   float64 // the cost of that request
}

const (
	// skipMargin is the factor by which the key prefixes of a skip scan may exceed their estimate. minSkipPrefixes are always allowed.
	skipMargin      = 8
	minSkipPrefixes = 256
)

// SkipPath returns the cheapest skip scan of s, or nil if none costs less than best. Unless count is 0, reading stops after that
// many rows.
func (f *Finder) SkipPath(s *logical.Scan, count float64, best *Path) (found *Path) {
	request := expr.Threshold(f.ctx, cost.RequestCost, 0.01)
	if s.Table.Virtual || s.Table.Inverted || best.unique || len(s.Conds) == 0 || best.Cost <= request {
		return nil
	}
	conds := slices.DeleteFunc(slices.Clone(s.Conds), scalar.IsOr)
	all, plain := f.withGeneratedEquivalents(s, conds), best
	for _, ix := range allowedKeys(s) {
		skip := f.matchLaterColumns(s, ix, all)
		if skip == nil {
			continue
		}
		p := f.pathFor(s, ix, conds)
		p.Skip, p.Covering = skip, ix != nil && p.Covers(s)
		if !f.estimateSkipScan(s, p) {
			continue
		}
		if count > 0 && plain.Cost*count/math.Max(f.Estimate(s).Rows, count) < request+skip.seeks {
			continue // all prefixes are read before the first row
		}
		if p.Cost += request; p.Cost < best.Cost {
			found, best = p, p
		}
	}
	return found
}

// matchLaterColumns finds the first restricted columns of a key that follow one without point values. It returns nil if there are
// none, or if the keys of the columns before them cannot be built from their values.
func (f *Finder) matchLaterColumns(s *logical.Scan, ix *schema.Index, conds []*scalar.Expr) *Skip {
	columns := KeyColumns(s.Table, ix)
	if len(columns) < 2 {
		return nil
	}
	var skip *Skip
	own, gap := scalar.SetOf(s.Cols), false
	for i, kc := range columns {
		ft := s.Table.Columns[kc.Offset].Type
		if kc.Length >= 0 {
			break
		}
		part, ok := Part{}, false
		if col := keyColumnOf(s, kc.Offset); col != nil {
			part, ok = f.newPath(s, ix).restrict(col, kc.Offset, conds, own)
		}
		if !gap || !ok {
			// -0 and 0 are one value with two keys.
			if skip != nil || !f.isOrdered(ft) || scalar.EvalOf(ft) == scalar.EvalReal {
				break
			}
			gap = gap || !ok || !part.IsPoint()
			continue
		}
		if skip == nil {
			skip = &Skip{Columns: i}
		}
		if skip.Parts = append(skip.Parts, part); !part.IsPoint() {
			break
		}
	}
	return skip
}

// estimateSkipScan sets the estimates of p and p.Skip. It reports false without statistics, or if there would be too many ranges.
func (f *Finder) estimateSkipScan(s *logical.Scan, p *Path) bool {
	distinct := f.distinctPrefixes(s, p, p.Skip.Columns)
	if distinct == 0 || p.unique || len(p.Parts) > p.Skip.Columns {
		return false
	}
	rows, _ := f.TableRows(s.Table)
	rows *= p.Pruning.Share()
	prefixes, partitions, points := math.Max(distinct*p.Share, 1), 1.0, 1.0
	if p.Pruning != nil {
		partitions = math.Max(float64(len(s.Table.Partitioning.Partitions))*p.Pruning.Share(), 1)
	}
	p.Spanned = rows * p.Share
	est := f.Base(s)
	for _, part := range p.Skip.Parts {
		p.Share *= est.RestrictedShare(part.Col, part.Restriction)
		points *= float64(max(len(part.Points), 1))
	}
	most := keyrange.PointsMax / (points * partitions)
	p.Skip.Prefixes = prefixes
	p.Skip.MaxPrefixes = int(math.Min(math.Max(prefixes*skipMargin, minSkipPrefixes), most))
	p.Skip.MaxRows = p.Skip.MaxPrefixes * int(math.Ceil(partitions))
	p.Skip.seeks = prefixes * partitions * expr.Threshold(f.ctx, cost.GroupSeekCost/2, 0.01)
	if p.Cost = rows * p.Share; p.Index != nil {
		p.Cost = cost.IndexCost(rows*p.Share, p.Covering)
	}
	p.Cost += prefixes * partitions * expr.Threshold(f.ctx, cost.GroupSeekCost/2+points*cost.LookupCost, 0.01)
	return prefixes <= most
}

func (k *Skip) bind(bind func(*scalar.Expr) *scalar.Expr) *Skip {
	if k == nil {
		return nil
	}
	out := *k
	out.Parts = bindParts(k.Parts, bind)
	return &out
}

// SkipRanges returns the ranges of a skip scan, given the values of its leading columns in any order and with duplicates. ok is
// false if there are too many, or if a value has no key encoding.
func (p *Path) SkipRanges(prefixes [][]datum.Datum) (list []kvclient.KeyRange, ok bool) {
	steps, seen := stepsOf(p.Skip.Parts, nil), map[string]bool{}
	for _, values := range prefixes {
		key, ok := p.PrefixOf(values)
		if ok && seen[string(key)] {
			continue
		}
		if !ok || len(seen) == p.Skip.MaxPrefixes {
			return nil, false
		}
		seen[string(key)] = true
		ranges, _ := rangesOf(key, steps, p.Form)
		list = append(list, ranges...)
	}
	return p.Spread(SortRanges(list)), true
}

// PrefixOf returns the prefix of the keys whose leading columns have the given values. ok is false if one has no key encoding.
func (p *Path) PrefixOf(values []datum.Datum) (key []byte, ok bool) {
	key = p.KeyPrefix()
	for i, kc := range KeyColumns(p.Table, p.Index)[:len(values)] {
		var fit keyrange.Fit
		if form := p.Form(Part{offset: kc.Offset}); values[i].IsNull() {
			key, fit = form.AppendPoint(key, nil)
		} else {
			key, fit = form.AppendDatum(key, values[i])
		}
		if fit != keyrange.Fits {
			return nil, false
		}
	}
	return key, true
}
