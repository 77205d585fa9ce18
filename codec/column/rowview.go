package column

import (
	"unsafe"

	"github.com/apache/arrow/go/v17/arrow"
)

// RowView builds arrays that hold a single non-NULL row. It returns the same array again while the row stays at the same address,
// so a producer of one-row batches that reuses its buffers does not allocate. Batch states the lifetime of the array. The zero
// value is ready for use.
type RowView struct {
	array arrow.Array
	kind  Kind
	data  []byte
	ends  *int32
}

// Array returns an array that aliases data, the bytes of one value. ends are the two offsets of a value of kind Bytes.
func (v *RowView) Array(k Kind, data []byte, ends []int32) arrow.Array {
	sameData := len(data) == len(v.data) && unsafe.SliceData(data) == unsafe.SliceData(v.data)
	if v.array != nil && k == v.kind && sameData && unsafe.SliceData(ends) == v.ends {
		return v.array
	}
	v.kind, v.data, v.ends = k, data, unsafe.SliceData(ends)
	if k == Bytes {
		v.array = Binary(1, ends, data, nil, 0)
	} else {
		v.array = Primitive(k, 1, data, nil, 0)
	}
	return v.array
}

// Of returns the rows of b, as Builder.Array does.
func (v *RowView) Of(b *Builder) arrow.Array {
	if b.rows != 1 || b.nulls > 0 {
		return b.Array()
	}
	switch b.Kind {
	case Int64, Decimal64:
		return v.Array(b.Kind, arrow.Int64Traits.CastToBytes(b.I64), nil)
	case Uint64:
		return v.Array(b.Kind, arrow.Uint64Traits.CastToBytes(b.U64), nil)
	case Float64:
		return v.Array(b.Kind, arrow.Float64Traits.CastToBytes(b.F64), nil)
	case Decimal128:
		return v.Array(b.Kind, arrow.Decimal128Traits.CastToBytes(b.D128), nil)
	case Decimal256:
		return v.Array(b.Kind, arrow.Decimal256Traits.CastToBytes(b.D256), nil)
	}
	return v.Array(Bytes, b.Data, b.Ends)
}
