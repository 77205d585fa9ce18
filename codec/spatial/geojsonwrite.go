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

func (w *geoJSONWriter) numbers(list ...float64) []byte {
	docs := make([][]byte, len(list))
	for i, x := range list {
		if scaled := x * w.unit; isFinite(scaled) {
			x = math.RoundToEven(scaled) / w.unit
		}
		docs[i] = value.JSONFromFloat64(x)
	}
	return w.keep(value.JSONArrayOf(docs))
}

func (w *geoJSONWriter) members(g geom.Geometry) []value.JSONMember {
	members := []value.JSONMember{textMember("type", g.Type().String())}
	if lo, hi, ok := g.Envelope().MinMaxXYs(); ok && w.boxes {
		members = append(members, member("bbox", w.numbers(lo.X, lo.Y, hi.X, hi.Y)))
	}
	if !g.IsGeometryCollection() {
		return append(members, member("coordinates", w.coordinates(g)))
	}
	var docs [][]byte
	for _, part := range partsOf(g) {
		docs = append(docs, w.object(w.members(part)...))
	}
	return append(members, member("geometries", w.keep(value.JSONArrayOf(docs))))
}

func (w *geoJSONWriter) coordinates(g geom.Geometry) []byte {
	var docs [][]byte
	if g.IsPoint() || g.IsLineString() {
		for points, i := g.DumpCoordinates(), 0; i < points.Length(); i++ {
			docs = append(docs, w.numbers(points.GetXY(i).X, points.GetXY(i).Y))
		}
	}
	if g.IsPoint() {
		return docs[0]
	}
	for _, part := range partsOf(g) {
		docs = append(docs, w.coordinates(part))
	}
	return w.keep(value.JSONArrayOf(docs))
}
