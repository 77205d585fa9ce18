package simd

import "math/bits"

// Widen sets dst[i] to base + src[i]<<shift, modulo the size of D. src must be at least as long as dst, and shift less than 64.
func Widen[D int32 | uint64, S Narrow](dst []D, src []S, base D, shift int) {
	src = src[:len(dst)]
	n := widenVector(dst, src, base, shift&63)
	widenScalar(dst[n:], src[n:], base, shift)
}

func widenScalar[D int32 | uint64, S Narrow](dst []D, src []S, base D, shift int) {
	src = src[:len(dst)]
	for i := range dst {
		dst[i] = base + D(src[i])<<(shift&63)
	}
}

// Sum returns the sum of values. It cannot overflow for up to 2^32 values.
func Sum[T Narrow](values []T) uint64 {
	sum, n := sumVector(values)
	return sum + sumScalar(values[n:])
}

func sumScalar[T Narrow](values []T) (sum uint64) {
	for _, v := range values {
		sum += uint64(v)
	}
	return sum
}

// SumHalves sums the low and the high 32 bits of values separately, so that their exact sum is low + high<<32. It cannot overflow
// for up to 2^31 values.
func SumHalves(values []int64) (low uint64, high int64) {
	low, high, n := sumHalvesVector(values)
	restLow, restHigh := sumHalvesScalar(values[n:])
	return low + restLow, high + restHigh
}

func sumHalvesScalar(values []int64) (low uint64, high int64) {
	for _, v := range values {
		low += uint64(uint32(v))
		high += v >> 32
	}
	return low, high
}

// Add sets dst[i] to a[i] + b[i], modulo 2^64, and reports whether any sum overflowed. b and dst must be at least as long as a. dst
// may be a or b.
func Add(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	overflow, n := addVector(dst, a, b)
	return addScalar(dst[n:], a[n:], b[n:]) || overflow
}

func addScalar(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	signs := int64(0)
	for i, x := range a {
		y := b[i]
		sum := x + y
		signs |= (x ^ sum) & (y ^ sum)
		dst[i] = sum
	}
	return signs < 0
}

// Subtract is like Add for a[i] - b[i].
func Subtract(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	overflow, n := subtractVector(dst, a, b)
	return subtractScalar(dst[n:], a[n:], b[n:]) || overflow
}

func subtractScalar(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	signs := int64(0)
	for i, x := range a {
		y := b[i]
		difference := x - y
		signs |= (x ^ y) & (x ^ difference)
		dst[i] = difference
	}
	return signs < 0
}

// Multiply is like Add for a[i] * b[i]. AVX2 multiplies only 32-bit factors, so the scalar code takes over at the first larger one.
func Multiply(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	n := multiplyVector(dst, a, b)
	return multiplyScalar(dst[n:], a[n:], b[n:])
}

func multiplyScalar(dst, a, b []int64) (overflow bool) {
	dst, b = dst[:len(a)], b[:len(a)]
	excess := int64(0)
	for i, x := range a {
		y := b[i]
		high, low := bits.Mul64(uint64(x), uint64(y))
		excess |= (int64(high) - x>>63&y - y>>63&x) ^ int64(low)>>63
		dst[i] = int64(low)
	}
	return excess != 0
}
