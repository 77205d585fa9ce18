package spatial

import (
	"cmp"
	"slices"

	"github.com/peterstace/simplefeatures/geom"
)

// Set operations work on the areas, lines and points of shapes separately. The library would take a collection apart into its
// members, and overlay each with the whole other shape.

// layers is a shape by the dimensions of its parts. The zero value is empty.
type layers struct {
	areas  geom.MultiPolygon
	lines  geom.MultiLineString
	points []geom.XY
}

// layersOf sorts the parts of g by dimension. They may still cover each other.
func layersOf(g geom.Geometry) (l layers) {
	var areas []geom.Polygon
	var lines []geom.LineString
	for _, part := range g.Dump() {
		switch {
		case part.IsEmpty():
		case part.IsPolygon():
			areas = append(areas, part.MustAsPolygon())
		case part.IsLineString():
			lines = append(lines, part.MustAsLineString())
		default:
			xy, _ := part.MustAsPoint().XY()
			l.points = append(l.points, xy)
		}
	}
	l.areas, l.lines = geom.NewMultiPolygon(areas), geom.NewMultiLineString(lines)
	return l
}

// shape returns the simplest type that holds the layers. As in MySQL, exterior rings run counterclockwise, and a collection has the
// highest dimension first.
func (l layers) shape() geom.Geometry {
	points := make([]geom.Point, len(l.points))
	for i, p := range l.points {
		points[i] = p.AsPoint()
	}
	multis := slices.DeleteFunc(
		[]geom.Geometry{l.areas.ForceCCW().AsGeometry(), l.lines.AsGeometry(), geom.NewMultiPoint(points).AsGeometry()},
		geom.Geometry.IsEmpty)
	parts := geom.NewGeometryCollection(multis).Dump()
	switch {
	case len(parts) == 1:
		return parts[0]
	case len(multis) == 1:
		return multis[0]
	}
	return geom.NewGeometryCollection(parts).AsGeometry()
}

// overlay computes set operations. It keeps the first error, after which its results are meaningless.
type overlay struct {
	Value // the first argument
	err   error
}

// Union returns the points that are in one of two planar shapes.
func Union(a, b Value) ([]byte, error) { return setOperation(a, b, (*overlay).union) }

// Intersection returns the points that are in both of two planar shapes.
func Intersection(a, b Value) ([]byte, error) { return setOperation(a, b, (*overlay).intersection) }

// Difference returns the points of a that are not in b, with their boundary.
func Difference(a, b Value) ([]byte, error) { return setOperation(a, b, (*overlay).difference) }

// SymmetricDifference returns the points that are in only one of two planar shapes, with their boundary.
func SymmetricDifference(a, b Value) ([]byte, error) {
	return setOperation(a, b, (*overlay).symmetricDifference)
}

func setOperation(a, b Value, operation func(o *overlay, a, b layers) layers) (_ []byte, err error) {
	if err := CheckPlanar(a, b); err != nil {
		return nil, err
	}
	defer a.function.recoverInvalid(&err)
	g, h, exponent, err := overlayOperands(a, b)
	if err != nil {
		return nil, err
	}
	o := &overlay{Value: a}
	l := operation(o, o.separate(g), o.separate(h))
	if o.err != nil {
		return nil, o.err
	}
	return a.result(l.shape(), exponent)
}

// apply returns the result of one of the library's operations.
func (o *overlay) apply(operation func(g, h geom.Geometry) (geom.Geometry, error), g, h geom.Geometry) layers {
	if !o.budget.spend(o.points) {
		o.err = cmp.Or(o.err, errOverBudget)
	}
	if o.err != nil {
		return layers{}
	}
	result, err := operation(g, h)
	if err != nil {
		o.err = o.function.errInvalid()
		return layers{}
	}
	l := layersOf(result)
	l.lines = rejoined(l.lines, g, h)
	return l
}

