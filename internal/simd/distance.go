package simd

import (
	"encoding/binary"
	"math"
)

// The distance kernels take vectors of equal length whose elements are little-endian float32, at any alignment. They compute in
// float64, which no sum of finite elements overflows. The order of additions is part of their definition, so that a distance is the
// same number on every CPU: element i of each whole group of lanes is added to lane i, the lanes are folded in halves, and the
// remaining elements are added one by one.
const (
	lanes      = 16
	groupBytes = 4 * lanes
)

type laneSums [lanes]float64

func (s *laneSums) fold() float64 {
	for half := lanes / 2; half > 0; half /= 2 {
		for i := range half {
			s[i] += s[i+half]
		}
	}
	return s[0]
}

// Element returns element i of a vector.
func Element(v []byte, i int) float64 {
	return float64(math.Float32frombits(binary.LittleEndian.Uint32(v[4*i:])))
}

// Dot returns the inner product of two vectors.
func Dot(a, b []byte) float64 {
	sum, done := dotVector(a, b[:len(a)])
	return dotScalar(sum, a[done:], b[done:])
}

// dotScalar continues a sum. The product of two float32 is exact in float64, so a fused multiply-add gives the same result.
func dotScalar(sum float64, a, b []byte) float64 {
	if len(a) >= groupBytes {
		var s laneSums
		for ; len(a) >= groupBytes; a, b = a[groupBytes:], b[groupBytes:] {
			for i := range s {
				s[i] += Element(a, i) * Element(b, i)
			}
		}
		sum = s.fold()
	}
	for i := range len(a) / 4 {
		sum += Element(a, i) * Element(b, i)
	}
	return sum
}

// SquaredDistance returns the square of the Euclidean distance between two vectors.
func SquaredDistance(a, b []byte) float64 {
	sum, done := squaredDistanceVector(a, b[:len(a)])
	return squaredDistanceScalar(sum, a[done:], b[done:])
}

// squaredDistanceScalar continues a sum. The conversions forbid the compiler to fuse the multiplication with the addition.
func squaredDistanceScalar(sum float64, a, b []byte) float64 {
	if len(a) >= groupBytes {
		var s laneSums
		for ; len(a) >= groupBytes; a, b = a[groupBytes:], b[groupBytes:] {
			for i := range s {
				d := Element(a, i) - Element(b, i)
				s[i] += float64(d * d)
			}
		}
		sum = s.fold()
	}
	for i := range len(a) / 4 {
		d := Element(a, i) - Element(b, i)
		sum += float64(d * d)
	}
	return sum
}

// CosineDistance returns 1 minus the cosine of the angle between two vectors, or NaN if one of them is zero.
func CosineDistance(a, b []byte) float64 {
	ab, aa, bb, done := cosineVector(a, b[:len(a)])
	a, b = a[done:], b[done:]
	similarity := dotScalar(ab, a, b) / math.Sqrt(dotScalar(aa, a, a)*dotScalar(bb, b, b))
	return 1 - min(max(similarity, -1), 1)
}

// NibbleGroup is the number of 4-bit numbers that NibbleDots reads at a time. Byte i of a group has number i in its lower half,
// and number i + NibbleGroup/2 in its upper half.
const NibbleGroup = 64

// NibbleDots sets dst[i] to the inner product of factors with row i of codes. A row has an unsigned 4-bit number for each factor.
// The number of factors is a positive multiple of NibbleGroup.
func NibbleDots(dst []int32, codes []byte, factors []int8) {
	width := len(factors) / 2
	done := nibbleDotsVector(dst, codes[:len(dst)*width], factors)
	nibbleDotsScalar(dst[done:], codes[done*width:], factors)
}

func nibbleDotsScalar(dst []int32, codes []byte, factors []int8) {
	const half = NibbleGroup / 2
	for row := range dst {
		var sum int32
		for f := factors; len(f) > 0; f, codes = f[NibbleGroup:], codes[half:] {
			for i, c := range codes[:half] {
				sum += int32(c&15)*int32(f[i]) + int32(c>>4)*int32(f[half+i])
			}
		}
		dst[row] = sum
	}
}
