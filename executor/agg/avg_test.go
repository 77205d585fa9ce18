package agg

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/stretchr/testify/require"
)

// The 64-bit fast path of AVG agrees with 256-bit division.
func TestShortMeanMatchesWideDivision(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	short := 0
	for range 100_000 {
		num := int64(rng.Uint64()) >> rng.IntN(64)
		if rng.IntN(1000) == 0 {
			num = []int64{math.MinInt64, math.MaxInt64, 0}[rng.IntN(3)]
		}
		s := exactSum{sums: []sum128{{lo: uint64(num), hi: num >> 63, n: 1}}}
		digits, n, cut := rng.IntN(20), 1+rng.Uint64()>>(1+rng.IntN(63)), rng.IntN(2) == 0
		mean, ok := s.shortMean(0, digits, n, cut)
		if !ok {
			continue
		}
		short++
		want, ok := divide(decimal256.FromI64(num), digits, n, cut)
		require.True(t, ok)
		require.Equal(t, want, decimal256.FromI64(mean), "%d with %d digits / %d", num, digits, n)
	}
	require.Greater(t, short, 10_000)
}
