package spatial

import (
	"errors"
	"math"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/peterstace/simplefeatures/rtree"
)

// The work for one pair of shapes is bounded. An overlay cannot be interrupted.
const (
	// maxPairs bounds the product of the numbers of points. Some algorithms compare all pairs.
	maxPairs = 1 << 30
	// maxOverlay bounds the segments of an overlay, together with the pairs of them that may cross.
	maxOverlay = 1 << 18
)

// Area returns the area of a planar polygon or multipolygon.
func (v Value) Area() (float64, error) {
	if v.Kind() != Polygon && v.Kind() != MultiPolygon {
		return 0, v.function.errKind("POLYGON/MULTIPOLYGON", v.Kind())
	}
	return v.measure("Result", func(g geom.Geometry) float64 { return g.Area() })
}

// Length returns the length of a planar line or multiline.
func (v Value) Length() (float64, error) { return v.measure("Length", geom.Geometry.Length) }

func (v Value) measure(what string, of func(geom.Geometry) float64) (float64, error) {
	if err := v.checkPlanar(); err != nil {
		return 0, err
	}
	g, err := v.shape()
	if err != nil {
		return 0, err
	}
	if x := of(g); isFinite(x) {
		return x, nil
	}
	return 0, v.function.ErrRange(what)
}

// CheckPlanar checks the arguments of Distance, Intersects and Contains. These also require that neither is empty.
func CheckPlanar(a, b Value) error {
	if err := checkSameSRID(a, b); err != nil {
		return err
	}
	return a.checkPlanar()
}

func shapesOf(a, b Value) (g, h geom.Geometry, err error) {
	if a.points*b.points > maxPairs {
		return g, h, a.function.errUnsupported("of shapes with more than %d pairs of points", maxPairs)
	}
	if g, err = a.shape(); err == nil {
		h, err = b.shape()
	}
	return g, h, err
}

// scaledShapes returns the shapes divided by 2^exponent, which is exact. The library multiplies coordinates, which would otherwise
// overflow or vanish at extreme magnitudes.
func scaledShapes(a, b Value) (g, h geom.Geometry, exponent int, err error) {
	const safeExponent = 200
	if g, h, err = shapesOf(a, b); err == nil {
		err = a.budget.reserve((a.points + b.points) * indexBytes)
	}
	_, e := math.Frexp(max(a.bounds.magnitude(), b.bounds.magnitude()))
	if err != nil || e >= -safeExponent && e <= safeExponent {
		return g, h, 0, err
	}
	scale := func(p geom.XY) geom.XY { return geom.XY{X: math.Ldexp(p.X, -e), Y: math.Ldexp(p.Y, -e)} }
	return g.TransformXY(scale), h.TransformXY(scale), e, nil
}

// recoverInvalid turns a panic of the library into an error. Its algorithms assume valid shapes, and assert what follows from that.
func (f Function) recoverInvalid(err *error) {
	if recover() != nil {
		*err = f.errInvalid()
	}
}

// Distance returns the least distance between two shapes.
func Distance(a, b Value) (_ float64, err error) {
	defer a.function.recoverInvalid(&err)
	g, h, exponent, err := scaledShapes(a, b)
	if err != nil {
		return 0, err
	}
	var distance float64
	ok := true
	switch {
	case g.IsPoint() && h.IsPoint(): // the library would build an R-tree
		p, _ := g.MustAsPoint().XY()
		q, _ := h.MustAsPoint().XY()
		distance = p.Sub(q).Length()
	case a.points*b.points > wholePairsMax:
		distance, ok = outlineOf(g).distance(outlineOf(h), a.budget)
	default:
		distance, ok = geom.Distance(g, h)
	}
	if distance = math.Ldexp(distance, exponent); !ok || !isFinite(distance) {
		return 0, a.function.errInvalid()
	}
	return distance, nil
}

// Intersects reports whether two shapes have a common point.
func Intersects(a, b Value) (_ bool, err error) {
	if !a.bounds.Intersects(b.bounds) {
		return false, nil
	}
	defer a.function.recoverInvalid(&err)
	g, h, _, err := scaledShapes(a, b)
	if err == nil && a.points*b.points > wholePairsMax {
		return outlineOf(g).intersects(outlineOf(h), a.budget), nil
	}
	return err == nil && geom.Intersects(g, h), err
}

// Contains reports whether a has all points of b, and not only in its boundary.
func Contains(a, b Value) (_ bool, err error) {
	if !a.bounds.Covers(b.bounds) {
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
	case a.Kind() != Collection && (b.Kind() == Point || b.Kind() == MultiPoint):
		return a.containsPoints(g, h), nil
	}
	size := overlaySize(a.points+b.points, g, h)
	if size > maxOverlay {
		return false, a.function.errUnsupported("of shapes with more than %d segments and crossings", maxOverlay)
	}
	if err := a.budget.reserve(size * overlayBytes); err != nil {
		return false, err
	}
	if g, err = a.forOverlay(g); err != nil {
		return false, err
	}
	if h, err = b.forOverlay(h); err != nil {
		return false, err
	}
	return geom.Contains(g, h)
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
		return g.Boundary()
	}
	if v.cache.boundary == nil {
		v.cache.boundary = new(g.Boundary())
	}
	return *v.cache.boundary
}

// forOverlay checks that g, the shape of v, is valid. It merges the members of a collection, which may overlap.
func (v Value) forOverlay(g geom.Geometry) (geom.Geometry, error) {
	if (v.cache == nil || !v.cache.valid) && g.Validate() != nil {
		return g, v.function.errInvalid()
	}
	if v.cache != nil {
		v.cache.valid = true
	}
	if g.IsGeometryCollection() {
		return geom.UnaryUnion(g)
	}
	return g, nil
}

// overlaySize counts the points of shapes, and unless they are few the pairs of segments that may cross. It stops above maxOverlay.
func overlaySize(points int, shapes ...geom.Geometry) int {
	if points*points <= maxOverlay || points > maxOverlay {
		return points
	}
	var boxes []rtree.Box
	var items []rtree.BulkItem
	for _, g := range shapes {
		eachSegment(g, func(p, q geom.XY) {
			box := rtree.Box{MinX: min(p.X, q.X), MinY: min(p.Y, q.Y), MaxX: max(p.X, q.X), MaxY: max(p.Y, q.Y)}
			boxes, items = append(boxes, box), append(items, rtree.BulkItem{Box: box, RecordID: len(boxes)})
		})
	}
	tree, size, errFull := rtree.BulkLoad(items), points, errors.New("the overlay is too large")
	for i, box := range boxes {
		count := func(other int) error {
			if other > i+1 { // each pair once, and not those that follow each other
				size++
			}
			if size > maxOverlay {
				return errFull
			}
			return nil
		}
		if tree.RangeSearch(box, count) != nil {
			break
		}
	}
	return size
}

// eachSegment visits the edges of all lines and rings of g.
func eachSegment(g geom.Geometry, visit func(p, q geom.XY)) {
	if line, ok := g.AsLineString(); ok {
		for points, i := line.Coordinates(), 1; i < points.Length(); i++ {
			visit(points.GetXY(i-1), points.GetXY(i))
		}
	}
	for _, part := range partsOf(g) {
		eachSegment(part, visit)
	}
}
