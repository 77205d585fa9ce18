package insight

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A quantile is at least the exact one, and at most a sixteenth greater, in whatever order the latencies arrive.
func TestQuantiles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, total := range []int{1, 2, 20, 1000, 5000} {
		var h histogram
		latencies := make([]time.Duration, total)
		for i := range latencies {
			latencies[i] = time.Duration(math.Exp(5 + 25*random.Float64()))
			h.add(latencies[i])
		}
		slices.Sort(latencies)
		for _, perMille := range []int{950, 990, 999} {
			exact, got := latencies[(total*perMille+999)/1000-1], h.quantile(uint64(total), uint64(perMille))
			require.GreaterOrEqual(t, got, exact)
			require.LessOrEqual(t, got, exact+exact/16)
		}
	}
	for _, d := range []time.Duration{-1, 0, 16, 31, 32, math.MaxInt64} {
		require.GreaterOrEqual(t, upperBound(bucketOf(d)), d)
	}
}
