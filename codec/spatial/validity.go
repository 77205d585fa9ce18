package spatial

import (
	"cmp"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

// The library can be interrupted neither in an overlay nor while it validates a shape, so their sizes are bounded.
const (
	// maxOverlay bounds the segments of an overlay, together with the pairs of them that may cross.
	maxOverlay = 1 << 18
	// maxRingSteps bounds the points of all pairs of rings that a validation compares.
	maxRingSteps = 1 << 27
)

// IsValid reports whether a planar shape is valid in the sense of OGC.
func (v Value) IsValid() (_ bool, err error) {
	if err := v.checkPlanar(); err != nil || v.still {
		return false, err
	}
	defer v.function.recoverInvalid(&err)
	g, err := v.shape()
	if err != nil || v.dimension < 2 {
		return err == nil, err
	}
	g = scaled(g, -exponentFor(v.bounds.magnitude()))
	if err := v.reserveOverlay(v.points, g); err != nil {
		return false, err
	}
	if err := v.checkRings(g); err != nil {
		return false, err
	}
	return g.Validate() == nil, nil
}

// overlayOperands is scaledShapes for an overlay, which needs valid shapes of a limited size.
func overlayOperands(a, b Value) (g, h geom.Geometry, exponent int, err error) {
	if g, h, exponent, err = scaledShapes(a, b); err != nil {
		return g, h, 0, err
	}
	if exponent != 0 {
		a.cache, b.cache = nil, nil
	}
	if err = a.checkRings(g); err == nil {
		err = b.checkRings(h)
	}
	if err == nil {
		g, h, err = forOverlay(a, b, g, h, exponent)
	}
	return g, h, exponent, err
}

// forOverlay checks the size and validity of g and h, the operands for a and b, and snaps them to each other.
func forOverlay(a, b Value, g, h geom.Geometry, exponent int) (_, _ geom.Geometry, err error) {
	if err = a.reserveOverlay(a.points+b.points, g, h); err == nil {
		err = cmp.Or(a.validate(g), b.validate(h))
	}
	if err == nil {
		g, h = snapped(a, b, g, h, exponent)
	}
	return g, h, err
}

func (v Value) knownValid() bool { return v.cache != nil && v.cache.valid }

// validate checks that g, the operand for v, is valid.
func (v Value) validate(g geom.Geometry) error {
	if !v.knownValid() && g.Validate() != nil {
		return v.function.errInvalid()
	}
	if v.cache != nil {
		v.cache.valid = true
	}
	return nil
}

// reserveOverlay refuses shapes that are too large for an overlay, and charges the memory of others.
func (v Value) reserveOverlay(points int, shapes ...geom.Geometry) error {
	size := overlaySize(points, shapes...)
	if size > maxOverlay {
		return v.function.errUnsupported("of shapes with more than %d segments and crossings", maxOverlay)
	}
	return v.budget.reserve(size * overlayBytes)
}

// overlaySize counts the points of shapes, and unless they are few the pairs of segments that may cross. It stops above maxOverlay.
func overlaySize(points int, shapes ...geom.Geometry) int {
	if points*points <= maxOverlay || points > maxOverlay {
		return points
	}
	var boxes []rtree.Box
	for _, g := range shapes {
		eachSegment(g, func(p, q geom.XY) { boxes = append(boxes, segmentBox(p, q)) })
	}
	eachIntersectingPair(boxes, func(i, k int) bool {
		if k > i+1 { // not those that follow each other
			points++
		}
		return points <= maxOverlay
	})
	return points
}

// checkRings refuses g, the operand for v, if its validation would take too long. That reads both rings of each pair whose boxes
// intersect, such as a hole and the exterior ring.
func (v Value) checkRings(g geom.Geometry) error {
	if v.members*v.points <= maxRingSteps || v.knownValid() {
		return nil
	}
	var boxes []rtree.Box
	var points []int
	for _, part := range g.Dump() {
		if polygon, ok := part.AsPolygon(); ok {
			for _, ring := range polygon.DumpRings() {
				box, _ := ring.Envelope().AsBox() // no ring is empty
				boxes, points = append(boxes, box), append(points, ring.Coordinates().Length())
			}
		}
	}
	steps := 0
	eachIntersectingPair(boxes, func(i, k int) bool {
		steps += points[i] + points[k]
		return steps <= maxRingSteps
	})
	if steps > maxRingSteps {
		return v.function.errUnsupported("of polygons whose pairs of nested rings have more than %d points", maxRingSteps)
	}
	return nil
}
