package spatial

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Kind is a geometry type, numbered as in WKB.
type Kind uint32

// The kinds. No value is of the kind Any.
const (
	Any Kind = iota
	Point
	LineString
	Polygon
	MultiPoint
	MultiLineString
	MultiPolygon
	Collection
)

var kindNames = []string{
	"geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geomcollection",
}

// KindNamed returns the kind of a column type's lower-case name.
func KindNamed(name string) (_ Kind, ok bool) {
	if name == "geometrycollection" {
		return Collection, true
	}
	i := slices.Index(kindNames, name)
	return Kind(max(i, 0)), i >= 0
}

// String returns the name of the column type.
func (k Kind) String() string { return kindNames[k] }

// Upper returns the name that ST_GeometryType and error messages have.
func (k Kind) Upper() string { return strings.ToUpper(k.String()) }

// Includes reports whether a value of the kind other is one of k.
func (k Kind) Includes(other Kind) bool {
	return k == Any || k == other || k == Collection && other >= MultiPoint
}

// member returns the kind of the parts from which a shape is constructed.
func (k Kind) member() Kind {
	switch k {
	case LineString, MultiPoint:
		return Point
	case Polygon, MultiLineString:
		return LineString
	case MultiPolygon:
		return Polygon
	}
	return Any
}

// Type returns the field type for values of a kind and of any SRID. It is a binary string, so rows, groups and joins need no code
// for it. Decimal holds the kind, and Elems the SRID if the type has one.
func (k Kind) Type() *tipb.FieldType {
	return &tipb.FieldType{
		Tp: column.TypeGeometry, Flag: column.FlagBinary, Flen: math.MaxInt32, Decimal: int32(k), Charset: "binary", Collate: -63,
	}
}

// KindOf returns the kind of a geometry type.
func KindOf(ft *tipb.FieldType) Kind {
	if ft.Decimal < 0 || ft.Decimal > int32(Collection) {
		return Any
	}
	return Kind(ft.Decimal)
}

// SetSRID restricts a geometry type to one SRID.
func SetSRID(ft *tipb.FieldType, srid uint32) {
	ft.Elems = []string{strconv.FormatUint(uint64(srid), 10)}
}

// SRIDOf returns the SRID to which a type is restricted. ok is false if there is none, or the type is no geometry type.
func SRIDOf(ft *tipb.FieldType) (srid uint32, ok bool) {
	if !column.IsGeometry(ft) || len(ft.Elems) == 0 {
		return 0, false
	}
	n, err := strconv.ParseUint(ft.Elems[0], 10, 32)
	return uint32(n), err == nil
}
