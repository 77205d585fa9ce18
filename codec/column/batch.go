package column

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
)

// Batch is a set of columns of equal length and the rows among them that count.
//
// Invariants: every column has Rows values and Offset 0; Sel, when not nil, lists physical row numbers in ascending
// order. What a column holds at an unselected row is undefined. The receiver of a batch must not change it. Columns are
// Encoded only if the receiver has asked for that.
//
// # Lifetime
//
// An array is valid until its producer is called again or closed. That holds for the batches of operators, the results of
// expressions, and the arrays of a Builder, Buffer or RowView. A consumer that needs the values longer copies them with Compact,
// unless the producer declares them lasting. Afterwards the producer may overwrite the memory, and may return the same array
// with other values. Neither the identity nor the address of an array is therefore a cache key: a cache keys on values, or on a
// SourceKey.
type Batch struct {
	Cols []arrow.Array
	// Sel lists the selected rows; nil selects all of them.
	Sel []int32
	// Rows is the physical number of rows, also where there are no columns.
	Rows int
}

// BatchSize is the number of rows that producers aim at.
const BatchSize = 4096

// Len is the number of selected rows.
func (b Batch) Len() int {
	if b.Sel != nil {
		return len(b.Sel)
	}
	return b.Rows
}

// Row maps the i-th selected row to its physical number.
func (b Batch) Row(i int) int {
	if b.Sel != nil {
		return int(b.Sel[i])
	}
	return i
}

// NullBits is the validity bitmap of a column (bit 1 = not NULL), or nil where it has no NULLs.
func NullBits(a arrow.Array) []byte {
	if a.NullN() == 0 {
		return nil
	}
	return a.NullBitmapBytes()
}

// IsValid reports whether row i is not NULL in a bitmap from NullBits.
func IsValid(bits []byte, i int) bool { return bits == nil || bitutil.BitIsSet(bits, i) }

// Size is the memory of b's columns in bytes.
func Size(b Batch) int64 {
	var n int64
	for _, c := range b.Cols {
		n += SizeOf(c)
	}
	return n
}

// SizeOf is the memory of a column in bytes.
func SizeOf(a arrow.Array) (n int64) {
	switch a := a.(type) {
	case *Coded:
		return int64(len(a.Codes) + len(a.valid))
	case *Packed:
		return int64(len(a.Numbers) + len(a.valid))
	case *Picked:
		return int64(4*len(a.rows) + len(a.valid))
	}
	for _, buf := range a.Data().Buffers() {
		if buf != nil {
			n += int64(buf.Len())
		}
	}
	return n
}
