package spatial

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// The spatial reference systems that functions know, besides those of systems.go.
const (
	// Plane is the Cartesian plane without units.
	Plane = 0
	// WGS84 has degrees on an ellipsoid. Its WKT and WKB have the latitude first.
	WGS84 = 4326
)

func (f Function) checkSRID(srid uint32) error {
	if !isPlanar(srid) && srid != WGS84 {
		return f.errUnsupported("with SRID %d", srid)
	}
	return nil
}

// checkPlanar refuses a value that is not in a plane.
func (v Value) checkPlanar() error {
	if !isPlanar(v.SRID()) {
		return v.function.errUnsupported("with SRID %d", v.SRID())
	}
	return nil
}

func checkSameSRID(a, b Value) error {
	if a.SRID() != b.SRID() {
		return value.Errorf(codeDifferentSRIDs, "Binary geometry function %s given two geometries of different srids: %d and %d, "+
			"which should have been identical.", a.function, a.SRID(), b.SRID())
	}
	return nil
}

// beyond returns the end of the interval from lo to hi that is not within ±limit, if there is one.
func beyond(lo, hi, limit float64) (_ float64, ok bool) {
	if lo < -limit {
		return lo, true
	}
	return hi, hi > limit
}

// checkDegrees checks the range of new geographic coordinates.
func (f Function) checkDegrees(b Box) error {
	if x, ok := beyond(b.MinX, b.MaxX, 180); ok {
		return f.errLongitude(x)
	}
	if y, ok := beyond(b.MinY, b.MaxY, 90); ok {
		return value.Errorf(codeLatitude,
			"Latitude %f is out of range in function %s. It must be within [-90.000000, 90.000000].", y, f)
	}
	return nil
}

func (f Function) errLongitude(x float64) error {
	return value.Errorf(codeLongitude,
		"Longitude %f is out of range in function %s. It must be within (-180.000000, 180.000000].", x, f)
}

// checkCoordinates checks that the reference system of an argument is known, and has its coordinates.
func (v Value) checkCoordinates() error {
	if v.SRID() != WGS84 {
		return v.function.checkSRID(v.SRID())
	}
	if x, ok := beyond(v.bounds.MinX, v.bounds.MaxX, 180); ok {
		return value.Errorf(codeLongitudeOfArgument, "A parameter of function %s contains a geometry with longitude %f, "+
			"which is out of range. It must be within (-180.000000, 180.000000].", v.function, x)
	}
	if y, ok := beyond(v.bounds.MinY, v.bounds.MaxY, 90); ok {
		return value.Errorf(codeLatitudeOfArgument, "A parameter of function %s contains a geometry with latitude %f, "+
			"which is out of range. It must be within [-90.000000, 90.000000].", v.function, y)
	}
	return nil
}

// WithSRID returns the value with the same stored coordinates in another reference system.
func (v Value) WithSRID(srid uint32) ([]byte, error) {
	v.data = slices.Clone(v.data)
	binary.LittleEndian.PutUint32(v.data, srid)
	return v.data, v.checkCoordinates()
}

// latitudeFirst reports whether WKT and WKB have the axes of a reference system in the other order than values. options is a list
// such as "axis-order=long-lat".
func (f Function) latitudeFirst(srid uint32, options string) (bool, error) {
	if err := f.checkSRID(srid); err != nil || strings.TrimSpace(options) == "" {
		return srid == WGS84, err
	}
	order := ""
	for pair := range strings.SplitSeq(strings.ToLower(options), ",") {
		key, text, _ := strings.Cut(pair, "=")
		switch key, text = strings.TrimSpace(key), strings.TrimSpace(text); {
		case key == "" || text == "":
			return false, value.Errorf(codeOptionPair, "The string '%.192s' is not a valid key = value pair in function %s.", pair, f)
		case key != "axis-order":
			return false, value.Errorf(codeOptionKey, "Invalid option key '%.192s' in function %s.", key, f)
		case order != "":
			return false, value.Errorf(codeDuplicateOption, "Duplicate option key '%s' in function '%s'.", key, f)
		case text != "long-lat" && text != "lat-long" && text != "srid-defined":
			return false, value.Errorf(codeOptionValue, "Invalid value '%.192s' for option '%s' in function '%s'.", text, key, f)
		}
		order = text
	}
	return srid == WGS84 && order != "long-lat", nil
}

func swapXY(g geom.Geometry) geom.Geometry {
	return g.TransformXY(func(p geom.XY) geom.XY { return geom.XY{X: p.Y, Y: p.X} })
}

// Input describes the WKT or WKB that a function reads.
type Input struct {
	Budget  *Budget
	Kind    Kind // that the function demands
	SRID    uint32
	Options string // for the axis order
}

// fromExternal returns the value of a shape that was read from the named format.
func (f Function) fromExternal(g geom.Geometry, format string, in Input) ([]byte, error) {
	swaps, err := f.latitudeFirst(in.SRID, in.Options)
	if err != nil {
		return nil, err
	}
	if swaps {
		g = swapXY(g)
	}
	v, err := f.construct(encode(in.SRID, g))
	switch {
	case err != nil:
		return nil, err
	case !in.Kind.Includes(v.Kind()):
		return nil, f.errKind(format, v.Kind())
	case in.SRID == WGS84:
		return v.data, f.checkDegrees(v.bounds)
	}
	return v.data, nil
}

// external returns the shape with the axis order of WKT and WKB.
func (v Value) external(options string) (geom.Geometry, error) {
	swaps, err := v.function.latitudeFirst(v.SRID(), options)
	if err != nil {
		return geom.Geometry{}, err
	}
	g, err := v.shape()
	if swaps {
		g = swapXY(g)
	}
	return g, err
}
