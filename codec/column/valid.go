package column

import (
	mathbits "math/bits"

	"github.com/apache/arrow/go/v17/arrow/bitutil"
)

// gatherValidBits writes the validity bits of the given rows to dst, starting at bit at, and returns the number of NULLs. A row is
// NULL if it is negative or its bit in bits is clear; nil bits count as all set. It writes whole bytes and preserves the bits
// before at.
func gatherValidBits(dst []byte, at int, bits []byte, rows []int32) (nulls int) {
	if len(rows) == 0 {
		return 0
	}
	if at&7 == 0 && bits != nil && len(rows) >= 8 {
		whole := len(rows) &^ 7
		return gatherValidBytes(dst[at>>3:], bits, rows[:whole]) + gatherValidBits(dst, at+whole, bits, rows[whole:])
	}
	if head := -at & 7; bits != nil && len(rows) >= head+8 {
		return gatherValidBits(dst, at, bits, rows[:head]) + gatherValidBits(dst, at+head, bits, rows[head:])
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

// gatherValidBytes is gatherValidBits for whole bytes of dst and a source with NULLs.
func gatherValidBytes(dst, src []byte, rows []int32) (nulls int) {
	bit := func(r int32) byte {
		row := uint32(r &^ (r >> 31))
		return src[row>>3] >> (row & 7) & byte(uint32(^r)>>31)
	}
	for i := range dst[:len(rows)/8] {
		r := (*[8]int32)(rows[8*i:])
		b := bit(r[0]) | bit(r[1])<<1 | bit(r[2])<<2 | bit(r[3])<<3 | bit(r[4])<<4 | bit(r[5])<<5 | bit(r[6])<<6 | bit(r[7])<<7
		dst[i] = b
		nulls += mathbits.OnesCount8(^b)
	}
	return nulls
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
