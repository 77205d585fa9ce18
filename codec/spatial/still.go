package spatial

import (
	"slices"

	"github.com/peterstace/simplefeatures/geom"
)

// The library skips segments without length. It would therefore overlook a line or polygon whose points are all equal, such as the
// track of a vehicle that stands still. Such a shape is that point.

// collapsed returns g with a point in the place of each such line or polygon.
func collapsed(g geom.Geometry) geom.Geometry {
	if isStill(g) {
		return g.DumpCoordinates().GetXY(0).AsPoint().AsGeometry()
	}
	parts := g.Dump()
	if !slices.ContainsFunc(parts, isStill) {
		return g
	}
	for i, part := range parts {
		if isStill(part) {
			parts[i] = collapsed(part)
		}
	}
	return geom.NewGeometryCollection(parts).AsGeometry()
}

func isStill(g geom.Geometry) bool {
	return (g.IsLineString() || g.IsPolygon()) && g.Envelope().IsPoint()
}
