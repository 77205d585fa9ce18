package spatial

import (
	"cmp"
	"math"
	"slices"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

// The library's overlays are exact. A corner that lies on an edge of another shape, such as (0.3 0.1) on the way to (3 1), is
// beside it once the numbers are doubles, and so is a corner that an intersection has computed. MySQL tolerates that.

// snapExponent is that of the tolerance, relative to the greatest coordinate. It is 512 units in the last place.
const snapExponent = -44

// snapped returns g and h, the operands for a and b, with common vertices where they meet within the tolerance. Points are only
// snapped with a collection; otherwise they are located as by Intersects.
func snapped(a, b Value, g, h geom.Geometry, exponent int) (_, _ geom.Geometry) {
	if a.IsEmpty() || b.IsEmpty() || min(a.dimension, b.dimension) == 0 && a.Kind() != Collection && b.Kind() != Collection {
		return g, h
	}
	_, e := math.Frexp(max(a.bounds.magnitude(), b.bounds.magnitude()))
	tolerance := math.Ldexp(1, e-exponent+snapExponent)
	ofG := verticesOf(g, tolerance)
	h = collapsed(h.TransformXY(ofG.near))
	return verticesOf(h, tolerance).insertInto(g), ofG.insertInto(h)
}

// vertices is an index of the distinct points of a shape.
type vertices struct {
	points    []geom.XY
	has       map[geom.XY]bool
	tree      *rtree.RTree
	tolerance float64
}

func verticesOf(g geom.Geometry, tolerance float64) *vertices {
	all := g.DumpCoordinates()
	v := &vertices{has: make(map[geom.XY]bool, all.Length()), tolerance: tolerance}
	items := make([]rtree.BulkItem, 0, all.Length())
	for i := range all.Length() {
		if p := all.GetXY(i); !v.has[p] {
			items = append(items, rtree.BulkItem{Box: segmentBox(p, p), RecordID: len(v.points)})
			v.has[p], v.points = true, append(v.points, p)
		}
	}
	v.tree = rtree.BulkLoad(items)
	return v
}

// near returns a vertex within the tolerance of p, or else p.
func (v *vertices) near(p geom.XY) geom.XY {
	if reach := (geom.XY{X: v.tolerance, Y: v.tolerance}); !v.has[p] {
		search(v.tree, segmentBox(p.Sub(reach), p.Add(reach)), func(i int) bool {
			p = v.points[i]
			return false
		})
	}
	return p
}

// insertInto returns g with those vertices as further points that are almost, but not exactly, on one of its segments.
func (v *vertices) insertInto(g geom.Geometry) geom.Geometry {
	switch g.Type() {
	case geom.TypeLineString:
		return v.insertIntoLine(g.MustAsLineString()).AsGeometry()
	case geom.TypePolygon:
		return v.insertIntoPolygon(g.MustAsPolygon()).AsGeometry()
	case geom.TypeMultiLineString:
		return geom.NewMultiLineString(replaced(g.MustAsMultiLineString().Dump(), v.insertIntoLine)).AsGeometry()
	case geom.TypeMultiPolygon:
		return geom.NewMultiPolygon(replaced(g.MustAsMultiPolygon().Dump(), v.insertIntoPolygon)).AsGeometry()
	case geom.TypeGeometryCollection:
		return geom.NewGeometryCollection(replaced(partsOf(g), v.insertInto)).AsGeometry()
	}
	return g
}

func replaced[T any](parts []T, by func(T) T) []T {
	out := make([]T, len(parts))
	for i, part := range parts {
		out[i] = by(part)
	}
	return out
}

func (v *vertices) insertIntoPolygon(p geom.Polygon) geom.Polygon {
	return geom.NewPolygon(replaced(p.DumpRings(), v.insertIntoLine))
}

func (v *vertices) insertIntoLine(line geom.LineString) geom.LineString {
	points := line.Coordinates()
	path := append(make([]float64, 0, 2*points.Length()), points.GetXY(0).X, points.GetXY(0).Y)
	for i := 1; i < points.Length(); i++ {
		p, q := points.GetXY(i-1), points.GetXY(i)
		along := q.Sub(p)
		var between []geom.XY
		search(v.tree, segmentBox(p, q), func(k int) bool {
			r := v.points[k]
			if r != p && r != q && math.Abs(along.Cross(r.Sub(p))) <= v.tolerance*along.Length() && !isExactlyParallel(along, r.Sub(p)) {
				between = append(between, r)
			}
			return true
		})
		slices.SortFunc(between, func(r, s geom.XY) int { return cmp.Compare(r.Sub(p).Dot(along), s.Sub(p).Dot(along)) })
		for _, r := range between {
			path = append(path, r.X, r.Y)
		}
		path = append(path, q.X, q.Y)
	}
	return lineThrough(path...)
}

// isExactlyParallel reports whether the cross product of two vectors is zero without any rounding.
func isExactlyParallel(p, q geom.XY) bool {
	product := float64(p.X * q.Y)
	return math.FMA(p.X, q.Y, -product) == 0 && math.FMA(p.Y, q.X, -product) == 0
}
