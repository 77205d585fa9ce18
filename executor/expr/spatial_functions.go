package expr

import (
	"math"
	"strings"
	"sync"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
)

// SpatialFunctions returns the spatial functions by their lower-case SQL names. The map must not be modified.
func SpatialFunctions() map[string]SpatialFunction { return spatialFunctions() }

var spatialFunctions = sync.OnceValue(func() map[string]SpatialFunction {
	all := map[string]SpatialFunction{}
	for _, family := range []spatialFamily{
		spatialConstructors(), spatialFormats(), spatialAccessors(), spatialRelations(), spatialOperations(),
	} {
		for names, f := range family {
			for name := range strings.FieldsSeq(names) {
				all[name] = f
			}
		}
	}
	return all
})

// spatialFamily has functions by the list of their synonyms.
type spatialFamily map[string]SpatialFunction

// ofGeometry is a function whose first argument is a geometry.
func ofGeometry(args string, result SpatialResult, row func(c spatialCall, v spatial.Value) error) SpatialFunction {
	return SpatialFunction{Args: args, Result: result, row: func(c spatialCall) error {
		v, err := c.geometry(0)
		if err != nil {
			return err
		}
		return row(c, v)
	}}
}

// ofGeometries is a function whose first two arguments are geometries.
func ofGeometries(args string, result SpatialResult, row func(c spatialCall, a, b spatial.Value) error) SpatialFunction {
	return ofGeometry(args, result, func(c spatialCall, a spatial.Value) error {
		b, err := c.geometry(1)
		if err != nil {
			return err
		}
		return row(c, a, b)
	})
}

func spatialConstructors() spatialFamily {
	combine := func(args string, kind spatial.Kind) SpatialFunction {
		return SpatialFunction{Args: args, Kind: kind, row: func(c spatialCall) (err error) {
			if c.f.argBytes(c.row) > maxBatchBytes {
				return tooLarge()
			}
			parts := make([]spatial.Value, len(c.f.a))
			for k := range parts {
				if parts[k], err = c.geometry(k); err != nil {
					return err
				}
			}
			return c.putBytes(c.name.Combine(kind, parts))
		}}
	}
	return spatialFamily{
		"point": {Args: "rr", Kind: spatial.Point, row: func(c spatialCall) error {
			x, y := c.f.a[0].real(c.row), c.f.a[1].real(c.row)
			return c.f.putAppended(c.row, spatial.AppendPoint(c.f.out.data, spatial.Plane, x, y))
		}},
		"linestring":                        combine("gg*", spatial.LineString),
		"polygon":                           combine("gg*", spatial.Polygon),
		"multipoint":                        combine("gg*", spatial.MultiPoint),
		"multilinestring":                   combine("gg*", spatial.MultiLineString),
		"multipolygon":                      combine("gg*", spatial.MultiPolygon),
		"geomcollection geometrycollection": combine("g*", spatial.Collection),
		"st_makeenvelope": ofGeometries("gg", SpatialGeometry, func(c spatialCall, a, b spatial.Value) error {
			return c.putBytes(spatial.MakeEnvelope(a, b))
		}),
	}
}

func spatialFormats() spatialFamily {
	family := spatialFamily{
		"st_astext st_aswkt": ofGeometry("g?s", SpatialText, func(c spatialCall, v spatial.Value) error {
			return c.putBytes(v.AppendWKT(nil, c.text(1)))
		}),
		"st_asbinary st_aswkb": ofGeometry("g?s", SpatialBytes, func(c spatialCall, v spatial.Value) error {
			return c.putBytes(v.WKB(c.text(1)))
		}),
		"st_asgeojson":       ofGeometry("g?ii", SpatialJSON, asGeoJSON),
		"st_geomfromgeojson": {Args: "j?ii", row: fromGeoJSON},
		"st_geomcollfromtxt": readsShape(spatial.Collection, spatial.Function.FromWKT),
	}
	for kind, names := range []string{
		"geom geometry", "point", "line linestring", "poly polygon",
		"mpoint multipoint", "mline multilinestring", "mpoly multipolygon", "geomcoll geometrycollection",
	} {
		for name := range strings.FieldsSeq(names) {
			family["st_"+name+"fromtext"] = readsShape(spatial.Kind(kind), spatial.Function.FromWKT)
			family["st_"+name+"fromwkb"] = readsShape(spatial.Kind(kind), spatial.Function.FromWKB)
		}
	}
	return family
}

// readsShape is a function of WKT or WKB, an SRID and options.
func readsShape(kind spatial.Kind, read func(spatial.Function, []byte, spatial.Input) ([]byte, error)) SpatialFunction {
	return SpatialFunction{Args: "s?is", row: func(c spatialCall) error {
		srid, err := c.srid(1)
		if err != nil {
			return err
		}
		return c.putBytes(read(c.name, c.f.a[0].str(c.row), spatial.Input{Kind: kind, SRID: srid, Options: c.text(2), Budget: c.budget}))
	}}
}

