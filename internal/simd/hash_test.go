//go:build unix

package simd

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHash(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		words, got, want := allocate[uint64](g, n), allocate[uint64](g, n), make([]uint64, n)
		for i := range words {
			words[i] = g.edge() ^ oneOf[uint64](g, 0, hashSeed)
		}
		hashScalar(want, words)
		Hash(got, words)
		require.True(t, slices.Equal(want, got), "%d words", n)
		Hash(words, words)
		require.True(t, slices.Equal(want, words), "%d words in place", n)
	})
}

// Released stores partition rows by these hashes.
func TestHashWordIsStable(t *testing.T) {
	require.Equal(t, []uint64{0xc9d874ca57d9e055, 0xd457cba61a8ee39f}, []uint64{HashWord(0), HashWord(1 << 63)})
}

// The lists of positions end at inaccessible pages, and most positions are outside the table.
func TestPrefetchAcceptsAnyPosition(t *testing.T) {
	table := make([]uint64, cachedBytes/4)
	forEachLength(t, func(g *generator, n int) {
		rows, words := column[uint32](g, n, g.edge()), allocate[uint64](g, n)
		for i := range words {
			words[i] = g.edge()
		}
		require.NotPanics(t, func() {
			Prefetch(table, rows)
			Prefetch(table[:0], rows)
			PrefetchKeys(table, words, g.edge())
			PrefetchSlots(table, words)
		})
	})
}
