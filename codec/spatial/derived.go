package spatial

import "github.com/peterstace/simplefeatures/geom"

// Centroid returns the centre of mass of those parts of a planar shape that have the highest dimension, or nil if it is empty.
func (v Value) Centroid() ([]byte, error) {
	return v.derive(func(g geom.Geometry) geom.Geometry { return g.Centroid().AsGeometry() })
}

// ConvexHull returns the smallest convex shape that covers a planar one, or nil if that is empty.
func (v Value) ConvexHull() ([]byte, error) { return v.derive(geom.Geometry.ConvexHull) }

func (v Value) derive(of func(geom.Geometry) geom.Geometry) (_ []byte, err error) {
	if v.SRID() == WGS84 {
		return nil, v.function.errGeographic(v.Kind().Upper())
	}
	if err := v.checkPlanar(); err != nil || v.IsEmpty() {
		return nil, err
	}
	defer v.function.recoverInvalid(&err)
	g, err := v.shape()
	if err == nil {
		err = v.budget.reserve(v.points * indexBytes)
	}
	if err != nil {
		return nil, err
	}
	exponent := exponentFor(v.bounds.magnitude())
	return v.result(of(v.operand(g, exponent)), exponent)
}

// result returns the stored form of a shape that was computed from the operand for v. The centroid of a polygon without area is
// not finite, and so an error.
func (v Value) result(g geom.Geometry, exponent int) ([]byte, error) {
	out, err := v.function.construct(encode(v.SRID(), scaled(g, exponent)))
	return out.data, err
}
