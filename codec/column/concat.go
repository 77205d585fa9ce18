package column

import (
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"

	"github.com/scree-db/scree/internal/invariants"
)

// Uninitialized returns n elements with arbitrary values. T must contain no pointers. It is for large arrays that several
// goroutines fill: make would first clear all of the memory on one.
func Uninitialized[T any](n int) []T {
	const pageBytes = 8 << 10 // larger allocations are aligned for any type
	size := n * int(unsafe.Sizeof(*new(T)))
	if size < pageBytes {
		return make([]T, n)
	}
	var b strings.Builder // the standard library's only allocation that is not cleared
	b.Grow(size)
	b.WriteByte(0)
	data := unsafe.StringData(b.String())
	if invariants.Enabled {
		invariants.Poison(unsafe.Slice(data, size))
	}
	return unsafe.Slice((*T)(unsafe.Pointer(data)), n)
}

// Concatenation is one column that is being made of many. Its parts may be copied concurrently.
type Concatenation struct {
	kind        Kind
	parts       []arrow.Array
	rows, bytes []int // before each part, and of all
	values      []byte
	offsets     []int32 // of strings
}

// NewConcatenation allocates a column for parts, which are plain columns of one kind.
// Their strings must not exceed MaxData.
func NewConcatenation(k Kind, parts []arrow.Array) *Concatenation {
	c := &Concatenation{kind: k, parts: parts, rows: make([]int, len(parts)+1), bytes: make([]int, len(parts)+1)}
	for i, a := range parts {
		c.rows[i+1], c.bytes[i+1] = c.rows[i]+a.Len(), c.bytes[i]+len(valueBytes(a))
	}
	if k == Bytes {
		c.offsets = Uninitialized[int32](c.rows[len(parts)] + 1)
		c.offsets[0] = 0
	}
	size := c.bytes[len(parts)]
	c.values = arrow.Uint64Traits.CastToBytes(Uninitialized[uint64](size/8 + 1))[:size]
	return c
}

// valueBytes returns the memory of the values of a plain column.
func valueBytes(a arrow.Array) []byte {
	if a.Len() == 0 {
		return nil
	}
	if s, ok := a.(*array.Binary); ok {
		return s.ValueBytes()
	}
	width := a.DataType().(arrow.FixedWidthDataType).Bytes()
	return a.Data().Buffers()[1].Bytes()[width*a.Data().Offset():][:width*a.Len()]
}

// Copy copies the values of part i.
func (c *Concatenation) Copy(i int) {
	copy(c.values[c.bytes[i]:], valueBytes(c.parts[i]))
	if s, ok := c.parts[i].(*array.Binary); ok && s.Len() > 0 {
		offsets := s.ValueOffsets()
		ends, shift := c.offsets[c.rows[i]+1:][:s.Len()], int32(c.bytes[i])-offsets[0]
		for r, end := range offsets[1:] {
			ends[r] = end + shift
		}
	}
}

// Array returns the column, once all parts have been copied.
func (c *Concatenation) Array() arrow.Array {
	var valid []byte
	rows, nulls := c.rows[len(c.parts)], 0
	for i, a := range c.parts {
		if a.NullN() == 0 {
			continue
		}
		if valid == nil {
			valid = make([]byte, bitutil.BytesForBits(int64(rows)))
			bitutil.SetBitsTo(valid, 0, int64(rows), true)
		}
		bitutil.CopyBitmap(a.NullBitmapBytes(), a.Data().Offset(), a.Len(), valid, c.rows[i])
		nulls += a.NullN()
	}
	if c.kind == Bytes {
		return Binary(rows, c.offsets, c.values, valid, nulls)
	}
	return Primitive(c.kind, rows, c.values, valid, nulls)
}
