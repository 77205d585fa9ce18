package simd

import "math/bits"

const (
	hashSeed   = 0x9e3779b97f4a7c15
	hashFactor = 0xd6e8feb86659fd93
)

// HashWord mixes a word so that all bits of the result depend on all of it. Stores of all releases partition rows by it, so it must
// not change.
func HashWord(w uint64) uint64 {
	hi, lo := bits.Mul64(w^hashSeed, hashFactor)
	return hi ^ lo
}

// Hash sets dst[i] to HashWord(words[i]). dst may be words itself.
func Hash(dst, words []uint64) {
	dst = dst[:len(words)]
	done := hashVector(dst, words)
	hashScalar(dst[done:], words[done:])
}

func hashScalar(dst, words []uint64) {
	dst = dst[:len(words)]
	for i, w := range words {
		dst[i] = HashWord(w)
	}
}
