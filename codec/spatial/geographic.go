package spatial

import (
	"math"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/scree-db/scree/codec/value"
)

// The ellipsoid of WGS84.
const (
	equatorRadius = 6378137.0
	flattening    = 1 / 298.257223563
)

func radians(degrees float64) float64 { return degrees * math.Pi / 180 }

// EarthRadius returns the radius in metres that ST_Distance_Sphere has by default for the reference system of v.
func (v Value) EarthRadius() float64 {
	if v.SRID() == WGS84 {
		return (2*equatorRadius + equatorRadius*(1-flattening)) / 3
	}
	return 6370986
}

// SphereDistance returns the least distance on a sphere between points or multipoints. In the Plane, x is the longitude.
func SphereDistance(a, b Value, radius float64) (float64, error) {
	f := a.function
	if err := checkSameSRID(a, b); err != nil {
		return 0, err
	}
	if radius <= 0 {
		return 0, value.Errorf(codeRadius, "Invalid radius provided to function %s: Radius must be greater than zero.", f)
	}
	for _, v := range [...]Value{a, b} {
		if err := v.checkOnSphere(a.Kind(), b.Kind()); err != nil {
			return 0, err
		}
	}
	least := haversine(geom.XY{X: a.bounds.MinX, Y: a.bounds.MinY}, geom.XY{X: b.bounds.MinX, Y: b.bounds.MinY})
	if a.Kind() != Point || b.Kind() != Point {
		g, h, err := shapesOf(a, b)
		if err != nil {
			return 0, err
		}
		least = 1
		for from, to, i := g.DumpCoordinates(), h.DumpCoordinates(), 0; i < from.Length() && a.budget.spend(to.Length()); i++ {
			for k := range to.Length() {
				least = min(least, haversine(from.GetXY(i), to.GetXY(k)))
			}
		}
	}
	distance := radius * (2 * math.Asin(math.Sqrt(least)))
	if !isFinite(distance) {
		return 0, f.ErrRange("Result")
	}
	return distance, nil
}

// checkOnSphere checks an argument of SphereDistance. first and second are the kinds of both.
func (v Value) checkOnSphere(first, second Kind) error {
	if err := v.checkCoordinates(); err != nil {
		return err
	}
	switch isPoints := v.Kind() == Point || v.Kind() == MultiPoint; {
	case isProjected(v.SRID()):
		return value.Errorf(codeNotForProjected, "%s(%s, %s) has not been implemented for projected spatial reference systems.",
			v.function, first.Upper(), second.Upper())
	case !isPoints && v.SRID() == WGS84:
		return v.function.errGeographic(first.Upper() + ", " + second.Upper())
	case !isPoints:
		return value.Errorf(codeNotForCartesian, "%s(%s, %s) has not been implemented for Cartesian spatial reference systems.",
			v.function, first.Upper(), second.Upper())
	case v.SRID() == Plane && v.bounds.MinX == -180:
		return v.function.errLongitude(-180)
	}
	return v.function.checkDegrees(v.bounds)
}

// haversine returns the square of half the chord between two points of the unit sphere.
func haversine(p, q geom.XY) float64 {
	across, along := math.Sin((radians(q.Y)-radians(p.Y))/2), math.Sin((radians(q.X)-radians(p.X))/2)
	return min(across*across+math.Cos(radians(p.Y))*math.Cos(radians(q.Y))*(along*along), 1)
}

// isInterior reports whether a geographic box stays clear of the poles and the antimeridian, where a place has several coordinates.
func (b Box) isInterior() bool { return b.MinX > -180 && b.MaxX < 180 && b.MinY > -90 && b.MaxY < 90 }

// geodesicBounds returns the bounding box of a value on the ellipsoid. Its edges are geodesics, which bulge towards the poles.
// Shapes whose box may wrap around the globe are refused.
func (v Value) geodesicBounds() (Box, error) {
	b := v.bounds
	switch {
	case v.cache != nil && v.cache.geodesicBounds != nil:
		return *v.cache.geodesicBounds, nil
	case v.Kind() == Point && math.Abs(b.MinY) == 90:
		return Box{0, b.MinY, 0, b.MinY}, nil
	case v.Kind() == Point && b.MinX == -180:
		return Box{180, b.MinY, 180, b.MinY}, nil
	case v.Kind() == Point:
		return b, nil
	case !b.isInterior() || b.MaxX-b.MinX >= 180:
		return b, v.function.errUnsupported("with SRID %d, of a shape that spans 180 degrees of longitude, "+
			"or reaches a pole or the antimeridian", WGS84)
	}
	g, err := v.shape()
	if err != nil {
		return b, err
	}
	eachSegment(g, func(p, q geom.XY) {
		if latitude, ok := vertexLatitude(p, q); ok {
			b.include(geom.XY{X: p.X, Y: latitude})
		}
	})
	if v.cache != nil {
		v.cache.geodesicBounds = new(b)
	}
	return b, nil
}

// vertexLatitude returns the latitude at which the geodesic from p to q is closest to a pole, if that is between them. The azimuths
// are those of Andoyer and Lambert's approximation, which MySQL uses, and the latitude follows by Clairaut's relation.
func vertexLatitude(p, q geom.XY) (_ float64, ok bool) {
	if p.X == q.X || p.Y == 0 && q.Y == 0 {
		return 0, false
	}
	sinP, cosP := math.Sincos(radians(p.Y))
	sinQ, cosQ := math.Sincos(radians(q.Y))
	sinSpan, cosSpan := math.Sincos(radians(math.Abs(q.X - p.X)))
	// On a sphere, these are the angles at p and q between the north and the other point.
	atP, atQ := math.Atan2(sinSpan, cosP*sinQ/cosQ-sinP*cosSpan), math.Atan2(sinSpan, cosQ*sinP/cosP-sinQ*cosSpan)
	arc := 2 * math.Asin(math.Sqrt(haversine(p, q)))
	if arc == 0 {
		return 0, false
	}
	stretch := arc / math.Sin(arc)
	termP, termQ := flattening/2*cosP*cosP*math.Sin(2*atP), flattening/2*cosQ*cosQ*math.Sin(2*atQ)
	atP, atQ = atP+termP-termQ*stretch, atQ+termQ-termP*stretch
	north := atP < math.Pi/2
	if north != (atQ < math.Pi/2) {
		return 0, false
	}
	reduced := math.Acos(math.Abs(math.Sin(atP)) * math.Cos(math.Atan((1-flattening)*sinP/cosP)))
	latitude := math.Atan(math.Tan(reduced)/(1-flattening)) * 180 / math.Pi
	if !north {
		latitude = -latitude
	}
	return latitude, true
}
