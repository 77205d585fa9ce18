package statistics

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// The NDV estimate is accurate for uniform data, whether a value has one row or thousands. For skewed data it is too low, but at
// least the number of sampled values.
func TestDistinctEstimateFromSample(t *testing.T) {
	const rows, sampled = 1_000_000, 30_000
	random := rand.New(rand.NewPCG(3, 3))
	estimate := func(value func() int64) float64 {
		var r ndvEstimator
		for range sampled {
			r.add(intKey(t, value()))
		}
		return r.distinct(rows)
	}
	for _, distinct := range []int64{1, 50, 20_000, 250_000} {
		got := estimate(func() int64 { return random.Int64N(distinct) })
		require.InEpsilon(t, float64(distinct), got, 0.2, "%d values", distinct)
	}
	next := int64(0)
	require.InEpsilon(t, float64(rows), estimate(func() int64 { next++; return next }), 0.001, "each value once")
	skewed := estimate(func() int64 { return int64(math.Pow(100_000, random.Float64())) })
	require.Greater(t, skewed, 10_000.0)
	require.Less(t, skewed, 100_000.0)
	require.Zero(t, (&ndvEstimator{}).distinct(rows))
}

// The sample of a large table comes from a few key ranges. The estimate scales up for clustered values, like order keys, but not
// for a few values that occur everywhere.
func TestDistinctExtrapolatesClusteredValues(t *testing.T) {
	const rows, sampled = 6_000_000, 900
	random := rand.New(rand.NewPCG(5, 5))
	estimate := func(value func(row int64) int64) float64 {
		b := array.NewInt64Builder(memory.DefaultAllocator)
		for range sampled {
			b.Append(value(random.Int64N(ScanRowsMax)))
		}
		long := &tipb.FieldType{Tp: 8}
		return Distinct([]arrow.Array{b.NewArray()}, []*tipb.FieldType{long}, sampled, rows)
	}
	require.Greater(t, estimate(func(row int64) int64 { return row / 4 }), rows/16.0)
	calls := int64(0)
	require.EqualValues(t, rows, estimate(func(int64) int64 { calls++; return max(calls, 2) }), "a single repetition")
	require.InDelta(t, 50, estimate(func(row int64) int64 { return row % 50 }), 10)
}

// Repeated NULLs do not make the other values look repeated.
func TestDistinctSeparatesNulls(t *testing.T) {
	const rows, sampled = 3_000_000, 1000
	b := array.NewInt64Builder(memory.DefaultAllocator)
	for i := range int64(sampled) {
		if i%20 == 0 {
			b.AppendNull()
		} else {
			b.Append(i)
		}
	}
	require.InEpsilon(t, 0.95*rows, Distinct([]arrow.Array{b.NewArray()}, []*tipb.FieldType{{Tp: 8}}, sampled, rows), 0.01)
}
