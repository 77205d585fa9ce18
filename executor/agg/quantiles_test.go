package agg

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// rankSelector agrees with a sort and loses no item, also if items repeat or mislead its sample.
func TestSelectRank(t *testing.T) {
	const n = 40960
	random := rand.New(rand.NewPCG(1, 2))
	for name, item := range map[string]func(i int) uint64{
		"random":     func(int) uint64 { return random.Uint64() },
		"few values": func(int) uint64 { return random.Uint64N(3) },
		"descending": func(i int) uint64 { return uint64(n - i) },
		"periodic":   func(i int) uint64 { return uint64(i%20*n + i) },
	} {
		items := make([]uint64, n)
		for i := range items {
			items[i] = item(i)
		}
		sorted := slices.Sorted(slices.Values(items))
		for _, rank := range []int{0, 1, n / 3, n / 2, n - 2, n - 1} {
			own := slices.Clone(items)
			selector := rankSelector[uint64]{items: own}
			for _, rank := range []int{rank, min(rank+1, n-1), n - 1 - rank} {
				require.Equal(t, sorted[rank], selector.at(uint64(rank)), "%s, rank %d", name, rank)
			}
			slices.Sort(own)
			require.True(t, slices.Equal(sorted, own), name)
		}
	}
}
