package spatial

import (
	"cmp"
	"math"
	"strconv"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// The option bits of ST_AsGeoJSON.
const (
	WithBoundingBox = 1 << iota
	WithShortCRS
	WithLongCRS // takes precedence
)

const crsURN = "urn:ogc:def:crs:"

// GeoJSON returns v as a binary JSON document, with coordinates that are rounded to a number of decimal digits.
func (v Value) GeoJSON(digits, options int) ([]byte, error) {
	g, err := v.shape()
	if err != nil {
		return nil, err
	}
	w := geoJSONWriter{unit: math.Pow10(digits), boxes: options&WithBoundingBox != 0}
	members := w.members(g)
	if options&(WithShortCRS|WithLongCRS) != 0 {
		authority, code := "EPSG", strconv.FormatUint(uint64(v.SRID()), 10)
		if v.SRID() == Plane {
			authority = "MySQL"
		}
		name := authority + ":" + code
		if options&WithLongCRS != 0 {
			name = crsURN + authority + "::" + code
		}
		crs := w.object(textMember("type", "name"), member("properties", w.object(textMember("name", name))))
		members = append(members, member("crs", crs))
	}
	doc := w.object(members...)
	return doc, w.err
}

// geoJSONWriter builds binary JSON, in which every coordinate is a double. It keeps the first error.
type geoJSONWriter struct {
	unit  float64 // the reciprocal of the last digit
	boxes bool
	err   error
}

func member(key string, doc []byte) value.JSONMember {
	return value.JSONMember{Key: []byte(key), Value: doc}
}

func textMember(key, text string) value.JSONMember {
	return member(key, value.JSONFromString([]byte(text)))
}

func (w *geoJSONWriter) keep(doc []byte, err error) []byte {
	if w.err = cmp.Or(w.err, err); err != nil {
		return value.JSONNull()
	}
	return doc
}

func (w *geoJSONWriter) object(members ...value.JSONMember) []byte {
	return w.keep(value.JSONObjectOf(members))
}

func (w *geoJSONWriter) numbers(out *value.JSONWriter, list ...float64) byte {
	return out.Array(len(list), func(i int) byte {
		if scaled := list[i] * w.unit; isFinite(scaled) {
			return out.Double(math.RoundToEven(scaled) / w.unit)
		}
		return out.Double(list[i])
	})
}

func (w *geoJSONWriter) build(root func(*value.JSONWriter) byte) []byte {
	return w.keep(value.BuildJSON(nil, 0, root))
}

func (w *geoJSONWriter) members(g geom.Geometry) []value.JSONMember {
	members := []value.JSONMember{textMember("type", g.Type().String())}
	if lo, hi, ok := g.Envelope().MinMaxXYs(); ok && w.boxes {
		box := w.build(func(out *value.JSONWriter) byte { return w.numbers(out, lo.X, lo.Y, hi.X, hi.Y) })
		members = append(members, member("bbox", box))
	}
	if !g.IsGeometryCollection() {
		return append(members, member("coordinates", w.build(func(out *value.JSONWriter) byte { return w.coordinates(out, g) })))
	}
	var docs [][]byte
	for _, part := range partsOf(g) {
		docs = append(docs, w.object(w.members(part)...))
	}
	return append(members, member("geometries", w.keep(value.JSONArrayOf(docs))))
}

func (w *geoJSONWriter) coordinates(out *value.JSONWriter, g geom.Geometry) byte {
	if !g.IsPoint() && !g.IsLineString() {
		parts := partsOf(g)
		return out.Array(len(parts), func(i int) byte { return w.coordinates(out, parts[i]) })
	}
	points := g.DumpCoordinates()
	position := func(i int) byte { return w.numbers(out, points.GetXY(i).X, points.GetXY(i).Y) }
	if g.IsPoint() {
		return position(0)
	}
	return out.Array(points.Length(), position)
}
