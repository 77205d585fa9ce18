package binlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Type bytes of MySQL's binary JSON. A container is small if all its offsets fit in 16 bits.
const (
	jsonSmallObject = 0x00
	jsonLargeObject = 0x01
	jsonSmallArray  = 0x02
	jsonLargeArray  = 0x03
	jsonLiteral     = 0x04
	jsonInt16       = 0x05
	jsonUint16      = 0x06
	jsonInt32       = 0x07
	jsonUint32      = 0x08
	jsonInt64       = 0x09
	jsonUint64      = 0x0a
	jsonDouble      = 0x0b
	jsonString      = 0x0c
	jsonOpaque      = 0x0f
)

var errJSON = errors.New("corrupt binary JSON in the change log")

// appendJSON appends a document in MySQL's binary format, preceded by its length.
//
//	document   type u8, value
//	container  count, size, key entries (offset, length u16), value entries (type u8, offset or inlined value), keys, values
//
// Counts, sizes and offsets take 2 bytes in small containers and 4 in large ones. Offsets are relative to the count. Keys are
// sorted by length, then by bytes.
func appendJSON(dst, doc []byte) ([]byte, error) {
	at := len(dst)
	root, err := value.OpenJSON(doc)
	if err != nil {
		return nil, err
	}
	dst, typ, err := appendJSONValue(append(dst, 0, 0, 0, 0, 0), root)
	if err != nil {
		return nil, err
	}
	dst[at+4] = typ
	binary.LittleEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
	return dst, nil
}

// appendJSONValue appends a value without its type byte, and returns that byte.
func appendJSONValue(dst []byte, v value.JSONCursor) ([]byte, byte, error) {
	if !v.IsContainer() {
		return appendJSONScalar(dst, v)
	}
	var elems []jsonElement
	start := len(dst)
	err := v.Elements(func(key []byte, value value.JSONCursor) (err error) {
		e := jsonElement{key: key, start: len(dst)}
		dst, e.typ, err = appendJSONValue(dst, value)
		e.end = len(dst)
		elems = append(elems, e)
		return err
	})
	if err != nil {
		return nil, 0, err
	}
	c := jsonContainer{object: v.Type() == value.JSONObject, width: 2}
	if c.object {
		slices.SortFunc(elems, func(a, b jsonElement) int {
			return cmp.Or(cmp.Compare(len(a.key), len(b.key)), bytes.Compare(a.key, b.key))
		})
	}
	if c.size(elems) > math.MaxUint16 {
		c.width = 4
	}
	end := len(dst)
	dst = c.append(dst, elems) // built after the elements, then moved over them
	return dst[:start+copy(dst[start:], dst[end:])], c.typ(), nil
}

// jsonElement is a container element whose value is already encoded at dst[start:end].
type jsonElement struct {
	key        []byte
	typ        byte
	start, end int
}

// jsonContainer describes the layout of an object or array.
type jsonContainer struct {
	object bool
	width  int // size in bytes of counts and offsets
}

func (c jsonContainer) typ() byte {
	typ := byte(jsonSmallArray)
	if c.object {
		typ = jsonSmallObject
	}
	if c.width == 4 {
		typ++
	}
	return typ
}

// headerSize returns the total length of the count, the size and the entries.
func (c jsonContainer) headerSize(elems []jsonElement) int {
	entry := 1 + c.width
	if c.object {
		entry += c.width + 2
	}
	return 2*c.width + len(elems)*entry
}

func (c jsonContainer) size(elems []jsonElement) int {
	n := c.headerSize(elems)
	for _, e := range elems {
		n += len(e.key)
		if !c.inlines(e.typ) {
			n += e.end - e.start
		}
	}
	return n
}

// inlines reports whether values of type typ are stored in their entry instead of at an offset.
func (c jsonContainer) inlines(typ byte) bool {
	return typ == jsonLiteral || typ == jsonInt16 || typ == jsonUint16 || c.width == 4 && (typ == jsonInt32 || typ == jsonUint32)
}

