package expr

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestExactPowers(t *testing.T) {
	for _, c := range [][3]float64{
		{9, 1.5, 27}, {4, 0.5, 2}, {2, 10, 1024}, {27, 1.0 / 3, 3}, {-2, 3, -8}, {10, -2, 0.01}, {1.1, 2, 1.2100000000000002},
		{0, 0, 1}, {0, 2, 0}, {100, 0.5, 10}, {8, 2.5, 181.01933598375618},
	} {
		require.Equal(t, c[2], exactPow(c[0], c[1]), "%v", c)
	}
	require.Equal(t, math.E, exactExp(1))
	require.Equal(t, 0.0, exactLog(1))
	require.Equal(t, math.Ln10, exactLog(10))
	require.True(t, math.IsNaN(exactPow(-8, 0.5)))
	require.True(t, math.IsInf(exactPow(10, 400), 1))
}

// Integer powers equal the correctly rounded exact value.
func TestIntegerPowersAreRoundedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, n := rapid.Float64Range(1e-3, 1e3).Draw(t, "x"), rapid.IntRange(2, 9).Draw(t, "n")
		exact, factor := big.NewFloat(1).SetPrec(2000), big.NewFloat(x).SetPrec(2000)
		for range n {
			exact.Mul(exact, factor)
		}
		want, _ := exact.Float64()
		require.Equal(t, want, exactPow(x, float64(n)))
	})
}

// The table-driven logarithm and exponential agree with the full series.
func TestLookupTablesMatchSeries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := rapid.OneOf(rapid.Float64Range(0.7, 1.6), rapid.Float64Range(1e-300, 1e300)).Draw(t, "x")
		require.Equal(t, seriesLog(x).hi, exactLog(x))
		y := rapid.Float64Range(-0.7, 0.7).Draw(t, "y")
		require.Equal(t, seriesExp(doubleDouble{y, 0}).hi, exactExp(y))
	})
}

// The first phase of LN and EXP decides for nearly all arguments, and never differs from the second.
func TestApproximationsAreCorrectlyRounded(t *testing.T) {
	random, undecided := rand.New(rand.NewPCG(1, 2)), 0
	const count = 200_000
	for i := range count {
		x := []float64{math.Float64frombits(random.Uint64N(math.Float64bits(math.MaxFloat64))), 0.5 + 1.5*random.Float64()}[i%2]
		if y, ok := approximateLog(x); !ok {
			undecided++
		} else if y != tableLog(x).hi {
			t.Fatalf("ln(%v) = %v, want %v", x, y, tableLog(x).hi)
		}
		x = []float64{minExponent + (maxExponent-minExponent)*random.Float64(), random.NormFloat64()}[i%2]
		if y, ok := approximateExp(x); !ok {
			undecided++
		} else if want := tableExp(doubleDouble{x, 0}); y != want {
			t.Fatalf("exp(%v) = %v, want %v", x, y, want)
		}
	}
	// The approximation alone would round these the wrong way.
	require.Equal(t, seriesLog(0.753906522407179).hi, exactLog(0.753906522407179))
	require.Equal(t, tableExp(doubleDouble{-7.106931487988469, 0}), exactExp(-7.106931487988469))
	require.Less(t, undecided, count/50)
}
