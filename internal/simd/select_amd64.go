//go:build !purego

package simd

import (
	"math"
	"unsafe"
)

// A vector selection has two steps. The first evaluates the predicate on all rows of the batch and writes a mask. The second turns
// the mask into row numbers, or filters the incoming selection by it.

// mask has one bit for each row of a batch.
type mask [maxRows / 8]byte

// maskBlock is the number of rows of which the mask routines need a multiple.
const maskBlock = 64

// maskedRows returns the number of leading rows, out of n, to evaluate with a mask routine, or 0 if the scalar code is faster. The
// routine evaluates unselected rows too, which pays if at least one row in sparsity is selected.
func maskedRows(n int, sel []int32, sparsity int) int {
	if !useAVX2 || n > maxRows || sel != nil && len(sel)*sparsity < n {
		return 0
	}
	return n &^ (maskBlock - 1)
}

// rows writes the result of a selection over n rows to dst. The mask covers the rows before masked. tail lists the matches among
// the other rows, relative to masked.
func (m *mask) rows(dst, sel []int32, n, masked int, tail []int32) []int32 {
	if sel != nil {
		for _, i := range tail {
			m[(masked+int(i))>>3] |= 1 << (i & 7)
		}
		return SelectSetBits(dst, m[:], sel)
	}
	dst = dst[:n]
	dst = dst[:expandMask(&dst[0], m, masked, &setBitPositions)]
	for _, i := range tail {
		dst = append(dst, int32(masked)+i)
	}
	return dst
}

// setBitPositions lists, for each byte, the positions of its set bits.
var setBitPositions = func() (table [256][8]byte) {
	for b := range table {
		positions := table[b][:0]
		for i := range byte(8) {
			if b>>i&1 != 0 {
				positions = append(positions, i)
			}
		}
	}
	return table
}()

// flipBits returns the value that a mask routine XORs with its result.
func flipBits(invert bool) uint32 { return uint32(-b2i(invert)) }

func selectRangeVector[T Integer](dst []int32, values []T, sel []int32, low, width T, invert bool) (rows []int32, ok bool) {
	n := maskedRows(len(values), sel, min(16, 32/int(unsafe.Sizeof(low))))
	if n == 0 {
		return nil, false
	}
	var m mask
	switch first := unsafe.Pointer(&values[0]); unsafe.Sizeof(low) {
	case 1:
		maskRange8(&m, first, n, uint64(low), uint64(width), flipBits(invert))
	case 2:
		maskRange16(&m, first, n, uint64(low), uint64(width), flipBits(invert))
	case 4:
		maskRange32(&m, first, n, uint64(low), uint64(width), flipBits(invert))
	default: // AVX2 compares 64-bit integers only as signed, and only for "greater than"
		maskGreater64(&m, first, n, uint64(low)^1<<63, uint64(width)^1<<63, flipBits(!invert))
	}
	var tail [maskBlock]int32
	return m.rows(dst, sel, len(values), n, selectRangeScalar(tail[:], values[n:], nil, low, width, invert)), true
}

func selectDifferenceVector(dst []int32, x, y []uint16, sel []int32, low, width uint32, invert bool) (rows []int32, ok bool) {
	n := maskedRows(len(x), sel, 8)
	if n == 0 {
		return nil, false
	}
	var m mask
	maskDifference(&m, &x[0], &y[0], n, uint64(low), uint64(width), flipBits(invert))
	var tail [maskBlock]int32
	return m.rows(dst, sel, len(x), n, selectDifferenceScalar(tail[:], x[n:], y[n:], nil, low, width, invert)), true
}

func selectCodesVector(dst []int32, codes []byte, sel []int32, set *CodeSet) (rows []int32, ok bool) {
	n := maskedRows(len(codes), sel, 12)
	if n == 0 {
		return nil, false
	}
	var m mask
	maskCodes(&m, &codes[0], n, &set.bits)
	var tail [maskBlock]int32
	return m.rows(dst, sel, len(codes), n, selectCodesScalar(tail[:], codes[n:], nil, set)), true
}

// probe is a membership test in 32-bit arithmetic: a value v is a member if v-low <= width and bit first+v-low of bits is set.
type probe struct {
	bits              *uint64
	lastWindow        uint32 // index of the last 32-bit word of bits at which 256 bits can be loaded
	low, width, first uint32
	flip              uint32
}

// windowWords is the number of words of a bitmap that fill a vector register.
const windowWords = 4

func selectMembersVector[T Integer](
	dst []int32, values []T, sel []int32, set Members, offset uint64, shift int, invert bool,
) (rows []int32, ok bool) {
	n, size := maskedRows(len(values), sel, 3), unsafe.Sizeof(T(0))
	if n == 0 || size == 8 || shift != 0 || set.Span > math.MaxUint32 {
		return nil, false
	}
	low, first := uint64(0), offset
	if offset > set.Span {
		low, first = -offset, 0
	}
	if low > math.MaxUint32 { // no value is within the span
		return nil, false
	}
	bits := set.Bits[:set.Span/64+1]
	var padded [windowWords]uint64
	if len(bits) < windowWords {
		copy(padded[:], bits)
		bits = padded[:]
	}
	p := probe{
		bits: &bits[0], lastWindow: uint32(2 * (len(bits) - windowWords)), flip: flipBits(invert),
		low: uint32(low), width: uint32(min(set.Span-first, math.MaxUint32-low)), first: uint32(first),
	}
	var m mask
	maskMembers(&m, unsafe.Pointer(&values[0]), n, int(size), &p)
	var tail [maskBlock]int32
	return m.rows(dst, sel, len(values), n, selectMembersScalar(tail[:], values[n:], nil, set, offset, 0, invert)), true
}

// selectSetBitsVector processes a prefix of sel. It returns the length of that prefix and the number of rows written to dst.
func selectSetBitsVector(dst []int32, bitmap []byte, sel []int32) (read, written int) {
	if !useAVX2 || len(bitmap) < 8*windowWords || len(bitmap) > math.MaxInt32/8 {
		return 0, 0
	}
	for len(sel)-read >= 8 {
		n := min(len(sel)-read, maxRows) &^ 7
		r, w := filterRows(&dst[written], &sel[read], n, &bitmap[0], len(bitmap), &setBitPositions)
		if read, written = read+r, written+w; r < n {
			break // a row is outside the bitmap; the scalar code panics
		}
	}
	return read, written
}

//go:noescape
func maskRange8(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)

//go:noescape
func maskRange16(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)

//go:noescape
func maskRange32(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)

//go:noescape
func maskGreater64(m *mask, values unsafe.Pointer, n int, low, width uint64, flip uint32)

//go:noescape
func maskDifference(m *mask, x, y *uint16, n int, low, width uint64, flip uint32)

//go:noescape
func maskCodes(m *mask, codes *byte, n int, set *[32]byte)

//go:noescape
func maskMembers(m *mask, values unsafe.Pointer, n, size int, p *probe)

//go:noescape
func expandMask(dst *int32, m *mask, n int, positions *[256][8]byte) (written int)

//go:noescape
func filterRows(dst, sel *int32, n int, bitmap *byte, size int, positions *[256][8]byte) (read, written int)
