package spatial

import (
	"math"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// Box is a closed rectangle whose sides are parallel to the axes. It may be a segment or a point.
type Box struct{ MinX, MinY, MaxX, MaxY float64 }

var emptyBox = Box{math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)}

func (b *Box) include(p geom.XY) {
	b.MinX, b.MinY, b.MaxX, b.MaxY = min(b.MinX, p.X), min(b.MinY, p.Y), max(b.MaxX, p.X), max(b.MaxY, p.Y)
}

// magnitude returns the greatest absolute value of a coordinate. That of an empty box is negative.
func (b Box) magnitude() float64 { return max(-b.MinX, -b.MinY, b.MaxX, b.MaxY) }

// Intersects reports whether the boxes have a common point.
func (b Box) Intersects(o Box) bool {
	return b.MinX <= o.MaxX && o.MinX <= b.MaxX && b.MinY <= o.MaxY && o.MinY <= b.MaxY
}

// Covers reports whether b has all points of o.
func (b Box) Covers(o Box) bool {
	return b.MinX <= o.MinX && o.MaxX <= b.MaxX && b.MinY <= o.MinY && o.MaxY <= b.MaxY
}

// Contains reports whether b covers o, and not only with its boundary.
func (b Box) Contains(o Box) bool { return b.Covers(o) && b.interiorsMeet(o) }

// Touches reports whether the boxes intersect, but their interiors do not.
func (b Box) Touches(o Box) bool { return b.Intersects(o) && !b.interiorsMeet(o) }

// Overlaps reports whether the interiors intersect, and neither box covers the other.
func (b Box) Overlaps(o Box) bool { return b.interiorsMeet(o) && !b.Covers(o) && !o.Covers(b) }

// interiorsMeet reports whether the interiors intersect. On each axis, the interior is an open interval or a single number.
func (b Box) interiorsMeet(o Box) bool {
	meet := func(lo, hi, otherLo, otherHi float64) bool {
		return lo < otherHi && otherLo < hi || lo == otherLo && hi == otherHi
	}
	return meet(b.MinX, b.MaxX, o.MinX, o.MaxX) && meet(b.MinY, b.MaxY, o.MinY, o.MaxY)
}

// MBR returns the minimum bounding rectangle in the value's reference system. That of an empty value intersects no box.
func (v Value) MBR() (Box, error) {
	if err := v.checkCoordinates(); err != nil || isPlanar(v.SRID()) || v.IsEmpty() {
		return v.bounds, err
	}
	return v.geodesicBounds()
}

// MBRs returns the rectangles of the two arguments of a predicate.
func MBRs(a, b Value) (first, second Box, err error) {
	if err = checkSameSRID(a, b); err == nil {
		first, err = a.MBR()
	}
	if err == nil {
		second, err = b.MBR()
	}
	return first, second, err
}

// Envelope returns the bounding rectangle of a planar value as a polygon, or as a line or point if it has no area.
func (v Value) Envelope() ([]byte, error) { return v.function.envelope(v.SRID(), v) }

func (f Function) envelope(srid uint32, values ...Value) ([]byte, error) {
	b := emptyBox
	for _, v := range values {
		if v.SRID() == WGS84 {
			return nil, f.errGeographic(v.Kind().Upper())
		}
		if err := v.checkPlanar(); err != nil {
			return nil, err
		}
		if !v.IsEmpty() {
			b.include(geom.XY{X: v.bounds.MinX, Y: v.bounds.MinY})
			b.include(geom.XY{X: v.bounds.MaxX, Y: v.bounds.MaxY})
		}
	}
	var g geom.Geometry
	switch flatX, flatY := b.MinX == b.MaxX, b.MinY == b.MaxY; {
	case b == emptyBox:
	case flatX && flatY:
		return AppendPoint(nil, srid, b.MinX, b.MinY), nil
	case flatX || flatY:
		g = lineThrough(b.MinX, b.MinY, b.MaxX, b.MaxY).AsGeometry()
	default:
		ring := lineThrough(b.MinX, b.MinY, b.MaxX, b.MinY, b.MaxX, b.MaxY, b.MinX, b.MaxY, b.MinX, b.MinY)
		g = geom.NewPolygon([]geom.LineString{ring}).AsGeometry()
	}
	return encode(srid, g), nil
}

// MakeEnvelope is Envelope for two points. As in MySQL, the result is in the Plane whatever their SRID.
func MakeEnvelope(a, b Value) ([]byte, error) {
	if err := checkSameSRID(a, b); err != nil {
		return nil, err
	}
	if a.Kind() != Point || b.Kind() != Point {
		return nil, a.function.errArguments()
	}
	return a.function.envelope(Plane, a, b)
}

func lineThrough(coordinates ...float64) geom.LineString {
	return geom.NewLineString(geom.NewSequence(coordinates, geom.DimXY))
}

func (f Function) errGeographic(kinds string) error {
	return value.Errorf(codeNotForGeographic, "%s(%s) has not been implemented for geographic spatial reference systems.", f, kinds)
}