// separate returns the layers of g, without what another part covers.
func (o *overlay) separate(g geom.Geometry) layers {
	l := layersOf(g)
	if g.IsGeometryCollection() && l.areas.NumPolygons() > 1 { // its polygons may overlap
		merge := func(g, _ geom.Geometry) (geom.Geometry, error) { return geom.UnaryUnion(g) }
		l.areas = o.apply(merge, l.areas.AsGeometry(), geom.Geometry{}).areas
	}
	l.lines = o.linesOutside(l.lines, layers{areas: l.areas})
	l.points = o.selectPoints(l.points, layers{areas: l.areas, lines: l.lines}, false)
	return l
}

// linesOutside returns the parts of lines that l does not cover.
func (o *overlay) linesOutside(lines geom.MultiLineString, l layers) geom.MultiLineString {
	for _, cover := range []geom.Geometry{l.lines.AsGeometry(), l.areas.AsGeometry()} {
		if lines.Envelope().Intersects(cover.Envelope()) {
			lines = o.apply(geom.Difference, lines.AsGeometry(), cover).lines
		}
	}
	return lines
}

// selectPoints returns the distinct points that are in l, or those that are not.
func (o *overlay) selectPoints(points []geom.XY, l layers, inside bool) (selected []geom.XY) {
	if len(points) == 0 {
		return nil
	}
	isPoint, seen := make(map[geom.XY]bool, len(l.points)), make(map[geom.XY]bool, len(points))
	for _, p := range l.points {
		isPoint[p] = true
	}
	lines, areas := l.lines.AsGeometry(), l.areas.AsGeometry()
	steps := lines.DumpCoordinates().Length() + areas.DumpCoordinates().Length()
	for _, p := range points {
		if !o.budget.spend(steps) {
			o.err = cmp.Or(o.err, errOverBudget)
			break
		}
		g := p.AsPoint().AsGeometry()
		if !seen[p] && inside == (isPoint[p] || geom.Intersects(g, lines) || geom.Intersects(g, areas)) {
			selected = append(selected, p)
		}
		seen[p] = true
	}
	return selected
}

func concatLines(a, b geom.MultiLineString) geom.MultiLineString {
	return geom.NewMultiLineString(append(a.Dump(), b.Dump()...))
}

func (o *overlay) union(a, b layers) layers {
	return layers{
		areas: o.apply(geom.Union, a.areas.AsGeometry(), b.areas.AsGeometry()).areas,
		lines: concatLines(o.linesOutside(a.lines, layers{areas: b.areas}), o.linesOutside(b.lines, a)),
		points: append(o.selectPoints(a.points, layers{areas: b.areas, lines: b.lines}, false),
			o.selectPoints(b.points, a, false)...),
	}
}

func (o *overlay) difference(a, b layers) layers {
	return layers{
		areas:  o.apply(geom.Difference, a.areas.AsGeometry(), b.areas.AsGeometry()).areas,
		lines:  o.linesOutside(a.lines, b),
		points: o.selectPoints(a.points, b, false),
	}
}

func (o *overlay) symmetricDifference(a, b layers) layers {
	return layers{
		areas:  o.apply(geom.SymmetricDifference, a.areas.AsGeometry(), b.areas.AsGeometry()).areas,
		lines:  concatLines(o.linesOutside(a.lines, b), o.linesOutside(b.lines, a)),
		points: append(o.selectPoints(a.points, b, false), o.selectPoints(b.points, a, false)...),
	}
}

func (o *overlay) intersection(a, b layers) layers {
	common := o.union(layers{points: o.selectPoints(a.points, b, true)}, layers{points: o.selectPoints(b.points, a, true)})
	for _, g := range []geom.Geometry{a.areas.AsGeometry(), a.lines.AsGeometry()} {
		for _, h := range []geom.Geometry{b.areas.AsGeometry(), b.lines.AsGeometry()} {
			if g.Envelope().Intersects(h.Envelope()) {
				common = o.union(common, o.apply(geom.Intersection, g, h))
			}
		}
	}
	return common
}