// append appends a container of elems, whose values are already in dst.
func (c jsonContainer) append(dst []byte, elems []jsonElement) []byte {
	at := c.headerSize(elems)
	dst = appendLittle(dst, uint64(len(elems)), c.width)
	dst = appendLittle(dst, uint64(c.size(elems)), c.width)
	if c.object {
		for _, e := range elems {
			dst = appendLittle(appendLittle(dst, uint64(at), c.width), uint64(len(e.key)), 2)
			at += len(e.key)
		}
	}
	for _, e := range elems {
		dst = append(dst, e.typ)
		if c.inlines(e.typ) {
			dst = appendLittle(dst, inlined(e.typ, dst[e.start:e.end]), c.width)
			continue
		}
		dst = appendLittle(dst, uint64(at), c.width)
		at += e.end - e.start
	}
	for _, e := range elems {
		dst = append(dst, e.key...)
	}
	for _, e := range elems {
		if !c.inlines(e.typ) {
			dst = append(dst, dst[e.start:e.end]...)
		}
	}
	return dst
}

// inlined returns an encoded value as its entry stores it. A 16-bit signed integer is sign-extended.
func inlined(typ byte, b []byte) uint64 {
	var v uint64
	for i, c := range b {
		v |= uint64(c) << (8 * i)
	}
	if typ == jsonInt16 {
		return uint64(int16(v))
	}
	return v
}

func appendJSONScalar(dst []byte, v value.JSONCursor) ([]byte, byte, error) {
	doc, err := v.Document()
	if err != nil {
		return nil, 0, err
	}
	if d, ok := value.DecimalOfJSON(doc); ok {
		digits := value.AppendDecimalBinary(nil, d, max(d.Precision(), 1), int(d.Scale))
		return appendOpaque(dst, column.TypeDecimal, digits), jsonOpaque, nil
	}
	typ, b := doc[0], doc[1:]
	switch typ {
	case value.JSONLiteral:
		if len(b) != 1 {
			return nil, 0, errJSON
		}
		return append(dst, b[0]), jsonLiteral, nil
	case value.JSONString:
		return append(dst, b...), jsonString, nil // both formats prefix the string with a varint length
	case value.JSONOpaque:
		if len(b) > 0 && b[0] == column.TypeVarString { // MySQL would print the bytes as text; it uses VARCHAR for binary strings
			dst, b = append(dst, column.TypeVarchar), b[1:]
		}
		return append(dst, b...), jsonOpaque, nil
	}
	if len(b) < 8 {
		return nil, 0, errJSON
	}
	n := binary.LittleEndian.Uint64(b)
	switch typ {
	case value.JSONInt64:
		dst, typ = appendJSONInt(dst, int64(n))
		return dst, typ, nil
	case value.JSONUint64:
		dst, typ = appendJSONUint(dst, n)
		return dst, typ, nil
	case value.JSONDouble:
		return binary.LittleEndian.AppendUint64(dst, n), jsonDouble, nil
	case value.JSONDuration:
		return appendPacked(dst, column.TypeDuration, packDuration(value.Duration(n))), jsonOpaque, nil
	case value.JSONDate, value.JSONDatetime, value.JSONTimestamp:
		kind := map[byte]byte{
			value.JSONDate: column.TypeDate, value.JSONDatetime: column.TypeDatetime, value.JSONTimestamp: column.TypeTimestamp,
		}[typ]
		return appendPacked(dst, kind, int64(value.TimeFromChunk(n))), jsonOpaque, nil
	}
	return nil, 0, errJSON
}

func appendJSONInt(dst []byte, n int64) ([]byte, byte) {
	switch {
	case n == int64(int16(n)):
		return appendLittle(dst, uint64(n), 2), jsonInt16
	case n == int64(int32(n)):
		return appendLittle(dst, uint64(n), 4), jsonInt32
	default:
		return appendLittle(dst, uint64(n), 8), jsonInt64
	}
}

func appendJSONUint(dst []byte, n uint64) ([]byte, byte) {
	switch {
	case n <= math.MaxUint16:
		return appendLittle(dst, n, 2), jsonUint16
	case n <= math.MaxUint32:
		return appendLittle(dst, n, 4), jsonUint32
	default:
		return appendLittle(dst, n, 8), jsonUint64
	}
}

// appendPacked appends a temporal value, which MySQL stores as a packed integer inside an opaque value.
func appendPacked(dst []byte, typ byte, packed int64) []byte {
	return appendOpaque(dst, typ, binary.LittleEndian.AppendUint64(nil, uint64(packed)))
}

func appendOpaque(dst []byte, typ byte, content []byte) []byte {
	return append(binary.AppendUvarint(append(dst, typ), uint64(len(content))), content...)
}
