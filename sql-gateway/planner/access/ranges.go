package access

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// isOrdered reports whether keys have the values of a type as queries see them, in the same order.
func (f *Finder) isOrdered(ft *tipb.FieldType) bool {
	return keyrange.Ordered(ft) && (ft.Tp != column.TypeTimestamp || f.inUTC)
}

// KeyPrefix is what all keys of a path begin with.
func (p *Path) KeyPrefix() []byte {
	if p.Index == nil {
		return tablekey.RecordPrefix(p.Table.ID)
	}
	return tablekey.IndexPrefix(p.Table.ID, p.Index.ID)
}

// IntHandle reports whether the path's key is a bare integer, without datum flags.
func (p *Path) IntHandle() bool { return p.Index == nil && !p.Table.CommonHandle }

// PartType is the type of a part's column.
func (p *Path) PartType(part Part) *tipb.FieldType {
	if part.offset < 0 {
		return scalar.IntType()
	}
	return p.Table.Columns[part.offset].Type
}

// Form is how a part's column stands in the path's keys.
func (p *Path) Form(part Part) keyrange.Form {
	f := keyrange.Form{Type: p.PartType(part), Bare: p.IntHandle() || part.suffix, Suffix: part.suffix, Zone: p.zone}
	if p.Index != nil {
		if i := slices.IndexFunc(p.Index.Columns, func(c schema.IndexColumn) bool { return c.Offset == part.offset }); i >= 0 {
			f.Desc, f.Prefix = p.Index.Columns[i].StoredDesc, max(p.Index.Columns[i].Length, 0)
		}
	}
	return f
}

// Ranges returns the key ranges of a path whose parts are constants, in ascending order and disjoint. exact is false where
// the ranges hold more than the conditions leave.
func (p *Path) Ranges() (list []kvclient.KeyRange, exact bool) {
	if list, exact = p.logicalRanges(); p.Pruning != nil {
		list = p.Spread(list)
	}
	return list, exact
}

// logicalRanges are those of a table whose keys all have its own id.
func (p *Path) logicalRanges() (list []kvclient.KeyRange, exact bool) {
	list, exact = rangesOf(p.KeyPrefix(), p.Steps(), p.Form)
	if p.union == nil {
		return list, exact
	}
	branches, branchesExact := p.union.ranges()
	return Intersect(list, branches), exact && branchesExact
}

// isExact reports whether Ranges are certain to be exact. For a single list of values, it does not build the ranges.
func (p *Path) isExact() bool {
	steps := p.Steps()
	if p.union != nil || len(steps) != 1 || steps[0].Points == nil {
		_, exact := p.logicalRanges()
		return exact
	}
	for i, part := range steps[0].Parts {
		form := p.Form(part)
		if slices.ContainsFunc(steps[0].Points, func(values []*scalar.Expr) bool { return !form.Encodes(values[i]) }) {
			return false
		}
	}
	return true
}

// rangesOf are the ranges that steps leave behind a prefix.
func rangesOf(prefix []byte, steps []Step, form func(Part) keyrange.Form) (list []kvclient.KeyRange, exact bool) {
	prefixes := [][]byte{prefix}
	exact = true
	product := 1 // unlike len(prefixes), it does not depend on the values of parameters
	for _, step := range steps {
		if step.Points == nil {
			part := step.Parts[0]
			f := form(part)
			if len(prefixes) == 0 { // with other parameters, a cached plan may have some
				_, sharp := f.AppendRanges(nil, prefix, part.Restriction)
				return nil, exact && sharp
			}
			if len(prefixes)*len(part.Except) > keyrange.ExceptMax { // the predicate still filters the rows
				part.Except = nil
			}
			out := make([]kvclient.KeyRange, 0, len(prefixes))
			for _, pre := range prefixes {
				var sharp bool
				out, sharp = f.AppendRanges(out, pre, part.Restriction)
				exact = exact && sharp
			}
			return SortRanges(out), exact
		}
		if product > 1 && len(step.Points) > 1 && product*len(step.Points) > keyrange.PointsMax {
			return prefixRanges(prefixes), false
		}
		product *= len(step.Points)
		next, ok := step.extend(prefixes, form)
		if !ok {
			return prefixRanges(prefixes), false
		}
		prefixes = next
		exact = exact && !slices.ContainsFunc(step.Parts, func(part Part) bool { return form(part).IsLossy() })
	}
	return prefixRanges(prefixes), exact
}

func prefixRanges(prefixes [][]byte) []kvclient.KeyRange {
	list := make([]kvclient.KeyRange, len(prefixes))
	for i, pre := range prefixes {
		list[i] = kvclient.KeyRange{Start: pre, End: tablekey.PrefixNext(pre)}
	}
	return SortRanges(list)
}

// SortRanges orders ranges and merges those that overlap or touch.
func SortRanges(list []kvclient.KeyRange) []kvclient.KeyRange {
	slices.SortFunc(list, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	out := list[:0]
	for _, r := range list {
		if n := len(out); n > 0 && bytes.Compare(r.Start, out[n-1].End) <= 0 {
			if bytes.Compare(r.End, out[n-1].End) > 0 {
				out[n-1].End = r.End
			}
			continue
		}
		out = append(out, r)
	}
	return out
}

// BoundKeys are the keys between which a comparison with a part's column holds, in ascending form.
func (p *Path) BoundKeys(pre []byte, c *scalar.Expr, ft *tipb.FieldType) (lo, hi []byte, exact bool) {
	return keyrange.Form{Type: ft}.BoundKeys(pre, c)
}

// RecordRanges are the ranges of single records.
func RecordRanges(keys [][]byte) []kvclient.KeyRange {
	list := make([]kvclient.KeyRange, len(keys))
	for i, key := range keys {
		list[i] = kvclient.KeyRange{Start: key, End: tablekey.PrefixNext(key)}
	}
	return PointRanges(SortRanges(list))
}

// PointRanges ends each range of one whole key right behind that key, for the stores to see that they can get it: a scan has to seek
// in every level of the storage engine. Neighbours that have become one range are still scanned.
func PointRanges(list []kvclient.KeyRange) []kvclient.KeyRange {
	for i := range list {
		if r := &list[i]; bytes.Equal(r.End, tablekey.PrefixNext(r.Start)) {
			r.End = append(r.Start[:len(r.Start):len(r.Start)], 0)
		}
	}
	return list
}

// NamesRows reports whether values for all parts make the whole key of a record, or of an entry of a unique index.
func (p *Path) NamesRows() bool {
	return (p.Index == nil || p.Index.Unique) && len(p.Parts) == len(KeyColumns(p.Table, p.Index)) && !p.isLossy()
}

// isLossy reports whether the key has only a prefix of a restricted column.
func (p *Path) isLossy() bool {
	return slices.ContainsFunc(p.Parts, func(part Part) bool { return p.Form(part).IsLossy() })
}
