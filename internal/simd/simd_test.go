//go:build unix

// These tests compare each kernel with its scalar implementation on generated input.

package simd

import (
	"math"
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireSame is require.Equal for slices, without reflection unless they differ.
func requireSame[T comparable](t *testing.T, want, got []T) {
	if !slices.Equal(want, got) {
		require.Equal(t, want, got)
	}
}

// checkSelection runs both implementations on a random selection of n rows. The kernel gets the smallest valid dst, or sel.
func checkSelection(t *testing.T, g *generator, n int, scalar, kernel func(dst, sel []int32) []int32) {
	sel := g.selection(n)
	want := scalar(make([]int32, n), sel)
	dst := sel
	if sel == nil {
		dst = allocate[int32](g, n)
	} else if g.IntN(2) == 0 {
		dst = allocate[int32](g, len(sel))
	}
	requireSame(t, want, kernel(dst[:0], sel))
}

func TestSelectRange(t *testing.T) {
	t.Run("8", testSelectRange[uint8])
	t.Run("16", testSelectRange[uint16])
	t.Run("32", testSelectRange[uint32])
	t.Run("64", testSelectRange[int64])
}

func testSelectRange[T Integer](t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		low, width, invert := g.edge(), oneOf(g, g.edge(), g.Uint64N(40)), g.IntN(2) == 0
		values := column[T](g, n, oneOf(g, low, low+width))
		checkSelection(t, g, n,
			func(dst, sel []int32) []int32 { return selectRangeScalar(dst, values, sel, T(low), T(width), invert) },
			func(dst, sel []int32) []int32 { return SelectRange(dst, values, sel, T(low), T(width), invert) })
	})
}

func TestSelectDifference(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		center, invert := g.edge(), g.IntN(2) == 0
		x, y := column[uint16](g, n, center), column[uint16](g, n, center)
		low, width := uint32(oneOf(g, g.edge(), -g.Uint64N(9))), uint32(g.edge())
		checkSelection(t, g, n,
			func(dst, sel []int32) []int32 { return selectDifferenceScalar(dst, x, y, sel, low, width, invert) },
			func(dst, sel []int32) []int32 { return SelectDifference(dst, x, y, sel, low, width, invert) })
	})
}

func TestSelectCodes(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		var set CodeSet
		for range g.IntN(400) {
			set.Add(byte(g.Uint32()))
		}
		codes := column[uint8](g, n, g.edge())
		checkSelection(t, g, n,
			func(dst, sel []int32) []int32 { return selectCodesScalar(dst, codes, sel, &set) },
			func(dst, sel []int32) []int32 { return SelectCodes(dst, codes, sel, &set) })
	})
}

func TestSelectMembers(t *testing.T) {
	t.Run("8", testSelectMembers[uint8])
	t.Run("16", testSelectMembers[uint16])
	t.Run("32", testSelectMembers[uint32])
	t.Run("64", testSelectMembers[int64])
}

func testSelectMembers[T Integer](t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		set := Members{Span: g.Uint64N(2 << g.IntN(17))}
		set.Bits = allocate[uint64](g, int(set.Span/64+1))
		for i := range set.Bits { // including the bits above Span, which must not count
			set.Bits[i] = g.Uint64()
		}
		center, shift, invert := uint64(T(g.edge())), oneOf(g, 0, 0, 0, 0, g.IntN(64)), g.IntN(2) == 0
		offset := oneOf(g, 0, set.Span, g.Uint64N(set.Span+1), g.edge()) - center<<shift
		values := column[T](g, n, center)
		checkSelection(t, g, n,
			func(dst, sel []int32) []int32 {
				return selectMembersScalar(dst, values, sel, set, offset, shift, invert)
			},
			func(dst, sel []int32) []int32 { return SelectMembers(dst, values, sel, set, offset, shift, invert) })
	})
}

func TestSelectSetBits(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		bitmap := column[uint8](g, (n+7)/8, g.edge())
		sel := g.selection(n)
		want := selectSetBitsScalar(make([]int32, n), bitmap, sel)
		requireSame(t, want, SelectSetBits(oneOf(g, sel, allocate[int32](g, len(sel))), bitmap, sel))
	})
}

func TestSelectSetBitsPanicsOutsideBitmap(t *testing.T) {
	for _, row := range []int32{-1, math.MinInt32, 512, math.MaxInt32} {
		for at := range 16 {
			sel := slices.Repeat([]int32{511}, 16)
			sel[at] = row
			require.Panics(t, func() { SelectSetBits(sel, make([]byte, 64), sel) })
		}
	}
}

func TestWiden(t *testing.T) {
	t.Run("8 to 32", testWiden[int32, uint8])
	t.Run("16 to 32", testWiden[int32, uint16])
	t.Run("32 to 32", testWiden[int32, uint32])
	t.Run("8 to 64", testWiden[uint64, uint8])
	t.Run("16 to 64", testWiden[uint64, uint16])
	t.Run("32 to 64", testWiden[uint64, uint32])
}

