package access

import (
	"bytes"
	"slices"
	"sort"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// DropExcludedPoints removes from the conditions of a locking scan the values of a key column that another condition excludes. A
// path takes its ranges from one list of values alone, and would lock them all.
//
//	Scan[id IN (1, 5, 9) AND id > 6](t)  =>  Scan[id IN (9) AND id > 6](t)
func (f *Finder) DropExcludedPoints(s *logical.Scan) {
	if !f.Locks(s) || len(s.Conds) < 2 {
		return
	}
	for _, ix := range allowedKeys(s) {
		for _, kc := range KeyColumns(s.Table, ix) {
			if col := keyColumnOf(s, kc.Offset); col != nil && !s.Table.IsSpatial(ix) {
				f.dropExcluded(s, f.newPath(s, ix), Part{Col: col, offset: kc.Offset})
			}
		}
	}
}

func (f *Finder) dropExcluded(s *logical.Scan, p *Path, column Part) {
	var parts []Part
	var at []int // in s.Conds
	for i, c := range s.Conds {
		part, ok := p.restrict(column.Col, column.offset, s.Conds[i:i+1], nil)
		if ok && part.Part == nil && keyrange.NotNull(c) == nil && !scalar.IsOr(c) && AllConst(&Path{Parts: []Part{part}}) {
			parts, at = append(parts, part), append(at, i)
		}
	}
	first := slices.IndexFunc(parts, func(part Part) bool { return part.IsPoint() })
	if first < 0 || len(parts) < 2 {
		return
	}
	f.Contest()
	keysOf := func(part Part) []kvclient.KeyRange { // they may be too many, but never too few
		ranges, _ := rangesOf(p.KeyPrefix(), stepsOf([]Part{part}, nil), p.Form)
		return ranges
	}
	allowed, list := keysOf(parts[0]), parts[first]
	for _, part := range parts[1:] {
		allowed = Intersect(allowed, keysOf(part))
	}
	kept := slices.DeleteFunc(slices.Clone(list.Points), func(point *scalar.Expr) bool {
		column.Points = []*scalar.Expr{point}
		return !slices.ContainsFunc(keysOf(column), func(r kvclient.KeyRange) bool { return overlaps(allowed, r) })
	})
	if len(kept) == len(list.Points) {
		return
	}
	narrowed := scalar.IntConst(0)
	if len(kept) > 0 { // only IN has several points
		narrowed = new(*s.Conds[at[first]])
		narrowed.Args = append(narrowed.Args[:1:1], kept...)
	}
	s.Conds = slices.Clone(s.Conds)
	s.Conds[at[first]] = narrowed
}

// overlaps reports whether one of sorted, disjoint ranges has a key of r.
func overlaps(ranges []kvclient.KeyRange, r kvclient.KeyRange) bool {
	i := sort.Search(len(ranges), func(i int) bool { return bytes.Compare(ranges[i].End, r.Start) > 0 })
	return i < len(ranges) && bytes.Compare(ranges[i].Start, r.End) < 0
}
