package arrowtype

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

func vectorType(ft *tipb.FieldType) (arrow.DataType, convert) {
	n := column.Dimensions(ft)
	if n == 0 {
		t := arrow.ListOf(arrow.PrimitiveTypes.Float32)
		return t, lists(t)
	}
	t := arrow.FixedSizeListOf(int32(n), arrow.PrimitiveTypes.Float32)
	return t, fixedSizeLists(t)
}

// lists converts vectors of any dimensions.
func lists(t arrow.DataType) convert {
	return func(a arrow.Array) (arrow.Array, error) {
		in := a.(*array.Binary)
		ends := make([]int32, 1, in.Len()+1)
		elements := make([]byte, 0, len(in.ValueBytes()))
		for i := range in.Len() {
			if in.IsValid(i) {
				v := in.Value(i)
				elements = append(elements, v[:len(v)&^3]...)
			}
			ends = append(ends, int32(len(elements)/4))
		}
		return listArray(t, a, elements, memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(ends))), nil
	}
}

// fixedSizeLists converts vectors of one dimension. A NULL takes as much space as a vector.
func fixedSizeLists(t *arrow.FixedSizeListType) convert {
	width := 4 * int(t.Len())
	return func(a arrow.Array) (arrow.Array, error) {
		in := a.(*array.Binary)
		if in.Len()*width > column.MaxData {
			return nil, fmt.Errorf("the vectors of a batch exceed %d bytes", column.MaxData)
		}
		elements := make([]byte, in.Len()*width)
		for i := range in.Len() {
			if in.IsNull(i) {
				continue
			}
			if in.ValueLen(i) != width {
				return nil, fmt.Errorf("a VECTOR(%d) has %d bytes", t.Len(), in.ValueLen(i))
			}
			copy(elements[i*width:], in.Value(i))
		}
		return listArray(t, a, elements), nil
	}
}

// listArray returns lists of float32 with the length and the NULLs of a. Lists of a fixed size have no offsets.
func listArray(t arrow.DataType, a arrow.Array, elements []byte, offsets ...*memory.Buffer) arrow.Array {
	values := []*memory.Buffer{nil, memory.NewBufferBytes(elements)}
	child := array.NewData(arrow.PrimitiveTypes.Float32, len(elements)/4, values, nil, 0, 0)
	nulls := nullsOf(a)
	buffers := append([]*memory.Buffer{nulls.buffer()}, offsets...)
	return array.MakeFromData(array.NewData(t, a.Len(), buffers, []arrow.ArrayData{child}, nulls.count, 0))
}

// listBytes returns the size of the elements of lists of float32.
func listBytes(a array.ListLike) int64 {
	if a.Len() == 0 {
		return 0
	}
	start, _ := a.ValueOffsets(0)
	_, end := a.ValueOffsets(a.Len() - 1)
	return 4 * (end - start)
}
