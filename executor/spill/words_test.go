package spill

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// Packed words come back unchanged, take the bytes that their spread needs, and are rejected if truncated.
func TestPackWords(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		stride, rows, spread, shift := 1<<rng.IntN(3), 1+rng.IntN(40), rng.IntN(65), rng.IntN(20)
		base := []uint64{0, 1<<63 - 5, ^uint64(0) - 5, rng.Uint64()}[rng.IntN(4)]
		words := make([]uint64, rows*stride)
		for i := 0; i < len(words); i += stride {
			words[i] = base + rng.Uint64()>>(64-spread)<<shift
		}
		packed := PackWords([]byte{7}, words, stride)[1:]
		if spread+shift < 64 {
			require.LessOrEqual(t, len(packed), wordsHeader+rows*max((spread+7)/8, 1))
		}
		got := make([]uint64, len(words))
		_, ok := UnpackWords(got, stride, packed[:len(packed)-1])
		require.False(t, ok)
		rest, ok := UnpackWords(got, stride, append(packed, 9))
		require.True(t, ok)
		require.Equal(t, []byte{9}, rest)
		require.Equal(t, words, got)
	}
}