func testWiden[D int32 | uint64, S Narrow](t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		src, base, shift := column[S](g, n, g.edge()), D(g.edge()), oneOf(g, 0, g.IntN(64))
		want, got := make([]D, n), allocate[D](g, n)
		widenScalar(want, src, base, shift)
		Widen(got, src, base, shift)
		requireSame(t, want, got)
	})
}

func TestSum(t *testing.T) {
	t.Run("8", testSum[uint8])
	t.Run("16", testSum[uint16])
	t.Run("32", testSum[uint32])
}

func testSum[T Narrow](t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		values := column[T](g, n, oneOf(g, g.edge(), math.MaxUint64))
		require.Equal(t, sumScalar(values), Sum(values))
	})
}

func TestSumHalves(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		values := column[int64](g, n, g.edge())
		wantLow, wantHigh := sumHalvesScalar(values)
		low, high := SumHalves(values)
		require.Equal(t, wantLow, low)
		require.Equal(t, wantHigh, high)
	})
}

var arithmetic = []struct {
	name           string
	kernel, scalar func(dst, a, b []int64) bool
	exact          func(z, x, y *big.Int) *big.Int
}{
	{"Add", Add, addScalar, (*big.Int).Add},
	{"Subtract", Subtract, subtractScalar, (*big.Int).Sub},
	{"Multiply", Multiply, multiplyScalar, (*big.Int).Mul},
}

func TestArithmetic(t *testing.T) {
	for _, op := range arithmetic {
		t.Run(op.name, func(t *testing.T) {
			forEachLength(t, func(g *generator, n int) {
				a, b := column[int64](g, n, oneOf(g, 0, g.edge())), column[int64](g, n, oneOf(g, 0, g.edge()))
				want := make([]int64, n)
				if n > 0 { // one row that may overflow, checked against exact arithmetic
					i := g.IntN(n)
					a[i], b[i] = int64(g.edge()), int64(g.edge())
					exact := op.exact(new(big.Int), big.NewInt(a[i]), big.NewInt(b[i]))
					require.Equal(t, !exact.IsInt64(), op.scalar(want, a[i:i+1], b[i:]))
					require.Equal(t, exact.IsInt64(), exact.Cmp(big.NewInt(want[0])) == 0)
				}
				overflow, got := op.scalar(want, a, b), oneOf(g, a, b, allocate[int64](g, n))
				require.Equal(t, overflow, op.kernel(got, a, b))
				requireSame(t, want, got)
			})
		})
	}
}

func TestUnpack(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		lane := oneOf(g, 8, 16, 32, 64)
		ones, width := math.MaxUint64/(uint64(1)<<lane-1), g.IntN(lane-1)
		mask := (uint64(1)<<width - 1) * ones
		s := &Stripe{
			Right: g.Uint64N(64), Left: g.Uint64N(64), LowMask: mask & g.Uint64(), HighMask: mask & g.Uint64(), Wide: lane == 64,
			Factor: oneOf(g, 1, 1+g.Uint64N(1<<(lane-1-width))), Base: g.Uint64N(1<<(lane-1)) * ones,
		}
		low, high, got, want := allocate[byte](g, 8*n), allocate[byte](g, 8*n), allocate[byte](g, 8*n), make([]byte, 8*n)
		for i := range low {
			low[i], high[i] = byte(g.Uint32()), byte(g.Uint32())
		}
		unpackScalar(want, low, high, s)
		Unpack(got, low, high, s)
		requireSame(t, want, got)
	})
}

func TestExpandSymbols(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		var table Symbols
		shortest := g.IntN(9)
		for code := range table.Values {
			table.Values[code], table.Lengths[code] = g.Uint64(), uint8(shortest+g.IntN(9-shortest))
		}
		codes, got, limit := allocate[byte](g, n), allocate[byte](g, g.IntN(8*n+SymbolRoom+1)), oneOf(g, Escape, Escape+1)
		for i := range codes {
			codes[i] = byte(g.IntN(limit))
		}
		want := make([]byte, len(got))
		wantRead, wantWritten := expandSymbolsScalar(want, codes, &table)
		read, written := expandSymbolsVector(got, codes, &table)
		if !Accelerated() {
			read, written = ExpandSymbols(got, codes, &table)
		}
		require.Equal(t, wantRead, read)
		requireSame(t, want[:wantWritten], got[:written])
	})
}

func TestAccumulate(t *testing.T) {
	t.Run("16", testAccumulate[uint16])
	t.Run("32", testAccumulate[uint32])
}

func testAccumulate[T Narrow](t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		values, start, step := column[T](g, n, g.edge()), T(g.edge()), T(g.edge())
		want := slices.Clone(values)
		accumulateScalar(want, start, step)
		Accumulate(values, start, step)
		requireSame(t, want, values)
	})
}

func TestSumFloats(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		values, spread := allocate[float64](g, n), oneOf(g, 1, 20, 60, 2000)
		for i := range values {
			values[i] = math.Ldexp(g.Float64()-0.5, g.IntN(spread)-spread/3)
		}
		var want, got [FloatParts]float64
		exact := sumFloatsScalar(&want, values)
		require.Equal(t, exact, SumFloats(&got, values))
		if exact {
			require.Equal(t, want, got)
		}
	})
}
