package column

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
)

// MaxData is the number of bytes that the values of a Bytes column can have together: its offsets are 32 bits wide.
const MaxData = math.MaxInt32

// AppendRows appends the listed rows of a, a column of the same kind, in their order. rows == nil appends all of them.
// A negative row number gives NULL. The caller sees to it that a Bytes column stays below MaxData.
func (b *Builder) AppendRows(a arrow.Array, rows []int32) {
	switch e := a.(type) {
	case *Picked:
		if rows == nil {
			rows = identity(e.Len())
		}
		b.AppendRows(e.source, e.sourceRows(rows))
		return
	case Encoded:
		a = e.Plain(nil, nil)
	}
	if rows == nil && a.NullN() == 0 {
		b.appendAll(a)
		return
	}
	if rows == nil {
		rows = identity(a.Len())
	}
	switch a := a.(type) {
	case *array.Int64:
		b.I64 = appendPicked(b.I64, a.Int64Values(), rows)
	case *array.Uint64:
		b.U64 = appendPicked(b.U64, a.Uint64Values(), rows)
	case *array.Float64:
		b.F64 = appendPicked(b.F64, a.Float64Values(), rows)
	case *array.Decimal128:
		b.D128 = appendPicked(b.D128, a.Values(), rows)
	case *array.Decimal256:
		b.D256 = appendPicked(b.D256, a.Values(), rows)
	case *array.Binary:
		b.appendPickedBytes(a, rows)
	}
	b.appendValidity(NullBits(a), rows)
}

func (b *Builder) appendAll(a arrow.Array) {
	switch a := a.(type) {
	case *array.Int64:
		b.I64 = appendGrown(b.I64, a.Int64Values())
	case *array.Uint64:
		b.U64 = appendGrown(b.U64, a.Uint64Values())
	case *array.Float64:
		b.F64 = appendGrown(b.F64, a.Float64Values())
	case *array.Decimal128:
		b.D128 = appendGrown(b.D128, a.Values())
	case *array.Decimal256:
		b.D256 = appendGrown(b.D256, a.Values())
	case *array.Binary:
		base := int32(len(b.Data))
		offsets := a.ValueOffsets()
		b.Data = appendGrown(b.Data, a.ValueBytes())
		b.Ends = Grow(b.Ends, a.Len())
		for _, end := range offsets[min(1, len(offsets)):] {
			b.Ends = append(b.Ends, base+end-offsets[0])
		}
	}
	b.Appended(a.Len())
}

func appendPicked[T any](dst, in []T, rows []int32) []T {
	from := len(dst)
	dst = Grow(dst, len(rows))[:from+len(rows)]
	pickInto(dst[from:], in, rows)
	return dst
}

func (b *Builder) appendPickedBytes(a *array.Binary, rows []int32) {
	at, first, size := len(b.Data), len(b.Ends), gatheredSize(a, rows)
	b.Data, b.Ends = Grow(b.Data, size)[:at+size], Grow(b.Ends, len(rows))[:first+len(rows)]
	copyStrings(b.Data, at, b.Ends[first:], a, rows)
}

func anyNegative(rows []int32) bool {
	bits := int32(0)
	for ; len(rows) >= 8; rows = rows[8:] {
		bits |= rows[0] | rows[1] | rows[2] | rows[3] | rows[4] | rows[5] | rows[6] | rows[7]
	}
	for _, r := range rows {
		bits |= r
	}
	return bits < 0
}

// Bytes is the memory that the builder holds.
func (b *Builder) Bytes() int64 {
	n := 8*(cap(b.I64)+cap(b.U64)+cap(b.F64)) + 16*cap(b.D128) + 32*cap(b.D256) + 4*cap(b.Ends) + cap(b.Data) + cap(b.valid)
	return int64(n)
}
