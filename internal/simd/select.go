package simd

// The Select functions write to dst the rows that satisfy a predicate, and return that prefix of dst. They consider the rows in
// sel, or all rows if sel is nil. dst must have capacity for all considered rows, and may be sel itself. The scalar loops are
// branch-free, because predicates are unpredictable.

// SelectRange selects the rows with value-low <= width, in the unsigned arithmetic of T's size. With invert, it selects the others.
func SelectRange[T Integer](dst []int32, values []T, sel []int32, low, width T, invert bool) []int32 {
	if rows, ok := selectRangeVector(dst, values, sel, low, width, invert); ok {
		return rows
	}
	return selectRangeScalar(dst, values, sel, low, width, invert)
}

func selectRangeScalar[T Integer](dst []int32, values []T, sel []int32, low, width T, invert bool) []int32 {
	flip, k := b2i(invert), 0
	if sel == nil {
		dst = dst[:len(values)]
		for i, v := range values {
			dst[k] = int32(i)
			k += b2i(uint64(v-low) <= uint64(width)) ^ flip
		}
		return dst[:k]
	}
	dst = dst[:len(sel)]
	for _, i := range sel {
		dst[k] = i
		k += b2i(uint64(values[i]-low) <= uint64(width)) ^ flip
	}
	return dst[:k]
}

// SelectDifference is SelectRange for the 32-bit differences x[i]-y[i]. It compares two columns. y must be at least as long as x.
func SelectDifference(dst []int32, x, y []uint16, sel []int32, low, width uint32, invert bool) []int32 {
	y = y[:len(x)]
	if rows, ok := selectDifferenceVector(dst, x, y, sel, low, width, invert); ok {
		return rows
	}
	return selectDifferenceScalar(dst, x, y, sel, low, width, invert)
}

func selectDifferenceScalar(dst []int32, x, y []uint16, sel []int32, low, width uint32, invert bool) []int32 {
	flip, k := b2i(invert), 0
	if sel == nil {
		dst, y = dst[:len(x)], y[:len(x)]
		for i, v := range x {
			dst[k] = int32(i)
			k += b2i(uint32(v)-uint32(y[i])-low <= width) ^ flip
		}
		return dst[:k]
	}
	dst = dst[:len(sel)]
	for _, i := range sel {
		dst[k] = i
		k += b2i(uint32(x[i])-uint32(y[i])-low <= width) ^ flip
	}
	return dst[:k]
}

// CodeSet is a set of one-byte dictionary codes. The zero value is empty.
type CodeSet struct {
	bits  [32]byte  // for the vector code
	flags [256]byte // for the scalar code: 1 for a member
}

// Add adds a code to the set.
func (s *CodeSet) Add(code byte) {
	s.bits[code/8] |= 1 << (code % 8)
	s.flags[code] = 1
}

// SelectCodes selects the rows whose codes are in set.
func SelectCodes(dst []int32, codes []byte, sel []int32, set *CodeSet) []int32 {
	if rows, ok := selectCodesVector(dst, codes, sel, set); ok {
		return rows
	}
	return selectCodesScalar(dst, codes, sel, set)
}

func selectCodesScalar(dst []int32, codes []byte, sel []int32, set *CodeSet) []int32 {
	k := 0
	if sel == nil {
		dst = dst[:len(codes)]
		for i, code := range codes {
			dst[k] = int32(i)
			k += int(set.flags[code])
		}
		return dst[:k]
	}
	dst = dst[:len(sel)]
	for _, i := range sel {
		dst[k] = i
		k += int(set.flags[codes[i]])
	}
	return dst[:k]
}

// Members is a set of the integers from 0 to Span, as a bitmap. Bits must have more than Span bits.
type Members struct {
	Bits []uint64
	Span uint64
}

// SelectMembers selects the rows for which offset + value<<shift, modulo 2^64, is in set. With invert, it selects the others.
func SelectMembers[T Integer](dst []int32, values []T, sel []int32, set Members, offset uint64, shift int, invert bool) []int32 {
	if rows, ok := selectMembersVector(dst, values, sel, set, offset, shift, invert); ok {
		return rows
	}
	return selectMembersScalar(dst, values, sel, set, offset, shift, invert)
}

func selectMembersScalar[T Integer](
	dst []int32, values []T, sel []int32, set Members, offset uint64, shift int, invert bool,
) []int32 {
	flip, k := b2i(invert), 0
	if sel == nil {
		dst = dst[:len(values)]
		for i, v := range values {
			dst[k] = int32(i)
			k += set.bit(offset+uint64(v)<<(shift&63)) ^ flip
		}
		return dst[:k]
	}
	dst = dst[:len(sel)]
	for _, i := range sel {
		dst[k] = i
		k += set.bit(offset+uint64(values[i])<<(shift&63)) ^ flip
	}
	return dst[:k]
}

// bit returns 1 if at is in the set, and 0 otherwise.
func (m Members) bit(at uint64) int {
	inside := b2i(at <= m.Span)
	at &= uint64(-inside)
	return int(m.Bits[at/64]>>(at%64)) & inside
}

// SelectSetBits selects the rows in sel whose bits are set in bitmap, such as the rows that are not NULL. A nil sel is empty.
func SelectSetBits(dst []int32, bitmap []byte, sel []int32) []int32 {
	dst = dst[:len(sel)]
	read, written := selectSetBitsVector(dst, bitmap, sel)
	return dst[:written+len(selectSetBitsScalar(dst[written:], bitmap, sel[read:]))]
}

func selectSetBitsScalar(dst []int32, bitmap []byte, sel []int32) []int32 {
	k := 0
	for _, i := range sel {
		dst[k] = i
		k += int(bitmap[i>>3] >> (i & 7) & 1)
	}
	return dst[:k]
}
