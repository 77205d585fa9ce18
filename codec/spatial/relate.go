package spatial

import (
	"bytes"
	"slices"

	"github.com/peterstace/simplefeatures/geom"
)

// The predicates are those of OGC, defined by patterns of the intersection matrix (DE-9IM). As in MySQL, the dimension that selects
// a pattern is that of the shape's type, even if its points are all equal.

// maxLocationSteps bounds the work for an intersection matrix, which locates each member of a shape by a scan of the other shape.
const maxLocationSteps = 1 << 26

func locationSteps(a, b Value) int { return a.members*b.points + b.members*a.points }

// relate reports whether the intersection matrix of two shapes matches one of the patterns. Each needs a common point.
func relate(a, b Value, patterns ...string) (_ bool, err error) {
	if !a.bounds.Intersects(b.bounds) {
		return false, nil
	}
	if locationSteps(a, b) > maxLocationSteps {
		return false, a.function.errUnsupported("of shapes with more than %d pairs of a member and a point", maxLocationSteps)
	}
	defer a.function.recoverInvalid(&err)
	g, h, _, err := overlayOperands(a, b)
	if err != nil {
		return false, err
	}
	return a.function.matches(g, h, patterns...)
}

func (f Function) matches(g, h geom.Geometry, patterns ...string) (bool, error) {
	matrix, err := geom.Relate(g, h)
	if err != nil {
		return false, f.errInvalid()
	}
	for _, pattern := range patterns {
		if match, err := geom.RelateMatches(matrix, pattern); match || err != nil {
			return match, err
		}
	}
	return false, nil
}

// Equals reports whether two shapes have the same points. They may be empty.
func Equals(a, b Value) (bool, error) {
	switch {
	case a.bounds != b.bounds || !a.IsEmpty() && a.dimension != b.dimension:
		return false, nil
	case a.IsEmpty() || bytes.Equal(a.data, b.data):
		return true, nil
	}
	return relate(a, b, "T*F**FFF*")
}

// Touches reports whether two shapes have a common point, but their interiors do not. It is not defined for points alone.
func Touches(a, b Value) (holds, defined bool, err error) {
	if a.dimension == 0 && b.dimension == 0 {
		return false, false, nil
	}
	holds, err = relate(a, b, "FT*******", "F**T*****", "F***T****")
	return holds, true, err
}

// Crosses reports whether a is partly inside and partly outside b, which has a higher dimension, or the interiors of two lines
// meet in points only. It is not defined if a has an area, or b has only points.
func Crosses(a, b Value) (holds, defined bool, err error) {
	if a.dimension == 2 || b.dimension == 0 {
		return false, false, nil
	}
	pattern := "T*T******"
	if a.dimension == b.dimension {
		pattern = "0********"
	}
	holds, err = relate(a, b, pattern)
	return holds, true, err
}

// Overlaps reports whether two shapes have a common part of their own dimension, and neither covers the other. It is not defined
// for different dimensions. A collection of several dimensions is refused, because MySQL's result for it is not the standard's.
func Overlaps(a, b Value) (holds, defined bool, err error) {
	if a.dimension != b.dimension {
		return false, false, nil
	}
	if a.Kind() == Collection || b.Kind() == Collection {
		g, h, err := shapesOf(a, b)
		if err != nil {
			return false, true, err
		}
		if mixesDimensions(g) || mixesDimensions(h) {
			return false, true, a.function.errUnsupported("of a collection with members of several dimensions")
		}
	}
	holds, err = relate(a, b, string("012"[a.dimension])+"*T***T**")
	return holds, true, err
}

func mixesDimensions(g geom.Geometry) bool {
	parts := slices.DeleteFunc(g.Dump(), geom.Geometry.IsEmpty)
	return slices.ContainsFunc(parts, func(part geom.Geometry) bool { return part.Dimension() != parts[0].Dimension() })
}

// Contains reports whether a has all points of b, and not only in its boundary.
func Contains(a, b Value) (_ bool, err error) {
	if !a.bounds.Covers(b.bounds) || a.dimension < b.dimension {
		return false, nil
	}
	defer a.function.recoverInvalid(&err)
	g, h, exponent, err := scaledShapes(a, b)
	if exponent != 0 {
		a.cache, b.cache = nil, nil
	}
	switch {
	case err != nil:
		return false, err
	case a.Kind() != Collection && (h.IsPoint() || b.Kind() == MultiPoint):
		return a.containsPoints(g, h), nil
	}
	if g, h, err = forOverlay(a, b, g, h, exponent); err != nil {
		return false, err
	}
	if locationSteps(a, b) > maxLocationSteps {
		return a.containsByOverlay(g, h)
	}
	return a.function.matches(g, h, "T*****FF*")
}

// containsByOverlay is Contains for shapes with too many members for an intersection matrix. g is the operand for v.
func (v Value) containsByOverlay(g, h geom.Geometry) (bool, error) {
	o := &overlay{Value: v}
	outer, inner := o.separate(g), o.separate(h)
	boundary := layers{lines: outer.areas.Boundary(), points: layersOf(outer.lines.Boundary().AsGeometry()).points}
	holds := o.difference(inner, outer).shape().IsEmpty() && !o.difference(inner, boundary).shape().IsEmpty()
	return holds, o.err
}

// containsPoints is geom.Contains for points, without the cost of an overlay. g is the shape of v.
func (v Value) containsPoints(g, points geom.Geometry) bool {
	boundary := v.boundary(g)
	if points.IsPoint() {
		return geom.Intersects(g, points) && !geom.Intersects(boundary, points)
	}
	inInterior := false
	for _, p := range points.Dump() {
		if !v.budget.spend(v.points) || !geom.Intersects(g, p) {
			return false
		}
		inInterior = inInterior || !geom.Intersects(boundary, p)
	}
	return inInterior
}

// boundary returns the boundary of g, which is the shape of v.
func (v Value) boundary(g geom.Geometry) geom.Geometry {
	if v.cache == nil {
		return boundaryOf(g)
	}
	if v.cache.boundary == nil {
		v.cache.boundary = new(boundaryOf(g))
	}
	return *v.cache.boundary
}

// boundaryOf is g.Boundary, for a shape that is only a collection because some of its members were collapsed.
func boundaryOf(g geom.Geometry) geom.Geometry {
	if !g.IsGeometryCollection() {
		return g.Boundary()
	}
	l := layersOf(g)
	return geom.NewGeometryCollection([]geom.Geometry{l.areas.Boundary().AsGeometry(), l.lines.Boundary().AsGeometry()}).AsGeometry()
}
