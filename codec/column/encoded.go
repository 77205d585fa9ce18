package column

import (
	"encoding/binary"
	"encoding/json"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/internal/simd"
)

// Encoded is a column whose values are not materialized. Coded (dictionary encoding) and Packed (frame-of-reference encoding) are
// the compressed forms that columnar replicas store; operators compare, group and sum their codes directly. Picked is a deferred
// gather (late materialization).
//
// A batch contains encoded columns only if its consumer asked for them. All other consumers receive plain columns.
type Encoded interface {
	arrow.Array
	// Plain decodes the column into the Arrow array of its kind. The array is valid until buf is used again; if buf is nil, the
	// array owns its memory. sel is nil for all rows, or an ascending list of rows. The values of unlisted rows are unspecified.
	Plain(buf *Buffer, sel []int32) arrow.Array
}

// Plain decodes a if it is encoded and returns it unchanged otherwise. See Encoded.Plain.
func Plain(a arrow.Array, buf *Buffer, sel []int32) arrow.Array {
	if e, ok := a.(Encoded); ok {
		return e.Plain(buf, sel)
	}
	return a
}

// IsEncoded reports whether a is an encoded column.
func IsEncoded(a arrow.Array) bool {
	_, ok := a.(Encoded)
	return ok
}

// Buffer is reusable memory for decoding columns. A decoded array is valid until the next column is decoded into the same buffer.
// The zero value is ready for use. A nil *Buffer allocates new memory for each array.
type Buffer struct {
	words   []uint64
	offsets []int32
	data    []byte
}

func (b *Buffer) numbers(n int) []uint64 {
	if b == nil {
		return make([]uint64, n)
	}
	b.words = slices.Grow(b.words[:0], n)[:n]
	return b.words
}

// Ends returns space for the n+1 offsets of n strings. The first offset is 0.
func (b *Buffer) Ends(n int) []int32 {
	if b == nil {
		return make([]int32, n+1)
	}
	b.offsets = slices.Grow(b.offsets[:0], n+1)[:n+1]
	b.offsets[0] = 0
	return b.offsets
}

func (b *Buffer) bytes(n int) []byte {
	if b == nil {
		return make([]byte, n)
	}
	b.data = slices.Grow(b.data[:0], n)[:n]
	return b.data
}

// encoded is the common part of encoded columns. It implements arrow.Array; methods that need the values decode the column.
type encoded struct {
	kind  Kind
	rows  int
	valid []byte // nil: no NULLs
	nulls int
	self  Encoded
}

func (e *encoded) plain() arrow.Array { return e.self.Plain(nil, nil) }

func (e *encoded) DataType() arrow.DataType     { return ArrowType(e.kind) }
func (e *encoded) Len() int                     { return e.rows }
func (e *encoded) NullN() int                   { return e.nulls }
func (e *encoded) NullBitmapBytes() []byte      { return e.valid }
func (e *encoded) IsValid(i int) bool           { return IsValid(e.valid, i) }
func (e *encoded) IsNull(i int) bool            { return !e.IsValid(i) }
func (e *encoded) Retain()                      {}
func (e *encoded) Release()                     {}
func (e *encoded) String() string               { return e.plain().String() }
func (e *encoded) ValueStr(i int) string        { return e.plain().ValueStr(i) }
func (e *encoded) GetOneForMarshal(i int) any   { return e.plain().GetOneForMarshal(i) }
func (e *encoded) MarshalJSON() ([]byte, error) { return json.Marshal(e.plain()) }
func (e *encoded) Data() arrow.ArrayData        { return e.plain().Data() }

// Coded is a dictionary-encoded Bytes column: each row holds the index of a dictionary entry.
type Coded struct {
	encoded
	// Codes holds the dictionary index of each row. The code of a NULL is unspecified.
	Codes   []byte
	lengths []byte // length of each entry
	slots   []byte // the entries, each padded to SlotBytes
	data    int    // total length of all rows' strings
}

const (
	// SlotBytes is the size of a dictionary slot, and therefore the maximum length of an entry.
	SlotBytes = 32
	// EntriesMax is the maximum number of dictionary entries.
	EntriesMax = 256
)

// NewCoded returns a dictionary-encoded column. Each code must be less than len(lengths). slots holds the entries, each padded to
// SlotBytes. data is the total length of all rows' strings. The column aliases all slices.
func NewCoded(codes, lengths, slots []byte, data int, valid []byte, nulls int) *Coded {
	c := &Coded{Codes: codes, lengths: lengths, slots: slots, data: data}
	c.encoded = encoded{kind: Bytes, rows: len(codes), valid: valid, nulls: nulls}
	c.self = c
	return c
}

// Entries returns the number of dictionary entries.
func (c *Coded) Entries() int { return len(c.lengths) }

