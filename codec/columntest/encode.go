// Package columntest builds encoded columns for tests.
package columntest

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// Encode encodes a column as a columnar replica would: integers in a narrow range become Packed, and a small set of short strings
// becomes Coded. Any other column is returned unchanged.
func Encode(a arrow.Array) arrow.Array {
	switch a := a.(type) {
	case *array.Int64:
		return pack(a, column.Int64, a.Int64Values())
	case *array.Uint64:
		return pack(a, column.Uint64, a.Uint64Values())
	case *array.Binary:
		return dictionaryEncode(a)
	}
	return a
}

func pack[T int64 | uint64](a arrow.Array, k column.Kind, values []T) arrow.Array {
	if len(values) == 0 {
		return a
	}
	low, high := slices.Min(values), slices.Max(values)
	if uint64(high)-uint64(low) > 255 {
		return a
	}
	if low == high {
		return column.NewPacked(k, len(values), uint64(low), 0, 0, nil, column.NullBits(a), a.NullN())
	}
	numbers := make([]byte, len(values))
	for i, v := range values {
		numbers[i] = byte(uint64(v) - uint64(low))
	}
	return column.NewPacked(k, len(values), uint64(low), 0, 1, numbers, column.NullBits(a), a.NullN())
}

func dictionaryEncode(a *array.Binary) arrow.Array {
	var codes, lengths, slots []byte
	known, size := map[string]byte{}, 0
	for i := range a.Len() {
		v := a.ValueString(i)
		c, ok := known[v]
		if !ok {
			if len(known) == column.EntriesMax || len(v) > column.SlotBytes {
				return a
			}
			c = byte(len(known))
			known[v], lengths = c, append(lengths, byte(len(v)))
			slots = append(slots, make([]byte, column.SlotBytes)...)
			copy(slots[int(c)*column.SlotBytes:], v)
		}
		codes, size = append(codes, c), size+len(v)
	}
	return column.NewCoded(codes, lengths, slots, size, column.NullBits(a), a.NullN())
}
