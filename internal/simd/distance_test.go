//go:build unix

package simd

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

// vector returns n elements whose magnitudes differ, so that the order of additions matters. Some vectors have extreme ones.
func (g *generator) vector(n int) []byte {
	v, scale := allocate[byte](g, 4*n), oneOf(g, 1, 1, 1e-42, 1e34)
	for i := range n {
		binary.LittleEndian.PutUint32(v[4*i:], math.Float32bits(float32(g.NormFloat64()*scale*float64(int(1)<<g.IntN(10)))))
	}
	return v
}

// The distance kernels return the bits of their scalar definitions, which are close to plain sums.
func TestDistancesMatchScalar(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		if n > maxRows {
			return
		}
		a, b := g.vector(n), g.vector(n)
		ab, aa, bb, squared := dotScalar(0, a, b), dotScalar(0, a, a), dotScalar(0, b, b), squaredDistanceScalar(0, a, b)
		require.Equal(t, ab, Dot(a, b))
		require.Equal(t, squared, SquaredDistance(a, b))
		if aa*bb == 0 {
			require.True(t, math.IsNaN(CosineDistance(a, b)))
			return
		}
		require.Equal(t, 1-min(max(ab/math.Sqrt(aa*bb), -1), 1), CosineDistance(a, b))
		var plain float64
		for i := range n {
			plain += Element(a, i) * Element(b, i)
		}
		require.InDelta(t, plain, ab, 1e-12*math.Sqrt(aa*bb))
		require.InDelta(t, aa+bb-2*plain, squared, 1e-12*(aa+bb))
	})
}

func TestNibbleDotsMatchScalar(t *testing.T) {
	forEachLength(t, func(g *generator, n int) {
		if n > 100 {
			return
		}
		groups := 1 + g.IntN(5)
		codes, factors, extreme := allocate[byte](g, n*groups*NibbleGroup/2), allocate[int8](g, groups*NibbleGroup), g.IntN(4) == 0
		for i := range codes {
			codes[i] = byte(g.Uint32()) | byte(255*b2i(extreme))
		}
		for i := range factors {
			if factors[i] = int8(g.Uint32()); extreme {
				factors[i] = math.MinInt8
			}
		}
		got, want := allocate[int32](g, n), make([]int32, n)
		NibbleDots(got, codes, factors)
		nibbleDotsScalar(want, codes, factors)
		require.Equal(t, want, got)
	})
}

func BenchmarkDistance(b *testing.B) {
	v := make([]byte, 4*768)
	for name, f := range map[string]func(a, b []byte) float64{
		"dot": Dot, "squared": SquaredDistance, "cosine": CosineDistance,
		"scalar dot": func(a, b []byte) float64 { return dotScalar(0, a, b) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				f(v, v)
			}
		})
	}
}
