package simd

import "encoding/binary"

// Symbols maps one-byte codes to strings of up to 8 bytes.
type Symbols struct {
	Values  [256]uint64 // little-endian
	Lengths [256]uint8  // at most 8
}

// Escape is the code that ExpandSymbols leaves to its caller.
const Escape = 255

// SymbolRoom is the space in dst that ExpandSymbols needs for a group of 8 codes.
const SymbolRoom = 64

// ExpandSymbols writes the strings of groups of 8 codes to dst. It stops at a group that is incomplete or contains Escape, or when
// less than SymbolRoom bytes are left. The bytes of dst beyond written are unspecified.
func ExpandSymbols(dst, codes []byte, t *Symbols) (read, written int) {
	read, written = expandSymbolsVector(dst, codes, t)
	r, w := expandSymbolsScalar(dst[written:], codes[read:], t)
	return read + r, written + w
}

func expandSymbolsScalar(dst, codes []byte, t *Symbols) (read, written int) {
	const ones = 0x0101010101010101
	for ; read+8 <= len(codes) && written+SymbolRoom <= len(dst); read += 8 {
		group := binary.LittleEndian.Uint64(codes[read:])
		if (^group-ones)&group&(ones<<7) != 0 {
			break
		}
		for range 8 { // each symbol is written as a whole word, of which the next overwrites the excess
			binary.LittleEndian.PutUint64(dst[written:], t.Values[byte(group)])
			written, group = written+int(t.Lengths[byte(group)]), group>>8
		}
	}
	return read, written
}
