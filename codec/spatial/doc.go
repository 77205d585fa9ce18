// Package spatial implements the values of MySQL's geometry types, and the keys of spatial indexes.
//
// A value is stored and sent in MySQL's form: the SRID (u32, little-endian), then the shape as little-endian WKB. In a geographic
// reference system, x is the longitude, whatever the axis order of its texts.
//
// Shapes, WKT, WKB, measures, topological predicates and overlays are those of the library simplefeatures. It recurses and
// allocates as its input says, so it only gets bytes that [Parse] has checked. This package adds MySQL's rules: which inputs
// are valid, how numbers are printed, and the error codes.
//
// Values of any SRID can be stored. Functions whose result depends on the reference system accept those of [KnownSRIDs], some
// without [WGS84], and refuse others.
package spatial
