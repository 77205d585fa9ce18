package spatial

import (
	"cmp"
	"math"
	"slices"

	"github.com/peterstace/simplefeatures/geom"
)

// The library cannot be interrupted, and may compare all pairs of points. Large shapes are therefore compared in pieces.
const (
	// wholePairsMax bounds the product of the numbers of points of shapes that the library compares in one call.
	wholePairsMax = 1 << 22
	piecePoints   = 1 << 10
)

// outline is a shape taken apart. Two shapes intersect if two of their pieces do, or a start of one is in a polygon of the other.
type outline struct {
	pieces   []piece   // the points, lines and rings
	starts   []geom.XY // a point of each of them
	polygons []piece

	// These wait to become pieces.
	points     []geom.XY
	lines      []geom.LineString
	linePoints int
}

type piece struct {
	geom.Geometry
	box    geom.Envelope
	points int
}

func newPiece(g geom.Geometry, points int) piece { return piece{g, g.Envelope(), points} }

func outlineOf(g geom.Geometry) *outline {
	o := new(outline)
	o.add(g)
	o.endLines()
	o.starts = append(o.starts, o.points...)
	slices.SortFunc(o.points, func(p, q geom.XY) int { return cmp.Or(cmp.Compare(p.X, q.X), cmp.Compare(p.Y, q.Y)) })
	for chunk := range slices.Chunk(o.points, piecePoints) {
		points := make([]geom.Point, len(chunk))
		for i, p := range chunk {
			points[i] = p.AsPoint()
		}
		o.pieces = append(o.pieces, newPiece(geom.NewMultiPoint(points).AsGeometry(), len(points)))
	}
	return o
}

// add adds the parts of g, and returns the number of their points.
func (o *outline) add(g geom.Geometry) (points int) {
	if p, ok := g.AsPoint(); ok {
		xy, _ := p.XY() // only collections are empty
		o.points = append(o.points, xy)
		return 1
	}
	if line, ok := g.AsLineString(); ok {
		all := line.Coordinates()
		o.starts = append(o.starts, all.GetXY(0))
		for from := 0; from < all.Length()-1; from += piecePoints {
			part := all.Slice(from, min(from+piecePoints+1, all.Length()))
			if o.lines, o.linePoints = append(o.lines, geom.NewLineString(part)), o.linePoints+part.Length(); o.linePoints >= piecePoints {
				o.endLines()
			}
		}
		return all.Length()
	}
	for _, part := range partsOf(g) {
		points += o.add(part)
	}
	if g.IsPolygon() {
		o.polygons = append(o.polygons, newPiece(g, points))
	}
	return points
}

func (o *outline) endLines() {
	if len(o.lines) > 0 {
		o.pieces = append(o.pieces, newPiece(geom.NewMultiLineString(o.lines).AsGeometry(), o.linePoints))
		o.lines, o.linePoints = nil, 0
	}
}

// intersects is geom.Intersects.
func (o *outline) intersects(other *outline, budget *Budget) bool {
	for _, p := range o.pieces {
		for _, q := range other.pieces {
			if p.box.Intersects(q.box) && budget.spend(p.points*q.points) && geom.Intersects(p.Geometry, q.Geometry) {
				return true
			}
		}
	}
	return o.enclosesStart(other, budget) || other.enclosesStart(o, budget)
}

// enclosesStart reports whether a polygon of o has a start of other.
func (o *outline) enclosesStart(other *outline, budget *Budget) bool {
	for _, polygon := range o.polygons {
		if !budget.spend(len(other.starts)) {
			return false
		}
		for _, p := range other.starts {
			if polygon.box.Contains(p) && budget.spend(polygon.points) && geom.Intersects(p.AsPoint().AsGeometry(), polygon.Geometry) {
				return true
			}
		}
	}
	return false
}

// distance is geom.Distance. It compares the pieces in the order of the distance of their boxes, until none can be nearer.
func (o *outline) distance(other *outline, budget *Budget) (_ float64, ok bool) {
	if o.intersects(other, budget) {
		return 0, true
	}
	type pair struct {
		p, q  *piece
		least float64
	}
	var pairs []pair
	for i := range o.pieces {
		for k := range other.pieces {
			least, _ := o.pieces[i].box.Distance(other.pieces[k].box) // no piece is empty
			pairs = append(pairs, pair{&o.pieces[i], &other.pieces[k], least})
		}
	}
	slices.SortFunc(pairs, func(a, b pair) int { return cmp.Compare(a.least, b.least) })
	best := math.Inf(1)
	for _, pair := range pairs {
		if pair.least > best || !budget.spend(pair.p.points*pair.q.points) {
			break
		}
		if d, ok := geom.Distance(pair.p.Geometry, pair.q.Geometry); ok { // a piece of a line may consist of equal points
			best = min(best, d)
		}
	}
	return best, isFinite(best)
}
