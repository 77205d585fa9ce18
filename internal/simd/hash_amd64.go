//go:build !purego

package simd

import "unsafe"

const hasPrefetch = true

func hashVector(dst, words []uint64) (done int) {
	for n := nextChunk(len(words)); n > 0; n = nextChunk(len(words) - done) {
		hash64(&dst[done], &words[done], n, hashSeed, hashFactor)
		done += n
	}
	return done
}

//go:noescape
func hash64(dst, words *uint64, n int, seed, factor uint64)

//go:noescape
func prefetchRows(table unsafe.Pointer, length int, size uintptr, rows unsafe.Pointer, n int)

//go:noescape
func prefetchWords(table unsafe.Pointer, length int, size uintptr, words *uint64, n int, low, mask uint64)
