package column

import (
	"github.com/apache/arrow/go/v17/arrow/bitutil"
)

// gatherValidBits writes the validity bits of the given rows to dst, starting at bit at, and returns the number of NULLs. A row is
// NULL if it is negative or its bit in bits is clear; nil bits count as all set. It writes whole bytes and preserves the bits
// before at.
func gatherValidBits(dst []byte, at int, bits []byte, rows []int32) (nulls int) {
	if len(rows) == 0 {
		return 0
	}
	acc := uint32(dst[at>>3]) & (1<<(at&7) - 1)
	valid := 0
	for _, r := range rows {
		bit := uint32(^r) >> 31
		if bits != nil {
			row := r &^ (r >> 31) // 0 for a negative row
			bit &= uint32(bits[row>>3]) >> (row & 7)
		}
		valid += int(bit)
		acc |= bit << (at & 7)
		if at++; at&7 == 0 {
			dst[at>>3-1], acc = byte(acc), 0
		}
	}
	if at&7 != 0 {
		dst[at>>3] = byte(acc)
	}
	return len(rows) - valid
}

// allValid reports whether none of the given rows is NULL.
func allValid(bits []byte, rows []int32) bool {
	if bits == nil {
		return !anyNegative(rows)
	}
	for _, r := range rows {
		if r < 0 || !bitutil.BitIsSet(bits, int(r)) {
			return false
		}
	}
	return true
}

// appendValidity updates the row count and the validity bitmap for rows whose values (or NULL placeholders) are appended. A
// negative row is NULL. bits is the validity bitmap of the source column, or nil if that has no NULLs.
func (b *Builder) appendValidity(bits []byte, rows []int32) {
	if b.nulls == 0 {
		if allValid(bits, rows) {
			b.rows += len(rows)
			return
		}
		b.initValidity()
	}
	b.growValid(b.rows + len(rows))
	b.nulls += gatherValidBits(b.valid, b.rows, bits, rows)
	b.rows += len(rows)
}

// initValidity creates the validity bitmap when the builder receives its first NULL.
func (b *Builder) initValidity() {
	b.valid = b.valid[:0]
	b.growValid(b.rows + 1)
	bitutil.SetBitsTo(b.valid, 0, int64(b.rows), true)
}
