package replica

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Type bytes of MySQL's binary JSON.
const (
	jsonSmallObject = iota
	jsonLargeObject
	jsonSmallArray
	jsonLargeArray
	jsonLiteral
	jsonInt16
	jsonUint16
	jsonInt32
	jsonUint32
	jsonInt64
	jsonUint64
	jsonDouble
	jsonString
	jsonOpaque = 0x0f
)

var errJSON = errors.New("invalid binary JSON")

// convertJSON converts a document from MySQL's binary format to Scree's. Unlike a conversion through text, it preserves decimals,
// temporal values and binary strings.
func convertJSON(doc []byte) ([]byte, error) {
	if len(doc) == 0 { // a NOT NULL column that was given no value
		return value.JSONNull(), nil
	}
	return convertJSONValue(doc[0], doc[1:], 0)
}

// jsonScalarSize has the sizes of the scalars with a fixed size.
var jsonScalarSize = map[byte]int{
	jsonLiteral: 1, jsonInt16: 2, jsonUint16: 2, jsonInt32: 4, jsonUint32: 4, jsonInt64: 8, jsonUint64: 8, jsonDouble: 8,
}

// convertJSONValue converts the value at the start of b.
func convertJSONValue(typ byte, b []byte, depth int) ([]byte, error) {
	switch typ {
	case jsonSmallObject, jsonLargeObject, jsonSmallArray, jsonLargeArray:
		return convertJSONContainer(typ, b, depth)
	case jsonString:
		text, err := lengthPrefixed(b)
		return value.JSONFromString(text), err
	case jsonOpaque:
		return convertJSONOpaque(b)
	}
	size := jsonScalarSize[typ]
	if size == 0 || len(b) < size {
		return nil, errJSON
	}
	n := littleEndian(b[:size])
	switch typ {
	case jsonLiteral:
		if n == 0 {
			return value.JSONNull(), nil
		}
		return value.JSONFromBool(n == 1), nil
	case jsonInt16, jsonInt32, jsonInt64:
		shift := 64 - 8*size
		return value.JSONFromInt64(int64(n) << shift >> shift), nil
	case jsonDouble:
		return value.JSONFromFloat64(math.Float64frombits(n)), nil
	}
	return value.JSONFromUint64(n), nil
}

// convertJSONContainer converts an object or an array:
//
//	count, size, key entries (offset, length u16), value entries (type u8, offset or inlined value), keys, values
func convertJSONContainer(typ byte, b []byte, depth int) ([]byte, error) {
	width, keyEntry := uint64(2), uint64(0) // width is the size of counts and offsets
	if typ == jsonLargeObject || typ == jsonLargeArray {
		width = 4
	}
	if typ == jsonSmallObject || typ == jsonLargeObject {
		keyEntry = width + 2
	}
	if depth >= value.MaxJSONDepth || uint64(len(b)) < 2*width {
		return nil, errJSON
	}
	count, size := littleEndian(b[:width]), littleEndian(b[width:2*width])
	header := 2*width + count*(keyEntry+1+width)
	if header > size || size > uint64(len(b)) {
		return nil, errJSON
	}
	keys, entries := b[2*width:], b[2*width+count*keyEntry:]
	elems := make([][]byte, count)
	for i := range elems {
		elemType, data := entries[0], entries[1:1+width]
		entries = entries[1+width:]
		if n := jsonScalarSize[elemType]; n == 0 || uint64(n) > width {
			at := littleEndian(data)
			if at < header || at > size {
				return nil, errJSON
			}
			data = b[at:size]
		}
		var err error
		if elems[i], err = convertJSONValue(elemType, data, depth+1); err != nil {
			return nil, err
		}
	}
	if keyEntry == 0 {
		return value.JSONArrayOf(elems)
	}
	members := make([]value.JSONMember, count)
	for i := range members {
		at, n := littleEndian(keys[:width]), littleEndian(keys[width:keyEntry])
		if at+n > size {
			return nil, errJSON
		}
		members[i], keys = value.JSONMember{Key: b[at : at+n], Value: elems[i]}, keys[keyEntry:]
	}
	return value.JSONObjectOf(members)
}

// convertJSONOpaque converts a value that is stored as its MySQL type, its length and its bytes.
func convertJSONOpaque(b []byte) ([]byte, error) {
	if len(b) == 0 {
		return nil, errJSON
	}
	typ := b[0]
	content, err := lengthPrefixed(b[1:])
	if err != nil {
		return nil, err
	}
	switch typ {
	case column.TypeDecimal:
		d, _, err := value.DecodeDecimalBinary(content)
		return value.JSONFromDecimal(d), err
	case column.TypeDate, column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		if len(content) != 8 {
			return nil, errJSON
		}
		packed := littleEndian(content)
		if typ == column.TypeDuration {
			return value.JSONFromDuration(unpackDuration(int64(packed)), value.MaxFsp), nil
		}
		return value.JSONFromTime(value.Time(packed), typ, value.MaxFsp), nil
	}
	return value.JSONFromOpaque(typ, content), nil
}

// unpackDuration converts MySQL's packed TIME: hours, 6 bits each of minutes and seconds, and 24 bits of microseconds.
func unpackDuration(packed int64) value.Duration {
	if packed < 0 {
		return -unpackDuration(-packed & math.MaxInt64)
	}
	clock, micros := packed>>24, packed&(1<<24-1)
	seconds := clock>>12*3600 + clock>>6&63*60 + clock&63
	return value.Duration(seconds*int64(time.Second) + micros*int64(time.Microsecond))
}

func lengthPrefixed(b []byte) ([]byte, error) {
	n, used := binary.Uvarint(b)
	if used <= 0 || n > uint64(len(b)-used) {
		return nil, errJSON
	}
	return b[used : used+int(n)], nil
}

func littleEndian(b []byte) (n uint64) {
	for i, c := range b {
		n |= uint64(c) << (8 * i)
	}
	return n
}
