package column

import (
	"bytes"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/scree-db/scree/internal/simd"
)

// Compact returns a dense copy of the selected rows that lives as long as the caller wants.
func Compact(b Batch) Batch {
	out := Batch{Cols: make([]arrow.Array, len(b.Cols)), Rows: b.Len()}
	for i, c := range b.Cols {
		if b.Sel == nil {
			out.Cols[i] = clone(c)
		} else {
			out.Cols[i] = Gather(c, b.Sel)
		}
	}
	return out
}

// clone copies all of a.
func clone(a arrow.Array) arrow.Array {
	rows, in := a.Len(), a.Data().Buffers()
	copied := func(i, size int) []byte { return bytes.Clone(in[i].Bytes()[:size]) }
	var valid *memory.Buffer
	if a.NullN() > 0 {
		valid = memory.NewBufferBytes(copied(0, int(bitutil.BytesForBits(int64(rows)))))
	}
	switch a := a.(type) {
	case *array.Binary:
		if rows == 0 {
			return Binary(0, []int32{0}, nil, nil, 0)
		}
		offsets := a.ValueOffsets()
		if offsets[0] != 0 {
			panic("column: sliced binary array")
		}
		return newBinary(rows, a.NullN(), valid, copied(1, arrow.Int32Traits.BytesRequired(rows+1)), bytes.Clone(a.ValueBytes()))
	case *array.Int64:
		return fromBuffers(Int64, rows, a.NullN(), valid, copied(1, 8*rows))
	case *array.Uint64:
		return fromBuffers(Uint64, rows, a.NullN(), valid, copied(1, 8*rows))
	}
	buffers := []*memory.Buffer{valid, memory.NewBufferBytes(copied(1, rows*a.DataType().(arrow.FixedWidthDataType).Bytes()))}
	return array.MakeFromData(array.NewData(a.DataType(), rows, buffers, nil, a.NullN(), 0))
}

// identity is the rows 0, 1, 2 ... as many as n. Nobody writes to them.
func identity(n int) []int32 { return rowsBetween(0, int32(n)) }

// rowsBetween is the rows from one on, without the last.
func rowsBetween(from, to int32) []int32 {
	if int(to) <= len(ascending) {
		return ascending[from:to:to]
	}
	rows := make([]int32, to-from)
	for i := range rows {
		rows[i] = from + int32(i)
	}
	return rows
}

// Gather copies the listed rows of a, in their order and as often as listed, into a new array. A negative row number
// gives NULL (the unmatched side of an outer join).
func Gather(a arrow.Array, rows []int32) arrow.Array {
	valid, nulls := gatherValid(a, rows)
	switch a := a.(type) {
	case *array.Int64:
		return Primitive(Int64, len(rows), arrow.Int64Traits.CastToBytes(pick(a.Int64Values(), rows)), valid, nulls)
	case *array.Uint64:
		return Primitive(Uint64, len(rows), arrow.Uint64Traits.CastToBytes(pick(a.Uint64Values(), rows)), valid, nulls)
	case *array.Float64:
		return Primitive(Float64, len(rows), arrow.Float64Traits.CastToBytes(pick(a.Float64Values(), rows)), valid, nulls)
	case *array.Decimal128:
		return Primitive(Decimal128, len(rows), arrow.Decimal128Traits.CastToBytes(pick(a.Values(), rows)), valid, nulls)
	case *array.Decimal256:
		return Primitive(Decimal256, len(rows), arrow.Decimal256Traits.CastToBytes(pick(a.Values(), rows)), valid, nulls)
	case *array.Binary:
		return gatherBytes(a, rows, valid, nulls)
	default:
		panic("column: no such physical type " + a.DataType().String())
	}
}

func pick[T any](in []T, rows []int32) []T {
	out := make([]T, len(rows))
	pickInto(out, in, rows)
	return out
}

// pickInto copies the listed values of in to out. A negative row yields the zero value.
func pickInto[T any](out, in []T, rows []int32) {
	for len(rows) > 0 {
		piece := rows[:min(len(rows), simd.PrefetchRows)]
		simd.Prefetch(in, piece)
		to := out[:len(piece)]
		for i, r := range piece {
			var v T
			if r >= 0 {
				v = in[r]
			}
			to[i] = v
		}
		out, rows = out[len(piece):], rows[len(piece):]
	}
}

func gatherBytes(a *array.Binary, rows []int32, valid []byte, nulls int) arrow.Array {
	out, ends := make([]byte, gatheredSize(a, rows)), make([]int32, len(rows)+1)
	copyStrings(out, 0, ends[1:], a, rows)
	return Binary(len(rows), ends, out, valid, nulls)
}

func gatherValid(a arrow.Array, rows []int32) (valid []byte, nulls int) {
	bits := NullBits(a)
	if allValid(bits, rows) {
		return nil, 0
	}
	valid = make([]byte, bitutil.BytesForBits(int64(len(rows))))
	return valid, gatherValidBits(valid, 0, bits, rows)
}
