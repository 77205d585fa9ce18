package agg

import (
	"encoding/binary"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
)

// A cell is a byte string that sorts by a key and carries a value of any type:
//
//	sort key | value | length of the value, 4 bytes big-endian
//
// No sort key is a prefix of another, so cells with equal keys sort by their values. The encodings depend only on the physical kind
// of a column and on its collation, not on a declared length or precision.

const signBit = 1 << 63

// orderedWord returns row i of a column of 64-bit values as a word with the same order.
func orderedWord(a arrow.Array, i int) uint64 {
	switch a := a.(type) {
	case *array.Int64:
		return uint64(a.Value(i)) ^ signBit
	case *array.Float64:
		return memcmp.FloatBits(a.Value(i))
	}
	return a.(*array.Uint64).Value(i)
}

// orderedWords is orderedWord for all rows, in the memory of words.
func orderedWords(words []uint64, a arrow.Array) []uint64 {
	words = resize(words, a.Len())
	switch a := a.(type) {
	case *array.Int64:
		for i, v := range a.Int64Values() {
			words[i] = uint64(v) ^ signBit
		}
	case *array.Float64:
		for i, v := range a.Float64Values() {
			words[i] = memcmp.FloatBits(v)
		}
	default:
		copy(words, a.(*array.Uint64).Uint64Values())
	}
	return words
}

// appendOrderedWord reverses orderedWord.
func appendOrderedWord(b *column.Builder, word uint64) {
	switch b.Kind {
	case column.Uint64:
		b.AppendUint64(word)
	case column.Float64:
		b.AppendFloat64(memcmp.FloatFromBits(word))
	default:
		b.AppendInt64(int64(word ^ signBit))
	}
}

// cellWidth returns the size of an encoded value of the kind, or 0 for strings.
func cellWidth(k column.Kind) int {
	switch k {
	case column.Bytes:
		return 0
	case column.Decimal128:
		return 16
	case column.Decimal256:
		return 32
	}
	return 8
}

// encodeValue appends row i of a, which is not NULL. The encoding preserves the order of all types but strings.
func encodeValue(dst []byte, a arrow.Array, i int) []byte {
	switch a := a.(type) {
	case *array.Binary:
		return append(dst, a.Value(i)...)
	case *array.Decimal128:
		v := a.Value(i)
		return memcmp.AppendUint64(memcmp.AppendInt64(dst, v.HighBits()), v.LowBits())
	case *array.Decimal256:
		words := a.Value(i).Array()
		dst = memcmp.AppendInt64(dst, int64(words[3]))
		return memcmp.AppendUint64(memcmp.AppendUint64(memcmp.AppendUint64(dst, words[2]), words[1]), words[0])
	}
	return memcmp.AppendUint64(dst, orderedWord(a, i))
}

// endCell appends row i of a as the value of the cell whose sort key is in dst.
func endCell(dst []byte, a arrow.Array, i int) []byte {
	key := len(dst)
	dst = encodeValue(dst, a, i)
	return binary.BigEndian.AppendUint32(dst, uint32(len(dst)-key))
}

// appendCellValue appends the value of a cell to b.
func appendCellValue(b *column.Builder, cell []byte) error {
	end := len(cell) - 4
	if end < 0 {
		return errDamagedState
	}
	size := int64(binary.BigEndian.Uint32(cell[end:]))
	if size > int64(end) {
		return errDamagedState
	}
	return appendEncodedValue(b, cell[end-int(size):end])
}

// appendEncodedValue reverses encodeValue.
func appendEncodedValue(b *column.Builder, v []byte) error {
	if b.Kind != column.Bytes && len(v) != cellWidth(b.Kind) {
		return errDamagedState
	}
	word := func(i int) uint64 { return binary.BigEndian.Uint64(v[8*i:]) }
	switch b.Kind {
	case column.Bytes:
		return appendString(b, v)
	case column.Decimal128:
		b.AppendDecimal128(decimal128.New(int64(word(0)^signBit), word(1)))
	case column.Decimal256:
		b.AppendDecimal256(decimal256.New(word(0)^signBit, word(1), word(2), word(3)))
	default:
		appendOrderedWord(b, word(0))
	}
	return nil
}

// sortKeyEncoder encodes the values of one type as sort keys. Values that compare equal have the same key.
type sortKeyEncoder struct {
	collator value.Collator // nil unless the type is a string
	weights  []byte
}

func newSortKeyEncoder(f *tipb.Expr, ft *tipb.FieldType) (e sortKeyEncoder, err error) {
	if ft.Tp == column.TypeJSON {
		return e, unsupported(f, "that compares JSON")
	}
	if column.KindOf(ft) == column.Bytes {
		e.collator, err = value.CollatorByID(ft.Collate)
	}
	return e, err
}

// appendKey appends the sort key of row i of a, which is not NULL.
func (e *sortKeyEncoder) appendKey(dst []byte, a arrow.Array, i int) []byte {
	if f, ok := a.(*array.Float64); ok && f.Value(i) == 0 { // also for -0
		return memcmp.AppendFloat64(dst, 0)
	}
	if e.collator == nil {
		return encodeValue(dst, a, i)
	}
	e.weights = e.collator.AppendKey(e.weights[:0], a.(*array.Binary).Value(i))
	return memcmp.AppendBytes(dst, e.weights)
}

// sameEncoding reports whether the encoded values of type a can be decoded as type b.
func sameEncoding(a, b *tipb.FieldType) bool {
	return column.KindOf(a) == column.KindOf(b) && scaleOf(a) == scaleOf(b)
}
