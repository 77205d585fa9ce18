package spatial

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"

	"github.com/scree-db/scree/codec/value"
)

// Notation is the way in which a file has a geometry.
type Notation uint8

// The notations.
const (
	// Stored is MySQL's form, which has an SRID.
	Stored Notation = iota
	// WellKnown is WKT or WKB. It has neither an SRID nor a fixed order of the axes.
	WellKnown
	// Extended is the EWKT or EWKB of PostGIS, which has an SRID, and the longitude first.
	Extended
	// GeoJSON has the longitude first, and is in WGS84 unless it names another reference system.
	GeoJSON
)

var errNoShape = errors.New("want WKT, WKB, GeoJSON or MySQL's form, with two coordinates for each point, closed rings, " +
	"and no empty shape other than a collection")

// Recognize reads a geometry in any notation, with its coordinates in the order of the data. Binary forms may be in hexadecimal
// or base64. The SRID need not be known to functions.
func Recognize(data []byte) (Value, Notation, error) {
	if v, n, ok := recognizeBinary(data); ok {
		return v, n, nil
	}
	if v, n, ok := recognizeText(bytes.TrimSpace(data)); ok {
		return v, n, nil
	}
	return Value{}, 0, errNoShape
}

// recognizeBinary needs no hint, because the fifth byte is 1 in MySQL's form, and otherwise only in big-endian WKB of a point. No
// stored value has the length of that.
func recognizeBinary(data []byte) (_ Value, _ Notation, ok bool) {
	if v, ok := Parse(data); ok || len(data) < headerLen+sridLen || data[0] > 1 {
		return v, Stored, ok
	}
	const hasSRID = 0x20 // in the highest byte of the kind
	order, flagsAt, srid, n := binary.ByteOrder(binary.LittleEndian), headerLen-1, uint32(Plane), WellKnown
	if data[0] == 0 {
		order, flagsAt = binary.BigEndian, 1
	}
	if data[flagsAt] == hasSRID {
		srid, n, data = order.Uint32(data[headerLen:]), Extended, slices.Concat(data[:headerLen], data[headerLen+sridLen:])
		data[flagsAt] = 0
	}
	stored, err := Function("").FromWKB(data, Input{})
	v, ok := labelled(stored, srid, err)
	return v, n, ok
}

func recognizeText(text []byte) (_ Value, _ Notation, ok bool) {
	const sridPrefix = "SRID="
	switch {
	case bytes.HasPrefix(text, []byte("{")):
		bin, err := value.ParseJSON(text)
		if err != nil {
			return Value{}, GeoJSON, false
		}
		v, err := Function("").readGeoJSON(bin, GeoJSONInput{})
		return v, GeoJSON, err == nil && v.data != nil
	case len(text) > len(sridPrefix) && bytes.EqualFold(text[:len(sridPrefix)], []byte(sridPrefix)):
		digits, wkt, _ := bytes.Cut(text[len(sridPrefix):], []byte(";"))
		srid, sridErr := strconv.ParseUint(string(digits), 10, 32)
		stored, err := Function("").FromWKT(wkt, Input{})
		v, ok := labelled(stored, uint32(srid), errors.Join(sridErr, err))
		return v, Extended, ok
	case bytes.ContainsAny(text, "( "):
		stored, err := Function("").FromWKT(text, Input{})
		v, ok := labelled(stored, Plane, err)
		return v, WellKnown, ok
	}
	data, err := hex.AppendDecode(nil, bytes.TrimPrefix(bytes.TrimPrefix(text, []byte("0x")), []byte(`\x`)))
	if err != nil {
		data, err = base64.StdEncoding.AppendDecode(nil, text)
	}
	v, n, ok := recognizeBinary(data)
	return v, n, ok && err == nil
}

// labelled gives the result of a reader an SRID.
func labelled(stored []byte, srid uint32, err error) (_ Value, ok bool) {
	if err != nil {
		return Value{}, false
	}
	binary.LittleEndian.PutUint32(stored, srid)
	return Parse(stored)
}

// InDegrees reports whether the coordinates are in the range of longitudes and latitudes, as they are and with the axes exchanged.
func (v Value) InDegrees() (straight, swapped bool) {
	b := v.bounds
	return v.function.checkDegrees(b) == nil, v.function.checkDegrees(Box{b.MinY, b.MinX, b.MaxY, b.MaxX}) == nil
}

// Placed returns the stored form of v in a reference system, which is not checked. swap exchanges the axes.
func (v Value) Placed(srid uint32, swap bool) (data []byte, err error) {
	if data = slices.Clone(v.data); swap {
		data, err = v.SwapXY()
	}
	binary.LittleEndian.PutUint32(data, srid)
	return data, err
}
