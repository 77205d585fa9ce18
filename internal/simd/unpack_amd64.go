//go:build !purego

package simd

import "unsafe"

// unpackVector processes a prefix of dst, and returns its length. AVX2 multiplies only lanes of up to 32 bits.
func unpackVector(dst, low, high []byte, s *Stripe) (done int) {
	if s.Wide && s.Factor != 1 {
		return 0
	}
	for n := nextChunk(len(dst)); n > 0; n = nextChunk(len(dst) - done) {
		unpackStripe(&dst[done], &low[done], &high[done], n, s)
		done += n
	}
	return done
}

//go:noescape
func unpackStripe(dst, low, high *byte, n int, s *Stripe)

func expandSymbolsVector(dst, codes []byte, t *Symbols) (read, written int) {
	for useAVX2 && len(codes)-read >= 8 && len(dst)-written >= SymbolRoom {
		n := min(len(codes)-read, maxRows) &^ 7
		r, w := expandGroups(&dst[written], len(dst)-written, &codes[read], n, t)
		if read, written = read+r, written+w; r < n {
			break
		}
	}
	return read, written
}

//go:noescape
func expandGroups(dst *byte, room int, codes *byte, n int, t *Symbols) (read, written int)

func accumulateVector[T Narrow | uint64](values []T, start, step T) (done int) {
	size := int(unsafe.Sizeof(start))
	if size != 2 && size != 4 {
		return 0
	}
	for n := nextChunk(len(values)); n > 0; n = nextChunk(len(values) - done) {
		prefixSums(unsafe.Pointer(&values[done]), n, size, uint64(start), uint64(step))
		done += n
		start = values[done-1]
	}
	return done
}

//go:noescape
func prefixSums(values unsafe.Pointer, n, size int, start, step uint64)
