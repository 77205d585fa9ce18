package statistics

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/datum"
	_ "github.com/scree-db/scree/tests/lib/seeded"
)

func intKey(t require.TestingT, v int64) []byte {
	key, err := datum.AppendKey(nil, datum.NewInt64(v), nil)
	require.NoError(t, err)
	return key
}

// histogramOf builds a histogram from every step-th row.
func histogramOf(t require.TestingT, rows []int64, step int) *Histogram {
	var samples []sample
	distinct := map[int64]bool{}
	for i, v := range rows {
		distinct[v] = true
		if i%step == 0 {
			samples = append(samples, newSample(intKey(t, v), float64(step)))
		}
	}
	h := newHistogram(samples, float64(len(distinct)), step == 1)
	return &h
}

func count(rows []int64, in func(int64) bool) (n float64) {
	for _, v := range rows {
		if in(v) {
			n++
		}
	}
	return n
}

// A complete histogram bounds the number of rows in a range, and its estimate is off by at most two buckets.
func TestBetweenBoundsRowCount(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		domain := rapid.Int64Range(1, 100_000).Draw(t, "domain")
		rows := rapid.SliceOfN(rapid.Int64Range(-domain, domain), 1, 5000).Draw(t, "rows")
		from := rapid.Int64Range(-domain-1, domain+1).Draw(t, "from")
		to := rapid.Int64Range(from, domain+2).Draw(t, "to")
		got := histogramOf(t, rows, 1).Between(intKey(t, from), intKey(t, to))
		want := count(rows, func(v int64) bool { return v >= from && v < to })
		require.LessOrEqual(t, got.Least, want)
		require.GreaterOrEqual(t, got.Most, want)
		require.InDelta(t, want, got.Likely, 2*float64(len(rows))/bucketsMax+2)
	})
}

// With few distinct values, the row counts are exact and absent values are known to be absent.
func TestEqualIsExactForFewValues(t *testing.T) {
	h := histogramOf(t, []int64{5, 5, 5, 7, 9, 9}, 1)
	for v, want := range map[int64]float64{4: 0, 5: 3, 6: 0, 7: 1, 9: 2, 10: 0} {
		rows, ok := h.Equal(intKey(t, v))
		require.True(t, ok)
		require.Equal(t, want, rows, "value %d", v)
	}
}

// A 1-in-50 sample finds the frequent values among many rare ones, and estimates the row counts of both.
func TestEqualEstimatesSkewedValues(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	rows := make([]int64, 0, 500_000)
	for range 400_000 {
		rows = append(rows, random.Int64N(100_000))
	}
	for range 50_000 {
		rows = append(rows, 77)
	}
	for range 50_000 {
		rows = append(rows, 50_000+random.Int64N(10))
	}
	random.Shuffle(len(rows), func(i, k int) { rows[i], rows[k] = rows[k], rows[i] })
	h := histogramOf(t, rows, 50)
	for _, v := range []int64{77, 50_000, 50_009, 3, 99_000} {
		got, ok := h.Equal(intKey(t, v))
		want := count(rows, func(x int64) bool { return x == v })
		require.True(t, ok)
		require.Less(t, math.Max(got/want, want/got), 3.0, "value %d: %v instead of %v", v, got, want)
	}
	require.LessOrEqual(t, len(h.Buckets), bucketsMax+2*topNMax+1)
	require.True(t, slices.IsSortedFunc(h.Buckets, func(a, b Bucket) int { return slices.Compare(a.Upper, b.Upper) }))
}

// A key longer than KeyMax is found by its prefix.
func TestLongKeysMatchByPrefix(t *testing.T) {
	long := func(last byte) []byte { return append(make([]byte, 2*KeyMax), last) }
	samples := []sample{newSample(slices.Clone(truncateKey(long(1))), 1), newSample(slices.Clone(truncateKey(long(2))), 1)}
	h := newHistogram(samples, 2, true)
	rows, ok := h.Equal(long(3))
	require.True(t, ok)
	require.Positive(t, rows)
}