// bounded returns the optional argument k, which must be between lo and hi.
func (c spatialCall) bounded(k int, what string, missing, lo, hi int64) (int, error) {
	n := c.integer(k, missing)
	if n < lo || n > hi {
		return 0, value.Errorf(1411, "Incorrect %s value: '%d' for function %s", what, n, c.name)
	}
	return int(n), nil
}

func asGeoJSON(c spatialCall, v spatial.Value) error {
	digits, err := c.bounded(1, "max decimal digits", math.MaxInt32, 0, math.MaxInt32)
	if err != nil {
		return err
	}
	options, err := c.bounded(2, "options", 0, 0, spatial.WithBoundingBox|spatial.WithShortCRS|spatial.WithLongCRS)
	if err != nil {
		return err
	}
	return c.putBytes(v.GeoJSON(digits, options))
}

func fromGeoJSON(c spatialCall) error {
	const rejectDimensions, lastOption = 1, 4
	option, err := c.bounded(1, "option", rejectDimensions, rejectDimensions, lastOption)
	if err != nil {
		return err
	}
	srid, err := c.srid(2)
	if err != nil {
		return err
	}
	in := spatial.GeoJSONInput{DropsDimensions: option != rejectDimensions, SRID: srid, HasSRID: c.has(2)}
	return c.putBytes(c.name.FromGeoJSON(c.f.a[0].str(c.row), in))
}

func spatialAccessors() spatialFamily {
	nth := func(offset int64) func(spatialCall, int) int64 {
		return func(c spatialCall, _ int) int64 {
			if n := c.integer(1, 0); n >= 1 {
				return n - 1 + offset
			}
			return -1
		}
	}
	first := func(spatialCall, int) int64 { return 0 }
	srid := ofGeometry("g?i", SpatialInteger, sridRow)
	srid.Sets = true
	return spatialFamily{
		"st_x": coordinate(spatial.First), "st_y": coordinate(spatial.Second),
		"st_longitude": coordinate(spatial.Longitude), "st_latitude": coordinate(spatial.Latitude),
		"st_srid": srid,

		"st_numpoints":                           countsParts(spatial.LineString, 0),
		"st_numinteriorring st_numinteriorrings": countsParts(spatial.Polygon, 1),
		"st_numgeometries":                       countsParts(spatial.Collection, 0),

		"st_startpoint":    selectsPart("g", spatial.LineString, first),
		"st_endpoint":      selectsPart("g", spatial.LineString, func(_ spatialCall, parts int) int64 { return int64(parts - 1) }),
		"st_pointn":        selectsPart("gi", spatial.LineString, nth(0)),
		"st_exteriorring":  selectsPart("g", spatial.Polygon, first),
		"st_interiorringn": selectsPart("gi", spatial.Polygon, nth(1)),
		"st_geometryn":     selectsPart("gi", spatial.Collection, nth(0)),

		"st_geometrytype": ofGeometry("g", SpatialKindName, func(c spatialCall, v spatial.Value) error {
			return c.putBytes([]byte(v.Kind().Upper()), nil)
		}),
		"st_isempty":  ofGeometry("g", SpatialTruth, func(c spatialCall, v spatial.Value) error { return c.putTruth(v.IsEmpty(), nil) }),
		"st_isclosed": ofLines(SpatialTruth, func(c spatialCall, v spatial.Value) error { return c.putTruth(v.IsClosed()) }),
		"st_length":   ofLines(SpatialReal, func(c spatialCall, v spatial.Value) error { return c.putReal(v.Length()) }),
		"st_area":     ofGeometry("g", SpatialReal, func(c spatialCall, v spatial.Value) error { return c.putReal(v.Area()) }),
		"st_swapxy":   derivesShape(spatial.Value.SwapXY),
		"st_envelope": derivesShape(spatial.Value.Envelope),
		"st_dimension": ofGeometry("g", SpatialInteger, func(c spatialCall, v spatial.Value) error {
			switch n, ok, err := v.Dimension(); {
			case err != nil:
				return err
			case ok:
				return c.putInt(n)
			}
			return c.putNull()
		}),
	}
}

func sridRow(c spatialCall, v spatial.Value) error {
	if !c.has(1) {
		return c.putInt(int(v.SRID()))
	}
	srid, err := c.srid(1)
	if err != nil {
		return err
	}
	return c.putBytes(v.WithSRID(srid))
}