// Entry returns the dictionary entry for code.
func (c *Coded) Entry(code int) []byte {
	return c.slots[code*SlotBytes:][:c.lengths[code]:c.lengths[code]]
}

// Words returns the dictionary as a column.
func (c *Coded) Words() arrow.Array {
	offsets, data := make([]int32, 1, len(c.lengths)+1), []byte(nil)
	for code := range c.lengths {
		data = append(data, c.Entry(code)...)
		offsets = append(offsets, int32(len(data)))
	}
	return Binary(len(c.lengths), offsets, data, nil, 0)
}

// Plain implements Encoded.
func (c *Coded) Plain(buf *Buffer, sel []int32) arrow.Array {
	if c.data == c.rows && !slices.ContainsFunc(c.lengths, func(n byte) bool { return n != 1 }) && c.rows <= BatchSize {
		data := buf.bytes(c.rows)
		var letters [EntriesMax]byte
		for i := range c.lengths {
			letters[i] = c.slots[i*SlotBytes]
		}
		for i, code := range c.Codes {
			data[i] = letters[code]
		}
		return Binary(c.rows, Ascending(c.rows+1), data, c.valid, c.nulls)
	}
	offsets, data := buf.Ends(c.rows), buf.bytes(c.data+SlotBytes)
	if sel != nil && sparseDecodeCost*len(sel) < c.rows {
		n := c.decodeSelected(offsets, data, sel)
		return Binary(c.rows, offsets, data[:n:n], c.valid, c.nulls)
	}
	c.decodeAll(offsets, data)
	return Binary(c.rows, offsets, data[:c.data:c.data], c.valid, c.nulls)
}

// decodeAll writes the strings of all rows. It copies a whole slot for each row, and the next row overwrites the padding, so data
// needs SlotBytes of spare space at its end.
func (c *Coded) decodeAll(offsets []int32, data []byte) {
	at := 0
	for i, code := range c.Codes {
		copySlot((*[SlotBytes]byte)(data[at:]), (*[SlotBytes]byte)(c.slots[int(code)*SlotBytes:]))
		at += int(c.lengths[code])
		offsets[i+1] = int32(at)
	}
}

// decodeSelected is decodeAll for the rows in sel, which is ascending. Other rows become empty strings. It returns the total
// length.
func (c *Coded) decodeSelected(offsets []int32, data []byte, sel []int32) (size int) {
	from := 0
	for _, r := range sel {
		fillOffsets(offsets[from:], int(r)+1-from, int32(size))
		code := int(c.Codes[r])
		copySlot((*[SlotBytes]byte)(data[size:]), (*[SlotBytes]byte)(c.slots[code*SlotBytes:]))
		size += int(c.lengths[code])
		from = int(r) + 1
	}
	fillOffsets(offsets[from:], len(offsets)-from, int32(size))
	return size
}

// fillOffsets sets the first n offsets to v. It writes eight at a time, so it may overwrite up to seven more.
func fillOffsets(offsets []int32, n int, v int32) {
	eight := [8]int32{v, v, v, v, v, v, v, v}
	for ; n > 0 && len(offsets) >= len(eight); n -= len(eight) {
		*(*[8]int32)(offsets) = eight
		offsets = offsets[len(eight):]
	}
	for i := range n {
		offsets[i] = v
	}
}

// copySlot copies eight bytes at a time, because a memmove call per row would cost more than the copy.
func copySlot(dst, src *[SlotBytes]byte) {
	binary.LittleEndian.PutUint64(dst[0:], binary.LittleEndian.Uint64(src[0:]))
	binary.LittleEndian.PutUint64(dst[8:], binary.LittleEndian.Uint64(src[8:]))
	binary.LittleEndian.PutUint64(dst[16:], binary.LittleEndian.Uint64(src[16:]))
	binary.LittleEndian.PutUint64(dst[24:], binary.LittleEndian.Uint64(src[24:]))
}

// Packed is a frame-of-reference-encoded column of integers, times or 64-bit decimals. Each row stores a number of Width bytes, and
// its value is Base + number<<Shift, modulo 2^64. Width is 1, 2 or 4, or 0 if all values are equal. No value is less than Base in
// the sort order of the column's kind.
type Packed struct {
	encoded
	Base    uint64
	Shift   int
	Width   int
	Numbers []byte // little-endian
}

// NewPacked returns a column of kind Int64, Uint64 or Decimal64. It aliases numbers and valid. numbers must be aligned to width
// bytes.
func NewPacked(k Kind, rows int, base uint64, shift, width int, numbers, valid []byte, nulls int) *Packed {
	p := &Packed{Base: base, Shift: shift & 63, Width: width, Numbers: numbers}
	p.encoded = encoded{kind: k, rows: rows, valid: valid, nulls: nulls}
	p.self = p
	return p
}

