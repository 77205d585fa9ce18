package access

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// extendByHandle adds the bounds on an integer handle to a path that has points for all columns of a non-unique index, whose keys
// end with the handle. MySQL calls this an index extension.
//
//	Scan[k = 5 AND id > 100](t)  =>  IndexRangeScan[(5 100, 5 +inf]](t)
func (p *Path) extendByHandle(s *logical.Scan, conds []*scalar.Expr, own scalar.ColumnSet) {
	handle := p.Table.IntHandle
	if handle < 0 || p.Index == nil || p.Index.Unique || p.Table.Inverted || p.Table.Partitioning != nil ||
		len(p.Parts) != len(p.Index.Columns) || s.ColumnAt(handle) == nil ||
		slices.ContainsFunc(p.Parts, func(part Part) bool { return !part.IsPoint() || part.offset == handle }) {
		return
	}
	if part, ok := restrict(s.ColumnAt(handle), handle, conds, own); ok && !part.IsPoint() {
		part.suffix = true
		p.Parts = append(p.Parts, part)
	}
}

// handleWraps reports whether the handle of a table is a BIGINT UNSIGNED. Keys store it as a signed number, so that the values
// from 2^63 on precede the others.
func handleWraps(t *schema.Table) bool {
	if t.IntHandle < 0 {
		return false
	}
	ft := t.Columns[t.IntHandle].Type
	return ft.Tp == column.TypeLongLong && scalar.IsUnsigned(ft)
}

// Wraps reports whether the keys of a path may differ only in a handle that wraps. They are then in its order only within each of
// their Halves.
func (p *Path) Wraps() bool {
	if !handleWraps(p.Table) || p.Pruning != nil {
		return false
	}
	if p.Index == nil {
		return true
	}
	n := len(p.Index.Columns)
	return len(p.Parts) >= n && !slices.ContainsFunc(p.Parts[:n], func(part Part) bool { return len(part.Points) != 1 })
}

// ordersHandles reports whether keys that differ only in their handle are read in its order.
func (p *Path) ordersHandles() bool {
	if !handleWraps(p.Table) || p.Wraps() {
		return true
	}
	if p.lowHandles != nil && !slices.Contains(*p.lowHandles, p.Table) {
		*p.lowHandles = append(*p.lowHandles, p.Table)
	}
	return p.lowHandles != nil
}

// HighHandles returns the range of the records whose unsigned handles are 2^63 or more.
func HighHandles(t *schema.Table) kvclient.KeyRange {
	return kvclient.KeyRange{Start: tablekey.RecordPrefix(t.ID), End: memcmp.AppendInt64(tablekey.RecordPrefix(t.ID), 0)}
}

// Halves divides the ranges of a path that Wraps into lists that are in the order of the handle.
func (p *Path) Halves(ranges []kvclient.KeyRange) [][]kvclient.KeyRange {
	if p.Index == nil {
		return splitAtWrap(ranges, p.KeyPrefix(), nil)
	}
	if runs, ok := p.Runs(ranges); ok {
		return runs
	}
	return [][]kvclient.KeyRange{ranges}
}

// splitRun returns the keys of ranges that begin with prefix, which has the path's point values. There are two lists if a handle
// that wraps comes next.
func (p *Path) splitRun(ranges []kvclient.KeyRange, prefix []byte) [][]kvclient.KeyRange {
	if p.Index != nil && handleWraps(p.Table) && len(p.Parts) >= len(p.Index.Columns) && p.Parts[len(p.Index.Columns)-1].IsPoint() {
		return splitAtWrap(ranges, prefix, []byte{datum.FlagInt})
	}
	return intersectEach(ranges, kvclient.KeyRange{Start: prefix, End: tablekey.PrefixNext(prefix)})
}

// splitAtWrap returns the keys with prefix whose handle, which follows flag, is below 2^63, and then the others.
func splitAtWrap(ranges []kvclient.KeyRange, prefix, flag []byte) [][]kvclient.KeyRange {
	zero := memcmp.AppendInt64(slices.Concat(prefix, flag), 0)
	return intersectEach(ranges, kvclient.KeyRange{Start: zero, End: tablekey.PrefixNext(prefix)},
		kvclient.KeyRange{Start: prefix, End: zero})
}

// intersectEach returns the intersections of ranges with each of parts that are not empty.
func intersectEach(ranges []kvclient.KeyRange, parts ...kvclient.KeyRange) (lists [][]kvclient.KeyRange) {
	for i := range parts {
		if list := Intersect(ranges, parts[i:i+1]); len(list) > 0 {
			lists = append(lists, list)
		}
	}
	return lists
}