func coordinate(axis spatial.Axis) SpatialFunction {
	f := ofGeometry("g?r", SpatialReal, func(c spatialCall, v spatial.Value) error {
		if c.has(1) {
			return c.putBytes(v.WithCoordinate(axis, c.f.a[1].real(c.row)))
		}
		return c.putReal(v.Coordinate(axis))
	})
	f.Sets = true
	return f
}

// ofLines is a function that is NULL for other shapes than lines and multilines.
func ofLines(result SpatialResult, row func(c spatialCall, v spatial.Value) error) SpatialFunction {
	return ofGeometry("g", result, func(c spatialCall, v spatial.Value) error {
		if v.Kind() != spatial.LineString && v.Kind() != spatial.MultiLineString {
			return c.putNull()
		}
		return row(c, v)
	})
}

// countsParts counts the parts of a shape after the first skipped ones. It is NULL for other kinds.
func countsParts(kind spatial.Kind, skipped int) SpatialFunction {
	return ofGeometry("g", SpatialInteger, func(c spatialCall, v spatial.Value) error {
		if !kind.Includes(v.Kind()) {
			return c.putNull()
		}
		return c.putInt(v.NumParts() - skipped)
	})
}

// selectsPart returns the part of a shape at an index. It is NULL for other kinds, and if there is no such part.
func selectsPart(args string, kind spatial.Kind, index func(c spatialCall, parts int) int64) SpatialFunction {
	return ofGeometry(args, SpatialGeometry, func(c spatialCall, v spatial.Value) error {
		if kind.Includes(v.Kind()) {
			if i := index(c, v.NumParts()); i >= 0 && i < int64(v.NumParts()) {
				return c.putBytes(v.Part(int(i)))
			}
		}
		return c.putNull()
	})
}

func spatialRelations() spatialFamily {
	disjoint := ofBoxes(func(a, b spatial.Box) bool { return !a.Intersects(b) })
	disjoint.Intersecting = false
	equals := ofGeometries("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error {
		first, second, err := spatial.MBRs(a, b)
		return c.putTruth(first == second, err)
	})
	equals.Intersecting = true
	return spatialFamily{
		"mbrcontains":   ofBoxes(spatial.Box.Contains),
		"mbrwithin":     ofBoxes(func(a, b spatial.Box) bool { return b.Contains(a) }),
		"mbrcovers":     ofBoxes(spatial.Box.Covers),
		"mbrcoveredby":  ofBoxes(func(a, b spatial.Box) bool { return b.Covers(a) }),
		"mbrintersects": ofBoxes(spatial.Box.Intersects),
		"mbroverlaps":   ofBoxes(spatial.Box.Overlaps),
		"mbrtouches":    ofBoxes(spatial.Box.Touches),
		"mbrdisjoint":   disjoint,
		"mbrequals":     equals,

		"st_contains":   planarPredicate(spatial.Contains),
		"st_within":     planarPredicate(func(a, b spatial.Value) (bool, error) { return spatial.Contains(b, a) }),
		"st_intersects": planarPredicate(spatial.Intersects),
		"st_distance": ofPlanar("gg?s", SpatialReal, func(c spatialCall, a, b spatial.Value) error {
			if c.has(2) {
				return a.ErrUnit(c.text(2))
			}
			return c.putReal(spatial.Distance(a, b))
		}),
		"st_distance_sphere": ofGeometries("gg?r", SpatialReal, func(c spatialCall, a, b spatial.Value) error {
			radius := a.EarthRadius()
			if c.has(2) {
				radius = c.f.a[2].real(c.row)
			}
			return c.putReal(spatial.SphereDistance(a, b, radius))
		}),
	}
}

// ofBoxes is a predicate of bounding rectangles. It is NULL if a shape is empty.
func ofBoxes(holds func(a, b spatial.Box) bool) SpatialFunction {
	f := ofGeometries("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error {
		first, second, err := spatial.MBRs(a, b)
		if err == nil && (a.IsEmpty() || b.IsEmpty()) {
			return c.putNull()
		}
		return c.putTruth(holds(first, second), err)
	})
	f.Intersecting = true
	return f
}

// ofPlanar is a function of two shapes in the plane. It is NULL if one is empty.
func ofPlanar(args string, result SpatialResult, row func(c spatialCall, a, b spatial.Value) error) SpatialFunction {
	return ofGeometries(args, result, func(c spatialCall, a, b spatial.Value) error {
		if err := spatial.CheckPlanar(a, b); err != nil {
			return err
		}
		if a.IsEmpty() || b.IsEmpty() {
			return c.putNull()
		}
		return row(c, a, b)
	})
}

func planarPredicate(holds func(a, b spatial.Value) (bool, error)) SpatialFunction {
	f := ofPlanar("gg", SpatialTruth, func(c spatialCall, a, b spatial.Value) error { return c.putTruth(holds(a, b)) })
	f.Intersecting = true
	return f
}
