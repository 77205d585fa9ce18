package agg

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// analytical returns an accumulator with one group, whose result and percentile input have the type ft.
func analytical(t *testing.T, tp tipb.ExprType, mode tipb.AggFunctionMode, fraction uint64, ft *tipb.FieldType) Accumulator {
	t.Helper()
	val, err := Percentile{Fraction: fraction, Input: ft}.Marshal()
	require.NoError(t, err)
	f, arg := &tipb.Expr{Tp: tp, FieldType: ft, AggFuncMode: &mode, Val: val}, ft
	if Merges(f) {
		arg = AnalyticalStateType()
	}
	a, err := New(f, []*tipb.FieldType{arg}, nil)
	require.NoError(t, err)
	a.Resize(1)
	return a
}

// The rank of an approximate percentile is within 1 % and its memory is bounded, for any order and any number of merged parts.
func TestApproxPercentile(t *testing.T) {
	const n = 200_000
	shuffled := rand.New(rand.NewPCG(1, 2)).Perm(n)
	orders := []func(i int) int{
		func(i int) int { return i }, func(i int) int { return n - 1 - i }, func(i int) int { return shuffled[i] },
	}
	for _, order := range orders {
		for _, parts := range []int{1, 8, 500} {
			var states []arrow.Array
			for part := range parts {
				a := analytical(t, TypeApproxPercentile, tipb.AggFunctionMode_Partial1Mode, 0, bigint())
				values := int64Column(n/parts, func(i int) int64 { return int64(order(part*n/parts + i)) })
				require.NoError(t, a.Update(make([]uint32, n/parts), []arrow.Array{values}))
				require.Less(t, a.Bytes(), int64(64<<10))
				state, err := a.Partial(0, 1)
				require.NoError(t, err)
				states = append(states, state...)
			}
			for _, percent := range []uint64{1, 50, 99} {
				merged := analytical(t, TypeApproxPercentile, tipb.AggFunctionMode_FinalMode, percent*(fractionOne/100), bigint())
				for _, state := range states {
					require.NoError(t, merged.Merge([]uint32{0}, []arrow.Array{state}))
				}
				require.Less(t, merged.Bytes(), int64(64<<10))
				result, err := merged.Final(0, 1)
				require.NoError(t, err)
				require.InDelta(t, percent*n/100, int64s(result)[0], n/100, "%d parts", parts)
			}
		}
	}
}

// A sliding percentile equals that of the sorted frame while blocks split and vanish on both sides of the rank.
func TestSlidingPercentile(t *testing.T) {
	const n = 20_000
	rng := rand.New(rand.NewPCG(7, 8))
	val, err := Percentile{Fraction: fractionOne / 2, Input: bigint()}.Marshal()
	require.NoError(t, err)
	for _, trend := range []int{-1, 0, 1} {
		args := []arrow.Array{int64Column(n, func(i int) int64 { return int64(trend*i + rng.IntN(700)) })}
		s, err := NewSliding(&tipb.Expr{Tp: TypePercentileDisc, FieldType: bigint(), Val: val}, []*tipb.FieldType{bigint()}, nil)
		require.NoError(t, err)
		for from, to := 0, 0; to < n; {
			start := from
			if rng.IntN(3) == 0 {
				start = min(from+rng.IntN(2400), to)
			}
			end := min(to+1+rng.IntN(900), n)
			s.Remove(args, from, start)
			s.Add(args, to, end)
			from, to = start, end
			b := column.NewBuilder(bigint(), 1)
			require.NoError(t, s.AppendResult(b))
			require.Equal(t, slices.Sorted(slices.Values(int64s(args[0])[from:to]))[(to-from-1)/2], b.I64[0])
		}
		s.Reset()
		require.Zero(t, s.Bytes())
	}
}

func TestQuickselect(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for range 300 {
		items, spread := make([]int, 1+rng.IntN(400)), 1+rng.IntN(300)
		for i := range items {
			items[i] = rng.IntN(spread)
		}
		rank := rng.IntN(len(items))
		want := slices.Sorted(slices.Values(items))[rank]
		require.Equal(t, want, Quickselect(items, rank))
	}
}

// Co-moments keep their digits if the mean is far greater than the spread, and a correlation survives huge and tiny values.
func TestCoMomentsAreStable(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var xs, ys []float64
	for i := range 3000 {
		xs, ys = append(xs, 1e12+float64(i%2)), append(ys, 1e12-float64(i%2))
	}
	require.InDelta(t, -0.25, inParts(t, rng, TypeCovarPop, ExactStateType(), ys, xs), 0)
	for _, scale := range []float64{1e-120, 1, 1e120} {
		xs, ys = []float64{scale, 2 * scale, 3 * scale}, []float64{scale, 3 * scale, 2 * scale}
		require.InEpsilon(t, 0.5, inParts(t, rng, TypeCorr, ExactStateType(), ys, xs), 1e-12)
	}
	require.InDelta(t, 0, interpolateFloat(-math.MaxFloat64, math.MaxFloat64, 0.5), 0)
}

// FuzzAnalyticalState checks that damaged parameters and partial states cause errors, not panics.
func FuzzAnalyticalState(f *testing.F) {
	types := []*tipb.FieldType{
		bigint(), decimalType(9, 2), decimalType(30, 4), decimalType(65, 0), AnalyticalStateType(),
		{Tp: column.TypeDouble}, {Tp: column.TypeDatetime}, {Tp: column.TypeDuration},
	}
	for i, ft := range types {
		val, err := Percentile{Fraction: fractionOne / 3, Input: ft}.Marshal()
		require.NoError(f, err)
		f.Add(uint8(i), val, []byte("\x0212345678abcdefgh"))
		f.Add(uint8(i), val, []byte("\x01\x0c12345678\x00\x00\x00\x08"))
		f.Add(uint8(i), val, make([]byte, 48))
	}
	mode := tipb.AggFunctionMode_FinalMode
	f.Fuzz(func(_ *testing.T, result uint8, val, state []byte) {
		states := []arrow.Array{stringColumn(AnalyticalStateType(), [][]byte{state, state})}
		for _, tp := range []tipb.ExprType{TypeCorr, TypeMaxBy, TypePercentileCont, TypePercentileDisc, TypeApproxPercentile} {
			call := &tipb.Expr{Tp: tp, FieldType: types[int(result)%len(types)], AggFuncMode: &mode, Val: val}
			a, err := New(call, []*tipb.FieldType{AnalyticalStateType()}, nil)
			if err != nil {
				continue
			}
			if a.Resize(1); a.Merge([]uint32{0, 0}, states) == nil {
				_, _ = a.Final(0, 1) // an error is acceptable
			}
		}
	})
}
