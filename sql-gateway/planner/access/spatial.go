package access

import (
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// WindowRows is the most rows that are expected in a window. There are no statistics of geometries, and a cached plan serves
// windows of all sizes.
const WindowRows = 100

// matchWindow restricts a path on a spatial index to the cells around a geometry (rule spatial_index).
//
// Precondition: a predicate implies that the bounding rectangles of the column and of that geometry intersect. It remains a filter.
//
//	Scan[MBRContains(w, g)](t)  =>  Select[MBRContains(w, g)](IndexLookUp(Select[in_window(g, w)](IndexRangeScan[cells of w]), t))
func (f *Finder) matchWindow(s *logical.Scan, p *Path, conds []*scalar.Expr) {
	if col, r, ok := f.WindowOn(s, p.Index, conds); ok {
		rows, _ := f.TableRows(s.Table)
		p.Parts = []Part{{Col: col, offset: p.Index.Columns[0].Offset, Restriction: r}}
		p.Share = min(cost.IntersectingShare, WindowRows/max(rows, 1))
	}
}

// WindowOn returns the column of a spatial index, and the window to which conds restrict it. ok is false if there is none.
func (f *Finder) WindowOn(
	s *logical.Scan, ix *schema.Index, conds []*scalar.Expr,
) (col *scalar.Column, r keyrange.Restriction, ok bool) {
	offset := ix.Columns[0].Offset
	col = s.ColumnAt(offset)
	if col == nil || !spatial.IsSearchable(s.Table.Columns[offset].Type) || !f.ctx.Enabled(optimization.SpatialIndex) {
		return nil, r, false
	}
	r, ok = keyrange.RestrictToWindow(col, conds, scalar.SetOf(s.Cols))
	return col, r, ok
}

// Window returns the geometry around which a spatial index is searched, or nil for any other path.
func (p *Path) Window() *scalar.Expr {
	if len(p.Parts) == 0 || !p.Table.IsSpatial(p.Index) {
		return nil
	}
	return p.Parts[0].Bounds[0].Args[1]
}
