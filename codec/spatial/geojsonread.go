package spatial

import (
	"bytes"
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// GeoJSONInput describes how a document is read.
type GeoJSONInput struct {
	// DropsDimensions ignores coordinates after the second, which are otherwise an error.
	DropsDimensions bool
	// SRID replaces that of the document, if HasSRID is set.
	SRID    uint32
	HasSRID bool
}

// FromGeoJSON returns the value of a binary JSON document, or nil for null and for a feature without a geometry.
func (f Function) FromGeoJSON(bin []byte, in GeoJSONInput) ([]byte, error) {
	v, err := f.readGeoJSON(bin, in)
	switch {
	case err != nil || v.data == nil:
		return nil, err
	case v.SRID() == WGS84:
		return v.data, f.checkDegrees(v.bounds)
	}
	return v.data, f.checkSRID(v.SRID())
}

// readGeoJSON is FromGeoJSON for any reference system and coordinates. The zero Value stands for nil.
func (f Function) readGeoJSON(bin []byte, in GeoJSONInput) (Value, error) {
	doc, err := value.ReadJSON(bin)
	if err != nil || doc.IsNull() {
		return Value{}, err
	}
	room := len(bin) * 5 / 9 // a position has 39 bytes, and a point 21
	r := geoJSONReader{function: f, GeoJSONInput: in, out: make([]byte, sridLen, sridLen+room)}
	if err := r.object(doc, anyObject, 0); err != nil || len(r.out) == sridLen {
		return Value{}, err
	}
	if !r.HasSRID && !r.hasCRS {
		r.SRID = WGS84
	}
	binary.LittleEndian.PutUint32(r.out, r.SRID)
	v, err := f.construct(r.out)
	if err != nil {
		return v, r.errInvalid()
	}
	return v, nil
}

// geoJSONReader translates a document, which is already parsed, to WKB.
type geoJSONReader struct {
	GeoJSONInput
	function Function
	out      []byte
	hasCRS   bool // SRID is that of the document
}

// objectClass says which GeoJSON objects may stand at a place.
type objectClass int

const (
	anyObject objectClass = iota
	featureObject
	geometryObject
)

var geoJSONKinds = map[string]Kind{
	"Point": Point, "LineString": LineString, "Polygon": Polygon,
	"MultiPoint": MultiPoint, "MultiLineString": MultiLineString, "MultiPolygon": MultiPolygon,
}

func (r *geoJSONReader) errInvalid() error {
	return value.Errorf(codeInvalidGeoJSON, "Invalid GeoJSON data provided to function %s", r.function)
}

func (r *geoJSONReader) errType(name, want string) error {
	return value.Errorf(codeWrongMemberType,
		"Invalid GeoJSON data provided to function %s: Member '%s' must be of type '%s'", r.function, name, want)
}

// findMember returns a member of an object. As in MySQL, the case of its name does not matter.
func findMember(object value.JSONNode, name string) (_ value.JSONNode, ok bool) {
	for i := range object.Len() {
		if bytes.EqualFold(object.Key(i), []byte(name)) {
			return object.At(i), true
		}
	}
	return value.JSONNode{}, false
}

// require returns a member that has the type code want. One that must be an object may also be null.
func (r *geoJSONReader) require(members value.JSONNode, name string, want byte) (value.JSONNode, error) {
	doc, ok := findMember(members, name)
	switch {
	case !ok:
		return doc, value.Errorf(codeMissingMember,
			"Invalid GeoJSON data provided to function %s: Missing required member '%s'", r.function, name)
	case doc.Type() == want || want == value.JSONObject && doc.IsNull():
		return doc, nil
	}
	typeNames := map[byte]string{value.JSONObject: "object", value.JSONArray: "array", value.JSONString: "string"}
	return doc, r.errType(name, typeNames[want])
}

func (r *geoJSONReader) text(members value.JSONNode, name string) (string, error) {
	doc, err := r.require(members, name, value.JSONString)
	if err != nil {
		return "", err
	}
	return string(doc.Text()), nil
}

// object appends the shape of an object, if it has one.
func (r *geoJSONReader) object(members value.JSONNode, class objectClass, depth int) error {
	if !members.IsObject() {
		return r.errInvalid()
	}
	if err := r.readCRS(members, depth); err != nil {
		return err
	}
	name, err := r.text(members, "type")
	switch kind := geoJSONKinds[name]; {
	case err != nil:
		return err
	case depth > maxDepth:
	case name == "Feature" && class != geometryObject:
		return r.feature(members, depth)
	case class == featureObject:
	case name == "FeatureCollection" && class == anyObject:
		return r.collection(members, "features", featureObject, depth)
	case name == "GeometryCollection":
		return r.collection(members, "geometries", geometryObject, depth)
	case kind != Any:
		coordinates, err := r.require(members, "coordinates", value.JSONArray)
		if err != nil {
			return err
		}
		r.out = appendHeader(r.out, kind)
		return r.coordinates(coordinates, kind)
	}
	return r.errInvalid()
}

func (r *geoJSONReader) feature(members value.JSONNode, depth int) error {
	geometry, err := r.require(members, "geometry", value.JSONObject)
	if err == nil {
		_, err = r.require(members, "properties", value.JSONObject)
	}
	if err != nil || geometry.IsNull() {
		return err
	}
	return r.object(geometry, geometryObject, depth+1)
}

func (r *geoJSONReader) collection(members value.JSONNode, name string, class objectClass, depth int) error {
	doc, err := r.require(members, name, value.JSONArray)
	if err != nil {
		return err
	}
	r.out = appendCount(appendHeader(r.out, Collection), 0)
	countAt, count := len(r.out)-countLen, uint32(0)
	for i := range doc.Len() {
		before := len(r.out)
		if err := r.object(doc.At(i), class, depth+1); err != nil {
			return err
		}
		if len(r.out) > before {
			count++
		}
	}
	binary.LittleEndian.PutUint32(r.out[countAt:], count)
	return nil
}

// coordinates appends a shape without its header.
func (r *geoJSONReader) coordinates(array value.JSONNode, kind Kind) error {
	if !array.IsArray() {
		return r.errInvalid()
	}
	if kind == Point {
		return r.position(array)
	}
	r.out = appendCount(r.out, array.Len())
	for i := range array.Len() {
		if kind >= MultiPoint {
			r.out = appendHeader(r.out, kind.member())
		}
		if err := r.coordinates(array.At(i), kind.member()); err != nil {
			return err
		}
	}
	return nil
}

func (r *geoJSONReader) position(array value.JSONNode) error {
	if array.Len() < 2 {
		return r.errInvalid()
	}
	if array.Len() > 2 && !r.DropsDimensions {
		return value.Errorf(codeDimensions,
			"Unsupported number of coordinate dimensions in function %s: Found %d, expected 2", r.function, array.Len())
	}
	var xy [2]float64
	for i := range xy {
		var ok bool
		if xy[i], ok = array.At(i).Number(); !ok {
			return r.errType("array coordinate", "number")
		}
	}
	r.out = appendXY(r.out, xy[0], xy[1])
	return nil
}

// readCRS reads the reference system that an object names. Inner objects must not name another one than the document has.
func (r *geoJSONReader) readCRS(members value.JSONNode, depth int) error {
	crs, ok := findMember(members, "crs")
	if r.HasSRID || !ok || crs.IsNull() {
		return nil
	}
	name, err := r.crsName(crs)
	if err != nil {
		return err
	}
	srid, ok := SRIDNamed(name)
	if depth == 0 {
		r.SRID, r.hasCRS = srid, true
	}
	if !ok || r.hasCRS && srid != r.SRID || !r.hasCRS && srid != WGS84 {
		return r.errInvalid()
	}
	return nil
}

func (r *geoJSONReader) crsName(crs value.JSONNode) (string, error) {
	if !crs.IsObject() {
		return "", r.errInvalid()
	}
	kind, err := r.text(crs, "type")
	if err != nil {
		return "", err
	}
	properties, err := r.require(crs, "properties", value.JSONObject)
	if err != nil {
		return "", err
	}
	if !properties.IsObject() || !strings.EqualFold(kind, "name") {
		return "", r.errInvalid()
	}
	return r.text(properties, "name")
}

// SRIDNamed returns the SRID for the name of a reference system, such as EPSG:4326.
func SRIDNamed(name string) (_ uint32, ok bool) {
	switch name = strings.ToLower(name); name {
	case crsURN + "ogc:1.3:crs84", crsURN + "ogc::crs84", "ogc:crs84":
		return WGS84, true
	case "mysql:0", crsURN + "mysql::0":
		return Plane, true
	}
	code, ok := strings.CutPrefix(name, "epsg:")
	if !ok {
		code, ok = strings.CutPrefix(name, crsURN+"epsg::")
	}
	srid, err := strconv.ParseUint(code, 10, 32)
	return uint32(srid), ok && err == nil && srid > 0
}
