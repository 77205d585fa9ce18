package compress

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/scree-db/scree/internal/simd"
)

// frame is a frame of reference: each value is base + number*factor, where the number has width bits.
//
// The numbers are interleaved as in FastLanes, so that the shifts and masks that unpack them are the same for all lanes of a word.
// With m = n/64 and values of L bits, the first 64m values are L stripes of m words each. They are packed into width stripes of m
// words: a number of stripe j has the bits from j*width on of its lane, which continues in the next packed stripe. The remaining
// values follow as a little-endian bit string.
type frame[T Integer] struct {
	base, factor T
	width        int
}

const groupValues = 64

// signBit returns the bit whose inversion makes the order of signed values that of unsigned ones.
func signBit[T Integer]() T { return T(1) << (laneBits[T]() - 1) }

// frameOf returns the smallest frame of values, which are not empty. It compares 64-bit values as signed ones.
func frameOf[T Integer](values []T) frame[T] {
	least, greatest := int64(values[0]), int64(values[0])
	for _, v := range values {
		least, greatest = min(least, int64(v)), max(greatest, int64(v))
	}
	low, high := T(least), T(greatest)
	f := frame[T]{base: low, factor: high - low}
	for i := 0; i < len(values) && f.factor > 1; i++ {
		for rest := (values[i] - f.base) % f.factor; rest != 0; {
			f.factor, rest = rest, f.factor%rest
		}
	}
	f.factor = max(f.factor, 1)
	f.width = bits.Len64(uint64((high - low) / f.factor))
	return f
}

// numbers returns the numbers of values, which it may alias.
func (f frame[T]) numbers(a *arena, values []T) []T {
	if f.base == 0 && f.factor == 1 {
		return values
	}
	out := allocate[T](a, len(values))
	if f.factor&(f.factor-1) == 0 {
		shift := bits.TrailingZeros64(uint64(f.factor))
		for i, v := range values {
			out[i] = (v - f.base) >> (shift & 63)
		}
		return out
	}
	for i, v := range values {
		out[i] = (v - f.base) / f.factor
	}
	return out
}

// stripes walks the stripes of a frame.
type stripes struct {
	simd.Stripe
	// low and high are the packed stripes in which the current numbers start and end.
	low, high int

	lane, width, offset int // in bits; offset is that of the next number in its lane
	ones                uint64
}

func (f frame[T]) stripes() stripes {
	s := stripes{lane: laneBits[T](), width: f.width, ones: math.MaxUint64 / uint64(^T(0))}
	s.Factor, s.Base, s.Wide = uint64(f.factor), uint64(f.base)*s.ones, s.lane == 64
	return s
}

// next moves to the first or the next stripe.
func (s *stripes) next() {
	if s.offset == s.lane {
		s.offset, s.high = 0, s.high+1
	}
	room := s.lane - s.offset
	s.Right, s.Left, s.LowMask = uint64(s.offset), uint64(room)&63, (1<<uint(min(s.width, room))-1)*s.ones
	s.HighMask = (1<<uint(s.width)-1)*s.ones ^ s.LowMask
	if s.low, s.offset = s.high, s.offset+s.width; s.offset > s.lane {
		s.offset, s.high = s.offset-s.lane, s.high+1
	}
}

func packedBytes(n, width int) int { return (n*width + 7) / 8 }

// putPacked appends the width, base and factor of a frame, and its packed numbers.
func putPacked[T Integer](e *Encoder, f frame[T], numbers []T) {
	e.putCount(f.width)
	e.putUvarint(uint64(f.base))
	e.putUvarint(uint64(f.factor))
	if f.width == 0 {
		return
	}
	from, size := len(e.Data), packedBytes(len(numbers), f.width)
	e.Data = slices.Grow(e.Data, size)[:from+size]
	out, in, stripeBytes := e.Data[from:], bytesOf(numbers), len(numbers)/groupValues*8
	clear(out)
	s := f.stripes()
	for j := range s.lane {
		s.next()
		words := in[j*stripeBytes:][:stripeBytes]
		if orRotated(out[s.low*stripeBytes:], words, s.LowMask, int(s.Right)); s.high > s.low {
			orRotated(out[s.high*stripeBytes:], words, s.HighMask, -int(s.Left))
		}
	}
	at := 8 * f.width * stripeBytes
	for _, number := range numbers[len(numbers)&^(groupValues-1):] {
		for done := 0; done < f.width; {
			out[at/8] |= byte(number>>done) << (at % 8)
			n := min(f.width-done, 8-at%8)
			done, at = done+n, at+n
		}
	}
}

// orRotated masks each word of src, rotates it to the left, and sets its bits in dst.
func orRotated(dst, src []byte, mask uint64, rotation int) {
	for ; len(src) >= 8 && len(dst) >= 8; dst, src = dst[8:], src[8:] {
		word := bits.RotateLeft64(binary.LittleEndian.Uint64(src)&mask, rotation)
		binary.LittleEndian.PutUint64(dst, binary.LittleEndian.Uint64(dst)|word)
	}
}

func readPacked[T Integer](d *Decoder, dst []T) {
	f := frame[T]{width: d.count(laneBits[T]()), base: T(d.uvarint()), factor: T(d.uvarint())}
	in := d.next(packedBytes(len(dst), f.width))
	if f.width == 0 || d.err != nil {
		fill(dst, f.base)
		return
	}
	out, stripeBytes := bytesOf(dst), len(dst)/groupValues*8
	s := f.stripes()
	for j := 0; stripeBytes > 0 && j < s.lane; j++ {
		s.next()
		simd.Unpack(out[j*stripeBytes:][:stripeBytes], in[s.low*stripeBytes:], in[s.high*stripeBytes:], &s.Stripe)
	}
	at := 8 * f.width * stripeBytes
	for i := len(dst) &^ (groupValues - 1); i < len(dst); i++ {
		var number T
		for done := 0; done < f.width; {
			n := min(f.width-done, 8-at%8)
			number |= T(in[at/8]>>(at%8)&(1<<n-1)) << done
			done, at = done+n, at+n
		}
		dst[i] = f.base + number*f.factor
	}
}

// fill sets all of dst to v. Beyond a few values, copying is faster than a loop.
func fill[T Integer](dst []T, v T) {
	const looped = 32
	n := min(len(dst), looped)
	for i := range dst[:n] {
		dst[i] = v
	}
	for n < len(dst) {
		n += copy(dst[n:], dst[:n])
	}
}
