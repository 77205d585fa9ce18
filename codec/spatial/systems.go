package spatial

import (
	"fmt"
	"strings"
)

// The projections of WGS84 that functions know. Their coordinates are metres in a plane, so functions treat them like the Plane.
const (
	webMercator        = 3857
	utmNorth, utmSouth = 32600, 32700 // plus the zone
	utmZones           = 60
)

func isProjected(srid uint32) bool {
	return srid == webMercator || srid > utmNorth && srid <= utmNorth+utmZones || srid > utmSouth && srid <= utmSouth+utmZones
}

func isPlanar(srid uint32) bool { return srid == Plane || isProjected(srid) }

// KnownSRIDs returns the reference systems that functions know, in ascending order. All but the Plane have EPSG's numbers.
func KnownSRIDs() []uint32 {
	srids := []uint32{Plane, webMercator, WGS84}
	for _, first := range []uint32{utmNorth, utmSouth} {
		for zone := range uint32(utmZones) {
			srids = append(srids, first+zone+1)
		}
	}
	return srids
}

// System returns the name of a reference system, and its definition in the WKT of OGC 01-009. ok is false if it is not known.
func System(srid uint32) (name, definition string, ok bool) {
	switch {
	case srid == WGS84:
		return wgs84Name, wgs84Definition(), true
	case !isProjected(srid):
		return "", "", srid == Plane
	case srid == webMercator:
		name = wgs84Name + " / Pseudo-Mercator"
		return name, epsg("PROJCS", name, srid, wgs84Definition(), epsg("PROJECTION", "Popular Visualisation Pseudo Mercator", 1024),
			origin(0), offsets(0, 0), epsg("UNIT", "metre", 9001, "1"), `AXIS["X",EAST],AXIS["Y",NORTH]`), true
	}
	zone, hemisphere, northing := int(srid%100), "N", 0
	if srid > utmSouth {
		hemisphere, northing = "S", 10_000_000
	}
	name = fmt.Sprintf("%s / UTM zone %d%s", wgs84Name, zone, hemisphere)
	return name, epsg("PROJCS", name, srid, wgs84Definition(), epsg("PROJECTION", "Transverse Mercator", 9807),
		origin(6*zone-183), parameter("Scale factor at natural origin", 8805, 0.9996), offsets(500_000, northing),
		epsg("UNIT", "metre", 9001, "1"), `AXIS["E",EAST],AXIS["N",NORTH]`), true
}

const wgs84Name = "WGS 84"

func wgs84Definition() string {
	return epsg("GEOGCS", wgs84Name, WGS84,
		epsg("DATUM", "World Geodetic System 1984", 6326, epsg("SPHEROID", wgs84Name, 7030, "6378137", "298.257223563")),
		epsg("PRIMEM", "Greenwich", 8901, "0"), epsg("UNIT", "degree", 9122, "0.017453292519943278"),
		`AXIS["Lat",NORTH],AXIS["Lon",EAST]`)
}

// epsg returns an element of a definition that has a code of EPSG.
func epsg(keyword, name string, code uint32, members ...string) string {
	members = append(members, fmt.Sprintf(`AUTHORITY["EPSG","%d"]`, code))
	return fmt.Sprintf(`%s[%q,%s]`, keyword, name, strings.Join(members, ","))
}

func parameter(name string, code uint32, number any) string {
	return epsg("PARAMETER", name, code, fmt.Sprint(number))
}

func origin(longitude int) string {
	return parameter("Latitude of natural origin", 8801, 0) + "," + parameter("Longitude of natural origin", 8802, longitude)
}

func offsets(easting, northing int) string {
	return parameter("False easting", 8806, easting) + "," + parameter("False northing", 8807, northing)
}