// sparseDecodeCost is the cost of decoding one selected row, relative to the cost per row of decoding the whole column.
const sparseDecodeCost = 4

// sparseUnpackCost is sparseDecodeCost for packed columns.
func sparseUnpackCost() int {
	if simd.Accelerated() {
		return 2 * sparseDecodeCost
	}
	return sparseDecodeCost
}

// Plain implements Encoded.
func (p *Packed) Plain(buf *Buffer, sel []int32) arrow.Array {
	values := buf.numbers(p.rows)
	if sel != nil && sparseUnpackCost()*len(sel) < p.rows && p.Width > 0 {
		p.unpackSelected(values, sel)
	} else {
		Unpack(values, p.Numbers, p.Width, p.Base, p.Shift)
	}
	return Primitive(p.kind, p.rows, arrow.Uint64Traits.CastToBytes(values), p.valid, p.nulls)
}

func (p *Packed) unpackSelected(dst []uint64, sel []int32) {
	switch p.Width {
	case 1:
		widenSelected(dst, p.Numbers, p, sel)
	case 2:
		widenSelected(dst, arrow.Uint16Traits.CastFromBytes(p.Numbers), p, sel)
	default:
		widenSelected(dst, arrow.Uint32Traits.CastFromBytes(p.Numbers), p, sel)
	}
}

func widenSelected[S uint8 | uint16 | uint32](dst []uint64, src []S, p *Packed, sel []int32) {
	for _, r := range sel {
		dst[r] = p.Base + uint64(src[r])<<(p.Shift&63)
	}
}

// Unpack fills dst with base + number<<shift for each number in packed. A number has width bytes.
func Unpack[D int32 | uint64](dst []D, packed []byte, width int, base D, shift int) {
	switch width {
	case 0:
		for i := range dst {
			dst[i] = base
		}
	case 1:
		simd.Widen(dst, packed, base, shift)
	case 2:
		simd.Widen(dst, arrow.Uint16Traits.CastFromBytes(packed), base, shift)
	default:
		simd.Widen(dst, arrow.Uint32Traits.CastFromBytes(packed), base, shift)
	}
}

// IsSigned reports whether the values and Base are signed.
func (p *Packed) IsSigned() bool { return p.kind != Uint64 }

// SumNumbers returns the sum of the stored numbers, without Base and Shift, of the rows in sel, or of all rows if sel is nil. A
// column has fewer than 2^32 rows, so the sum cannot overflow.
func (p *Packed) SumNumbers(sel []int32) uint64 {
	switch p.Width {
	case 0:
		return 0
	case 1:
		return sumRows(p.Numbers[:p.rows], sel)
	case 2:
		return sumRows(arrow.Uint16Traits.CastFromBytes(p.Numbers)[:p.rows], sel)
	}
	return sumRows(arrow.Uint32Traits.CastFromBytes(p.Numbers)[:p.rows], sel)
}

func sumRows[S uint8 | uint16 | uint32](numbers []S, sel []int32) (sum uint64) {
	if sel == nil {
		return simd.Sum(numbers)
	}
	for _, r := range sel {
		sum += uint64(numbers[r])
	}
	return sum
}

// SmallCodes returns a as one-byte codes that are all less than n. ok is false if a has no such representation. Equal codes mean
// equal values. The codes of NULLs are unspecified.
func SmallCodes(a arrow.Array) (codes []byte, n int, ok bool) {
	switch a := a.(type) {
	case *Coded:
		return a.Codes, a.Entries(), true
	case *Packed:
		switch {
		case a.Width == 1:
			return a.Numbers[:a.rows], EntriesMax, true
		case a.Width == 0 && a.rows <= BatchSize:
			return zeroCodes[:a.rows], 1, true
		}
	}
	return nil, 0, false
}

var zeroCodes [BatchSize]byte

// Take is Gather for columns that may be encoded. The result is a plain column.
func Take(a arrow.Array, rows []int32) arrow.Array {
	switch a := a.(type) {
	case *Coded:
		return a.gather(rows)
	case *Packed:
		return Gather(a.Plain(nil, nil), rows)
	case *Picked:
		return Take(a.source, a.sourceRows(rows))
	}
	return Gather(a, rows)
}

func (c *Coded) gather(rows []int32) arrow.Array {
	valid, nulls := gatherValid(c, rows)
	ends, data := make([]int32, 1, len(rows)+1), make([]byte, 0, len(rows)*(c.data/max(c.rows, 1)+1))
	for _, r := range rows {
		if r >= 0 && c.IsValid(int(r)) {
			data = append(data, c.Entry(int(c.Codes[r]))...)
		}
		ends = append(ends, int32(len(data)))
	}
	return Binary(len(rows), ends, data, valid, nulls)
}
