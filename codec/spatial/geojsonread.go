package spatial

import (
	"bytes"
	"encoding/binary"
	"math"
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
func (f Function) FromGeoJSON(doc []byte, in GeoJSONInput) ([]byte, error) {
	if isJSONNull(doc) {
		return nil, nil
	}
	r := geoJSONReader{function: f, GeoJSONInput: in, out: make([]byte, sridLen)}
	if err := r.object(doc, anyObject, 0); err != nil || len(r.out) == sridLen {
		return nil, err
	}
	if !r.HasSRID && !r.hasCRS {
		r.SRID = WGS84
	}
	binary.LittleEndian.PutUint32(r.out, r.SRID)
	v, err := f.construct(r.out)
	switch {
	case err != nil:
		return nil, r.errInvalid()
	case r.SRID == WGS84:
		return v.data, f.checkDegrees(v.bounds)
	}
	return v.data, f.checkSRID(r.SRID)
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

func isJSONNull(doc []byte) bool { return bytes.Equal(doc, value.JSONNull()) }

func (r *geoJSONReader) errInvalid() error {
	return value.Errorf(codeInvalidGeoJSON, "Invalid GeoJSON data provided to function %s", r.function)
}

func (r *geoJSONReader) errType(name, want string) error {
	return value.Errorf(codeWrongMemberType,
		"Invalid GeoJSON data provided to function %s: Member '%s' must be of type '%s'", r.function, name, want)
}

// findMember returns a member of an object, or nil. As in MySQL, the case of its name does not matter.
func findMember(members []value.JSONMember, name string) []byte {
	for _, m := range members {
		if strings.EqualFold(string(m.Key), name) {
			return m.Value
		}
	}
	return nil
}

// require returns a member that has the type code want. One that must be an object may also be null.
func (r *geoJSONReader) require(members []value.JSONMember, name string, want byte) ([]byte, error) {
	switch doc := findMember(members, name); {
	case doc == nil:
		return nil, value.Errorf(codeMissingMember,
			"Invalid GeoJSON data provided to function %s: Missing required member '%s'", r.function, name)
	case doc[0] == want || want == value.JSONObject && isJSONNull(doc):
		return doc, nil
	}
	typeNames := map[byte]string{value.JSONObject: "object", value.JSONArray: "array", value.JSONString: "string"}
	return nil, r.errType(name, typeNames[want])
}

func (r *geoJSONReader) text(members []value.JSONMember, name string) (string, error) {
	doc, err := r.require(members, name, value.JSONString)
	if err != nil {
		return "", err
	}
	text, err := value.UnquoteJSON(nil, doc)
	return string(text), err
}

// membersOf returns the members of an object or the elements of an array, whichever want says.
func (r *geoJSONReader) membersOf(doc []byte, want byte) ([]value.JSONMember, error) {
	if doc[0] != want {
		return nil, r.errInvalid()
	}
	return value.JSONMembers(doc)
}

// object appends the shape of an object, if it has one.
func (r *geoJSONReader) object(doc []byte, class objectClass, depth int) error {
	members, err := r.membersOf(doc, value.JSONObject)
	if err != nil {
		return err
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

func (r *geoJSONReader) feature(members []value.JSONMember, depth int) error {
	geometry, err := r.require(members, "geometry", value.JSONObject)
	if err == nil {
		_, err = r.require(members, "properties", value.JSONObject)
	}
	if err != nil || isJSONNull(geometry) {
		return err
	}
	return r.object(geometry, geometryObject, depth+1)
}

func (r *geoJSONReader) collection(members []value.JSONMember, name string, class objectClass, depth int) error {
	doc, err := r.require(members, name, value.JSONArray)
	if err != nil {
		return err
	}
	elements, err := value.JSONMembers(doc)
	if err != nil {
		return err
	}
	r.out = appendCount(appendHeader(r.out, Collection), 0)
	countAt, count := len(r.out)-countLen, uint32(0)
	for _, e := range elements {
		before := len(r.out)
		if err := r.object(e.Value, class, depth+1); err != nil {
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
func (r *geoJSONReader) coordinates(doc []byte, kind Kind) error {
	elements, err := r.membersOf(doc, value.JSONArray)
	if err != nil {
		return err
	}
	if kind == Point {
		return r.position(elements)
	}
	r.out = appendCount(r.out, len(elements))
	for _, e := range elements {
		if kind >= MultiPoint {
			r.out = appendHeader(r.out, kind.member())
		}
		if err := r.coordinates(e.Value, kind.member()); err != nil {
			return err
		}
	}
	return nil
}

func (r *geoJSONReader) position(elements []value.JSONMember) error {
	if len(elements) < 2 {
		return r.errInvalid()
	}
	if len(elements) > 2 && !r.DropsDimensions {
		return value.Errorf(codeDimensions,
			"Unsupported number of coordinate dimensions in function %s: Found %d, expected 2", r.function, len(elements))
	}
	var xy [2]float64
	for i := range xy {
		switch doc := elements[i].Value; doc[0] {
		case value.JSONInt64:
			xy[i] = float64(int64(binary.LittleEndian.Uint64(doc[1:])))
		case value.JSONUint64:
			xy[i] = float64(binary.LittleEndian.Uint64(doc[1:]))
		case value.JSONDouble:
			xy[i] = math.Float64frombits(binary.LittleEndian.Uint64(doc[1:]))
		default:
			return r.errType("array coordinate", "number")
		}
	}
	r.out = appendXY(r.out, xy[0], xy[1])
	return nil
}

// readCRS reads the reference system that an object names. Inner objects must not name another one than the document has.
func (r *geoJSONReader) readCRS(members []value.JSONMember, depth int) error {
	crs := findMember(members, "crs")
	if r.HasSRID || crs == nil || isJSONNull(crs) {
		return nil
	}
	name, err := r.crsName(crs)
	if err != nil {
		return err
	}
	srid, ok := sridNamed(name)
	if depth == 0 {
		r.SRID, r.hasCRS = srid, true
	}
	if !ok || r.hasCRS && srid != r.SRID || !r.hasCRS && srid != WGS84 {
		return r.errInvalid()
	}
	return nil
}

func (r *geoJSONReader) crsName(crs []byte) (string, error) {
	members, err := r.membersOf(crs, value.JSONObject)
	if err != nil {
		return "", err
	}
	kind, err := r.text(members, "type")
	if err != nil {
		return "", err
	}
	properties, err := r.require(members, "properties", value.JSONObject)
	if err != nil {
		return "", err
	}
	if members, err = r.membersOf(properties, value.JSONObject); err != nil || !strings.EqualFold(kind, "name") {
		return "", r.errInvalid()
	}
	return r.text(members, "name")
}

func sridNamed(name string) (_ uint32, ok bool) {
	switch name = strings.ToLower(name); name {
	case crsURN + "ogc:1.3:crs84":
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
