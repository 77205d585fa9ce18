package spill

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// Numbers are stored by frame of reference, which is many times faster than a general compressor and usually smaller:
//
//	base (8 bytes), shift (1), width (1, from 1 to 8); then (word - base) >> shift for each word, in width bytes, little-endian
const wordsHeader = 10

// PackWords appends every stride-th element of words, from the first.
func PackWords(dst []byte, words []uint64, stride int) []byte {
	// Differences from the first word are small for signed and for unsigned numbers.
	first, least, greatest, some := uint64(0), int64(0), int64(0), uint64(0)
	if len(words) > 0 {
		first = words[0]
	}
	for i := 0; i < len(words); i += stride {
		d := words[i] - first
		least, greatest, some = min(least, int64(d)), max(greatest, int64(d)), some|d
	}
	base, shift := first+uint64(least), bits.TrailingZeros64(some)&63
	width := max((bits.Len64(uint64(greatest-least)>>shift)+7)/8, 1)
	dst = append(binary.LittleEndian.AppendUint64(dst, base), byte(shift), byte(width))
	size := (len(words) + stride - 1) / stride * width
	dst = slices.Grow(dst, size+8) // each store has 8 bytes
	out := dst[len(dst):cap(dst)]
	for i, at := 0, 0; i < len(words); i, at = i+stride, at+width {
		binary.LittleEndian.PutUint64(out[at:at+8], (words[i]-base)>>shift)
	}
	return dst[:len(dst)+size]
}

// UnpackWords reverses PackWords, and returns the rest of src. ok is false if src is damaged. A word takes at least one byte.
func UnpackWords(words []uint64, stride int, src []byte) (rest []byte, ok bool) {
	if len(src) < wordsHeader {
		return nil, false
	}
	base, shift, width := binary.LittleEndian.Uint64(src), src[8]&63, int(src[9])
	src = src[wordsHeader:]
	size := (len(words) + stride - 1) / stride * width
	if width < 1 || width > 8 || size > len(src) {
		return nil, false
	}
	i, at, mask := 0, 0, ^uint64(0)>>(64-8*width)
	for ; i < len(words) && at+8 <= len(src); i, at = i+stride, at+width {
		words[i] = base + (binary.LittleEndian.Uint64(src[at:at+8])&mask)<<shift
	}
	for ; i < len(words); i, at = i+stride, at+width {
		var last [8]byte
		copy(last[:], src[at:at+width])
		words[i] = base + binary.LittleEndian.Uint64(last[:])<<shift
	}
	return src[size:], true
}
