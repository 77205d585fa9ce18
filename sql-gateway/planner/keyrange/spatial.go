package keyrange

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// RestrictToWindow is Restrict for the column of a spatial index. The only bound is a scalar.InWindow, which follows from Part.
func RestrictToWindow(col *scalar.Column, conds []*scalar.Expr, own scalar.ColumnSet) (r Restriction, ok bool) {
	for _, c := range conds {
		args := c.Intersecting()
		for i, a := range args {
			if window := args[1-i]; a.IsCol() && a.Col == col && !window.Touches(own) && !window.IsVolatile() {
				return Restriction{Bounds: []*scalar.Expr{scalar.InWindow(col, window)}, Part: c}, true
			}
		}
	}
	return r, false
}

// Window returns the window of a result of RestrictToWindow, or nil if it is not known or does not restrict the keys.
func (f Form) Window(r Restriction) *spatial.Window {
	if geometry := r.Bounds[0].Args[1]; geometry.IsConst() && geometry.ValueKind() == datum.Bytes {
		return spatial.WindowOf(geometry.Peek().Bytes(), f.Type)
	}
	return nil
}

// appendWindowRanges is AppendRanges for a spatial index. The ranges are never exact.
func (f Form) appendWindowRanges(list []kvclient.KeyRange, pre []byte, r Restriction) []kvclient.KeyRange {
	if r.Bounds[0].Args[1].IsNull() {
		return list
	}
	w := f.Window(r)
	if w == nil {
		return append(list, kvclient.KeyRange{Start: pre, End: tablekey.PrefixNext(pre)})
	}
	cells := w.Ranges()
	const encodedLen = 19 // of a cell, with the flag
	keys := make([]byte, 0, 2*len(cells)*(len(pre)+encodedLen))
	encode := func(cell []byte) []byte {
		start := len(keys)
		keys = memcmp.AppendBytes(append(append(keys, pre...), datum.FlagBytes), cell)
		return slices.Clip(keys[start:])
	}
	list = slices.Grow(list, len(cells))
	for i := range cells {
		list = append(list, kvclient.KeyRange{Start: encode(cells[i].Start[:]), End: encode(cells[i].End[:])})
	}
	return list
}
