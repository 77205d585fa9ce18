package value

import (
	"encoding/binary"
	"math"
)

// jsonDecimal is the type of a decimal in a jsonValue. It is never stored: a stored decimal has the type JSONDouble.
//
// A decimal is stored as the nearest double, followed by the output of AppendDecimalBinary. The size distinguishes the two: after
// its eight bytes, a true double is directly followed by the next element, the end of its container or the end of the document.
// Releases without decimal support read the double.
const jsonDecimal = 0x8b

const jsonDoubleSize = 8

// JSONFromDecimal returns d as binary JSON, preserving all digits and the scale.
func JSONFromDecimal(d Decimal) []byte {
	precision := min(max(d.Precision(), int(d.Scale), 1), maxPrecision)
	return AppendDecimalBinary(appendJSON64(nil, JSONDouble, math.Float64bits(d.Float64())), d, precision, int(d.Scale))
}

// DecimalOfJSON returns the value of a JSON decimal. ok is false for any other type.
func DecimalOfJSON(bin []byte) (d Decimal, ok bool) {
	v, err := openJSON(bin)
	if err != nil || v.typ != jsonDecimal {
		return d, false
	}
	return v.decimal(), true
}

// detectDecimal returns v, a double that occupies size bytes of its container or document, as a decimal if those bytes hold one.
// Otherwise it returns v unchanged.
func (v jsonValue) detectDecimal(size int) jsonValue {
	if size > jsonDoubleSize && size <= len(v.data) && jsonDoubleSize+DecimalBinarySize(v.data[jsonDoubleSize:size]) == size {
		return jsonValue{jsonDecimal, v.data[:size]}
	}
	return v
}

// sizeAt returns the number of bytes occupied by element i of n, which begins at offset at.
func (v jsonValue) sizeAt(i, n, at int) int {
	entries := v.data[jsonHeader:]
	if v.typ == JSONObject {
		entries = entries[n*jsonKeyEntry:]
	}
	for i++; i < n; i++ {
		if e := entries[i*jsonValueEntry:]; e[0] != JSONLiteral {
			return int(binary.LittleEndian.Uint32(e[1:])) - at
		}
	}
	return int(binary.LittleEndian.Uint32(v.data[4:])) - at
}

func (v jsonValue) decimal() Decimal {
	d, _, err := DecodeDecimalBinary(v.data[jsonDoubleSize:])
	if err != nil { // corrupt digits: fall back to the double
		d, _ = DecimalFromFloat64(math.Float64frombits(binary.LittleEndian.Uint64(v.data)))
	}
	return d
}

// compareJSONDecimals compares two numbers of which at least one is a decimal. A double is compared as the shortest decimal that
// parses back to it.
func compareJSONDecimals(x jsonValue, u uint64, y jsonValue, v uint64) int {
	a, okA := x.toDecimal(u)
	b, okB := y.toDecimal(v)
	switch {
	case !okA:
		return sign(int(math.Copysign(1, math.Float64frombits(u))))
	case !okB:
		return -sign(int(math.Copysign(1, math.Float64frombits(v))))
	}
	return a.Cmp(b)
}

// toDecimal converts a number, whose first eight bytes are bits, to a decimal. ok is false for a double outside the decimal range.
func (v jsonValue) toDecimal(bits uint64) (d Decimal, ok bool) {
	switch v.typ {
	case jsonDecimal:
		return v.decimal(), true
	case JSONInt64:
		return DecimalFromInt64(int64(bits)), true
	case JSONUint64:
		return DecimalFromUint64(bits), true
	}
	d, err := DecimalFromFloat64(math.Float64frombits(bits))
	return d, err == nil
}

// jsonTypeDecimal is MySQL's field type for decimals in opaque JSON values.
const jsonTypeDecimal = 246

// AppendJSONDatum appends a binary JSON value in the self-delimiting form that encoded datums need. A top-level decimal becomes an
// opaque value.
func AppendJSONDatum(dst, bin []byte) []byte {
	if len(bin) <= 1+jsonDoubleSize || bin[0] != JSONDouble {
		return append(dst, bin...)
	}
	return append(dst, JSONFromOpaque(jsonTypeDecimal, bin[1+jsonDoubleSize:])...)
}

// JSONFromDatum is the inverse of AppendJSONDatum. The result may alias bin.
func JSONFromDatum(bin []byte) []byte {
	v, err := openJSON(bin)
	if err != nil || v.typ != JSONOpaque {
		return bin
	}
	typ, digits, err := v.opaque()
	if err != nil || typ != jsonTypeDecimal {
		return bin
	}
	d, rest, err := DecodeDecimalBinary(digits)
	if err != nil || len(rest) > 0 {
		return bin
	}
	return JSONFromDecimal(d)
}
