package simd

import "encoding/binary"

// Stripe describes how Unpack extracts one number from each lane of a 64-bit word. A lane has 8, 16, 32 or 64 bits. A number's low
// bits are in one word, and any remaining bits in the same lane of another word. The masks and Base are repeated in each lane.
type Stripe struct {
	Right, Left       uint64 // shifts, less than 64
	LowMask, HighMask uint64
	// Each number is multiplied by Factor, and Base is added. The result is unspecified if that overflows a lane of less than 64 bits.
	Factor, Base uint64
	Wide         bool // lanes have 64 bits
}

// Unpack sets each little-endian word of dst to (low>>Right&LowMask | high<<Left&HighMask)*Factor + Base, for the words of low and
// high at its position. The length of dst is a multiple of 8. low and high must be at least as long, and must not overlap it.
func Unpack(dst, low, high []byte, s *Stripe) {
	low, high = low[:len(dst)], high[:len(dst)]
	if n := unpackVector(dst, low, high, s); n < len(dst) {
		unpackScalar(dst[n:], low[n:], high[n:], s)
	}
}

func unpackScalar(dst, low, high []byte, stripe *Stripe) {
	s := *stripe
	for i := 0; i+8 <= len(dst); i += 8 {
		a, b := binary.LittleEndian.Uint64(low[i:i+8]), binary.LittleEndian.Uint64(high[i:i+8])
		binary.LittleEndian.PutUint64(dst[i:i+8], (a>>(s.Right&63)&s.LowMask|b<<(s.Left&63)&s.HighMask)*s.Factor+s.Base)
	}
}

// Accumulate replaces each value by the previous result, or by start, plus step plus the value, modulo the size of T.
func Accumulate[T Narrow | uint64](values []T, start, step T) {
	n := accumulateVector(values, start, step)
	if n > 0 {
		start = values[n-1]
	}
	accumulateScalar(values[n:], start, step)
}

func accumulateScalar[T Narrow | uint64](values []T, sum, step T) {
	for i, v := range values {
		sum += v + step
		values[i] = sum
	}
}
