package agg

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

var doubleType = &tipb.FieldType{Tp: column.TypeDouble, Flen: 23, Decimal: -1}

func doubles(vals []float64) arrow.Array {
	b := column.NewBuilder(doubleType, len(vals))
	for _, v := range vals {
		b.AppendFloat64(v)
	}
	return b.Detach()
}

func floatFunc(t *testing.T, tp tipb.ExprType, mode tipb.AggFunctionMode, out *tipb.FieldType, in ...*tipb.FieldType) Accumulator {
	f := &tipb.Expr{Tp: tp, FieldType: out, AggFuncMode: &mode}
	for _, ft := range in {
		f.Children = append(f.Children, &tipb.Expr{Tp: tipb.ExprType_ColumnRef, FieldType: ft})
	}
	a, err := New(f, in, nil)
	require.NoError(t, err)
	return a
}

// inParts aggregates columns in random parts, whose states have the given type, and merges these. An error gives an infinity, and
// NULL gives NaN.
func inParts(t *testing.T, rng *rand.Rand, tp tipb.ExprType, state *tipb.FieldType, cols ...[]float64) float64 {
	part := floatFunc(t, tp, tipb.AggFunctionMode_Partial1Mode, state, slices.Repeat([]*tipb.FieldType{doubleType}, len(cols))...)
	parts, order := 1+rng.IntN(4), rng.Perm(len(cols[0]))
	groups := make([]uint32, len(order))
	for i := range groups {
		groups[i] = uint32(rng.IntN(parts))
	}
	var args []arrow.Array
	for _, c := range cols {
		args = append(args, doubles(elementsOf(c, order)))
	}
	part.Resize(parts)
	require.NoError(t, part.Update(groups, args))
	states, err := part.Partial(0, parts)
	require.NoError(t, err)
	whole := floatFunc(t, tp, tipb.AggFunctionMode_FinalMode, doubleType, state)
	whole.Resize(1)
	require.NoError(t, whole.Merge(make([]uint32, parts), states))
	switch result, err := whole.Final(0, 1); {
	case err != nil:
		return math.Inf(1)
	case result.IsNull(0):
		return math.NaN()
	default:
		return float64s(result)[0]
	}
}

func elementsOf(vals []float64, order []int) (out []float64) {
	for _, i := range order {
		out = append(out, vals[i])
	}
	return out
}

func unrounded(x float64) *big.Float { return new(big.Float).SetPrec(5000).SetFloat64(x) }

// sumOfProducts is the reference for all sums.
func sumOfProducts(xs, ys []float64) *big.Float {
	sum := unrounded(0)
	for i, x := range xs {
		sum.Add(sum, unrounded(0).Mul(unrounded(x), unrounded(ys[i])))
	}
	return sum
}

func randomFloats(rng *rand.Rand, n int) []float64 {
	kinds := []func() float64{
		func() float64 { return float64(rng.IntN(100000)) / 100 },
		func() float64 { return 1e12 + rng.Float64() },
		func() float64 { return math.Ldexp(rng.NormFloat64(), rng.IntN(400)-200) },
		func() float64 { return math.Ldexp(rng.Float64()-0.5, rng.IntN(2099)-1074) },
		func() float64 { return math.Ldexp(rng.Float64()-0.5, -1040) },
		func() float64 { return []float64{1, -1, 0x1p-53, 0x1p-300, -0x1p-300, 0x1p200, -0x1p200}[rng.IntN(7)] }, // ties
		func() float64 { return []float64{math.MaxFloat64, -math.MaxFloat64, 1}[rng.IntN(3)] },
	}
	vals, next := make([]float64, n), kinds[rng.IntN(len(kinds))]
	for i := range vals {
		vals[i] = next()
	}
	return vals
}

// Sums, variances and covariances have the digits of arbitrary precision, in any order and in any parts.
func TestFloatSumsAreExact(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 1500 {
		n := 1 + rng.IntN(1<<rng.IntN(9))
		xs, ys, ones, count := randomFloats(rng, n), randomFloats(rng, n), slices.Repeat([]float64{1}, n), float64(n)
		covariance := func(xs, ys []float64) float64 {
			numerator := unrounded(0).Mul(sumOfProducts(xs, ys), unrounded(count))
			numerator.Sub(numerator, unrounded(0).Mul(sumOfProducts(xs, ones), sumOfProducts(ys, ones)))
			exp := numerator.MantExp(numerator)
			mantissa, _ := numerator.Float64()
			return math.Ldexp(mantissa/count, exp) / count
		}
		sum, _ := sumOfProducts(xs, ones).Float64()
		if math.IsInf(sum, 0) {
			sum = math.Inf(1)
		}
		require.Equal(t, sum, inParts(t, rng, tipb.ExprType_Sum, ExactStateType(), xs), xs)
		require.Equal(t, covariance(xs, xs), inParts(t, rng, tipb.ExprType_VarPop, ExactStateType(), xs), xs)
		if want, got := covariance(xs, ys), inParts(t, rng, TypeCovarPop, ExactStateType(), xs, ys); isFinite(want) || !math.IsNaN(got) {
			require.Equal(t, want, got, "%v %v", xs, ys)
		}
	}
}

// A partial aggregation that does not ask for exact states gets DOUBLE sums and rounded moments, which can be merged.
func TestRoundedStates(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	xs, ys := []float64{1, 2, 3, 4, 6}, []float64{10, 30, 20, 70, 50}
	for range 20 {
		require.InDelta(t, 16, inParts(t, rng, tipb.ExprType_Sum, doubleType, xs), 0)
		require.InEpsilon(t, 2.96, inParts(t, rng, tipb.ExprType_VarPop, momentsType(), xs), 1e-14)
		require.InEpsilon(t, 36-3.2*134/14.8, inParts(t, rng, TypeRegrIntercept, AnalyticalStateType(), ys, xs), 1e-13)
	}
	part := floatFunc(t, TypeCorr, tipb.AggFunctionMode_Partial1Mode, AnalyticalStateType(), doubleType, doubleType)
	part.Resize(1)
	require.NoError(t, part.Update([]uint32{0, 0}, []arrow.Array{doubles([]float64{10, 30}), doubles([]float64{1, 3})}))
	state, err := part.Partial(0, 1)
	require.NoError(t, err)
	want := []float64{math.Float64frombits(2), 2, 20, 2, 200, 20} // n, mean x, mean y, sxx, syy, sxy
	require.Equal(t, arrow.Float64Traits.CastToBytes(want), state[0].(interface{ Value(int) []byte }).Value(0))
}

// FuzzExactState checks that damaged states cause errors, not panics.
func FuzzExactState(f *testing.F) {
	f.Add([]byte("12345678abcdefgh12345678\x00\x01\x01"))
	f.Add([]byte("\x02\x00\x00\x00\x00\x00\x00\x00\x08\x0012345678\x08\x0012345678\x08\x0012345678"))
	f.Fuzz(func(t *testing.T, state []byte) {
		for _, tp := range []tipb.ExprType{tipb.ExprType_Sum, tipb.ExprType_VarSamp, TypeRegrIntercept} {
			a := floatFunc(t, tp, tipb.AggFunctionMode_FinalMode, doubleType, ExactStateType())
			if a.Resize(1); a.Merge([]uint32{0, 0}, []arrow.Array{stringColumn(ExactStateType(), [][]byte{state, state})}) == nil {
				_, _ = a.Final(0, 1) // an error is acceptable
			}
		}
	})
}
