package spatial

import (
	"encoding/binary"
	"math"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

func appendHeader(dst []byte, k Kind) []byte {
	return binary.LittleEndian.AppendUint32(append(dst, 1), uint32(k))
}

func appendCount(dst []byte, n int) []byte { return binary.LittleEndian.AppendUint32(dst, uint32(n)) }

func appendXY(dst []byte, x, y float64) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, math.Float64bits(x)), math.Float64bits(y))
}

// AppendPoint appends the stored form of a point with finite coordinates.
func AppendPoint(dst []byte, srid uint32, x, y float64) []byte {
	return appendXY(appendHeader(binary.LittleEndian.AppendUint32(dst, srid), Point), x, y)
}

// Combine constructs a shape other than a point from its parts. As in MySQL, the result is in the Plane whatever their SRID.
func (f Function) Combine(k Kind, parts []Value) ([]byte, error) {
	data := appendCount(appendHeader(make([]byte, sridLen), k), len(parts))
	for _, part := range parts {
		if !k.member().Includes(part.Kind()) {
			return nil, f.errArguments()
		}
		wkb := part.data[sridLen:]
		if k == LineString || k == Polygon {
			wkb = wkb[headerLen:]
		}
		data = append(data, wkb...)
	}
	v, err := f.construct(data)
	return v.data, err
}

// partsOf returns the rings of a polygon or the members of a collection, and nil for other shapes.
func partsOf(g geom.Geometry) (parts []geom.Geometry) {
	switch g.Type() {
	case geom.TypePoint, geom.TypeLineString:
	case geom.TypePolygon:
		for _, ring := range g.MustAsPolygon().DumpRings() {
			parts = append(parts, ring.AsGeometry())
		}
	case geom.TypeGeometryCollection:
		for c, i := g.MustAsGeometryCollection(), 0; i < c.NumGeometries(); i++ {
			parts = append(parts, c.GeometryN(i))
		}
	default:
		return g.Dump()
	}
	return parts
}

// NumParts returns the number of points of a line, rings of a polygon, or members of a collection. v must not be a point.
func (v Value) NumParts() int { return int(binary.LittleEndian.Uint32(v.data[sridLen+headerLen:])) }

// Part returns one of the parts that NumParts counts, from 0.
func (v Value) Part(i int) ([]byte, error) {
	g, err := v.shape()
	if err != nil {
		return nil, err
	}
	if line, ok := g.AsLineString(); ok {
		p := line.Coordinates().GetXY(i)
		return AppendPoint(nil, v.SRID(), p.X, p.Y), nil
	}
	return encode(v.SRID(), partsOf(g)[i]), nil
}

// IsClosed reports whether a planar line, or every line of a MULTILINESTRING, ends at its start.
func (v Value) IsClosed() (bool, error) {
	if v.SRID() == WGS84 {
		return false, v.function.errGeographic(v.Kind().Upper())
	}
	if err := v.checkPlanar(); err != nil {
		return false, err
	}
	g, err := v.shape()
	for _, part := range g.Dump() {
		if line, ok := part.AsLineString(); !ok || !line.IsClosed() {
			return false, err
		}
	}
	return true, err
}

// Dimension returns 0 for points, 1 for lines and 2 for areas. As in MySQL, ok is false if v is or has an empty collection.
func (v Value) Dimension() (_ int, ok bool, err error) {
	g, err := v.shape()
	return v.dimension, err == nil && !hasEmpty(g), err
}

func hasEmpty(g geom.Geometry) bool {
	if g.IsGeometryCollection() {
		for _, part := range partsOf(g) {
			if hasEmpty(part) {
				return true
			}
		}
	}
	return g.IsEmpty()
}

// SwapXY returns v with its coordinates exchanged.
func (v Value) SwapXY() ([]byte, error) {
	g, err := v.shape()
	return encode(v.SRID(), swapXY(g)), err
}

// Axis names a coordinate of a point.
type Axis int

// The axes. First and Second are in the order of the reference system.
const (
	First Axis = iota
	Second
	Longitude
	Latitude
)

// isX reports whether an axis is the one that the point v stores first.
func (v Value) isX(a Axis) (bool, error) {
	if err := v.checkCoordinates(); err != nil {
		return false, err
	}
	switch {
	case v.Kind() != Point:
		return false, v.function.errKind("POINT", v.Kind())
	case v.SRID() == WGS84:
		return a == Second || a == Longitude, nil
	case a == Longitude || a == Latitude:
		return false, value.Errorf(codeNotGeographic, "Function %s is only defined for geographic spatial reference systems, "+
			"but one of its arguments is in SRID %d, which is not geographic.", v.function, v.SRID())
	}
	return a == First, nil
}

// Coordinate returns a coordinate of a point.
func (v Value) Coordinate(a Axis) (float64, error) {
	isX, err := v.isX(a)
	if isX {
		return v.bounds.MinX, err
	}
	return v.bounds.MinY, err
}

// WithCoordinate returns a point with one coordinate replaced by a finite number.
func (v Value) WithCoordinate(a Axis, to float64) ([]byte, error) {
	isX, err := v.isX(a)
	x, y := v.bounds.MinX, to
	if isX {
		x, y = to, v.bounds.MinY
	}
	if err == nil && v.SRID() == WGS84 {
		err = v.function.checkDegrees(Box{x, y, x, y})
	}
	return AppendPoint(nil, v.SRID(), x, y), err
}
