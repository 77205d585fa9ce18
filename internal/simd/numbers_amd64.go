//go:build !purego

package simd

import "unsafe"

// The functions in this file process a prefix of their input, and return its length as done.

// numberBlock is the number of rows of which the routines need a multiple.
const numberBlock = 32

// nextChunk returns how many of the remaining rows the next call of a routine processes. It is 0 if the scalar code takes over.
func nextChunk(remaining int) int {
	if !useAVX2 {
		return 0
	}
	return min(remaining, maxRows) &^ (numberBlock - 1)
}

func widenVector[D int32 | uint64, S Narrow](dst []D, src []S, base D, shift int) (done int) {
	for n := nextChunk(len(dst)); n > 0; n = nextChunk(len(dst) - done) {
		to, from, size := unsafe.Pointer(&dst[done]), unsafe.Pointer(&src[done]), int(unsafe.Sizeof(src[0]))
		if unsafe.Sizeof(base) == 8 {
			widenTo64(to, from, n, size, uint64(base), shift)
		} else {
			widenTo32(to, from, n, size, uint64(base), shift)
		}
		done += n
	}
	return done
}

func sumVector[T Narrow](values []T) (sum uint64, done int) {
	for n := nextChunk(len(values)); n > 0; n = nextChunk(len(values) - done) {
		sum += sumNarrow(unsafe.Pointer(&values[done]), n, int(unsafe.Sizeof(values[0])))
		done += n
	}
	return sum, done
}

func sumHalvesVector(values []int64) (low uint64, high int64, done int) {
	for n := nextChunk(len(values)); n > 0; n = nextChunk(len(values) - done) {
		wrapped, biasedHigh := sum64(&values[done], n)
		chunkHigh := int64(biasedHigh) - int64(n)<<31
		low, high, done = low+wrapped-uint64(chunkHigh)<<32, high+chunkHigh, done+n
	}
	return low, high, done
}

func addVector(dst, a, b []int64) (overflow bool, done int) {
	for n := nextChunk(len(a)); n > 0; n = nextChunk(len(a) - done) {
		overflow = add64(&dst[done], &a[done], &b[done], n) || overflow
		done += n
	}
	return overflow, done
}

func subtractVector(dst, a, b []int64) (overflow bool, done int) {
	for n := nextChunk(len(a)); n > 0; n = nextChunk(len(a) - done) {
		overflow = subtract64(&dst[done], &a[done], &b[done], n) || overflow
		done += n
	}
	return overflow, done
}

func multiplyVector(dst, a, b []int64) (done int) {
	for n := nextChunk(len(a)); n > 0; n = nextChunk(len(a) - done) {
		multiplied := multiply32(&dst[done], &a[done], &b[done], n)
		if done += multiplied; multiplied < n {
			break
		}
	}
	return done
}

//go:noescape
func widenTo64(dst, src unsafe.Pointer, n, size int, base uint64, shift int)

//go:noescape
func widenTo32(dst, src unsafe.Pointer, n, size int, base uint64, shift int)

//go:noescape
func sumNarrow(values unsafe.Pointer, n, size int) uint64

//go:noescape
func sum64(values *int64, n int) (wrapped, biasedHigh uint64)

//go:noescape
func add64(dst, a, b *int64, n int) (overflow bool)

//go:noescape
func subtract64(dst, a, b *int64, n int) (overflow bool)

//go:noescape
func multiply32(dst, a, b *int64, n int) (done int)
