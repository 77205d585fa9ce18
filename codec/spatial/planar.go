package spatial

import (
	"math"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// maxPairs bounds the product of the numbers of points of two shapes. Some algorithms compare all pairs.
const maxPairs = 1 << 30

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

// CheckPlanar checks the arguments of a function of two shapes. Distance and the predicates also require that neither is empty.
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

// exponentFor returns the power of two by which coordinates up to a magnitude are divided, which is exact. The library multiplies
// coordinates, which would otherwise overflow or vanish at extreme magnitudes.
func exponentFor(magnitude float64) int {
	const safeExponent = 200
	if _, e := math.Frexp(magnitude); e < -safeExponent || e > safeExponent {
		return e
	}
	return 0
}

// scaled returns g multiplied by 2^exponent.
func scaled(g geom.Geometry, exponent int) geom.Geometry {
	if exponent == 0 {
		return g
	}
	return g.TransformXY(func(p geom.XY) geom.XY { return geom.XY{X: math.Ldexp(p.X, exponent), Y: math.Ldexp(p.Y, exponent)} })
}

// operand returns g, the shape of v, as the library's algorithms need it: divided by 2^exponent, and collapsed.
func (v Value) operand(g geom.Geometry, exponent int) geom.Geometry {
	if exponent == 0 && !v.still {
		return g
	}
	return collapsed(scaled(g, -exponent))
}

// scaledShapes returns the operands for two values.
func scaledShapes(a, b Value) (g, h geom.Geometry, exponent int, err error) {
	if g, h, err = shapesOf(a, b); err == nil {
		err = a.budget.reserve((a.points + b.points) * indexBytes)
	}
	if err != nil {
		return g, h, 0, err
	}
	exponent = exponentFor(max(a.bounds.magnitude(), b.bounds.magnitude()))
	return a.operand(g, exponent), b.operand(h, exponent), exponent, nil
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

// ErrUnit returns the error for a distance in a unit, of planar values such as v.
func (v Value) ErrUnit(unit string) error {
	if v.SRID() != Plane {
		return v.function.errUnsupported("with a unit")
	}
	return value.Errorf(codeNoLengthUnit, "The geometry passed to function %s is in SRID 0, which doesn't specify a "+
		"length unit. Can't convert to '%.64s'.", v.function, unit)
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
