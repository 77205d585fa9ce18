package spatial

import (
	"bytes"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func inRanges(ranges []KeyRange, key []byte) bool {
	return slices.ContainsFunc(ranges, func(r KeyRange) bool {
		return bytes.Compare(r.Start[:], key) <= 0 && bytes.Compare(key, r.End[:]) < 0
	})
}

// cornerCoordinates returns numbers around a centre, at distances of many sizes, and those at the bounds of shells and cells.
func cornerCoordinates(r *rand.Rand) []float64 {
	scales := []int{0, 20, -1074, 1020, r.IntN(2000) - 1000}
	centre := math.Ldexp(float64(r.IntN(9)-4)+r.Float64()*float64(r.IntN(2)), scales[r.IntN(len(scales))])
	list := []float64{centre, math.Nextafter(centre, math.Inf(1)), math.Nextafter(centre, math.Inf(-1))}
	_, exponent := math.Frexp(centre)
	exponent -= r.IntN(50) * r.IntN(2)
	for range 6 {
		list = append(list, centre+math.Ldexp(float64(r.IntN(17)-8)/8, exponent-r.IntN(6)))
	}
	extremes := []float64{0, math.Copysign(0, -1), -centre, centre / 4, math.MaxFloat64, -math.MaxFloat64, 5e-324, 1}
	return append(list, extremes[r.IntN(len(extremes))])
}

// TestWindowFindsEveryIntersectingBox shows that neither the ranges nor the filter lose a shape, at any magnitude.
func TestWindowFindsEveryIntersectingBox(t *testing.T) {
	r, found := rand.New(rand.NewPCG(1, 2)), 0
	for range 1500 {
		xs, ys := cornerCoordinates(r), cornerCoordinates(r)
		if r.IntN(2) == 0 {
			ys = xs
		}
		box := func(isPoint bool) Box {
			x, y, otherX, otherY := xs[r.IntN(len(xs))], ys[r.IntN(len(ys))], xs[r.IntN(len(xs))], ys[r.IntN(len(ys))]
			if isPoint {
				return Box{x, y, x, y}
			}
			return Box{min(x, otherX), min(y, otherY), max(x, otherX), max(y, otherY)}
		}
		w := newWindow(box(r.IntN(4) == 0), r.IntN(4) == 0)
		ranges := w.Ranges()
		require.Less(t, len(ranges), 4*maxCells, "%v", w.box)
		var bounds [][]byte
		for i := range ranges {
			bounds = append(bounds, ranges[i].Start[:], ranges[i].End[:])
		}
		require.True(t, slices.IsSortedFunc(bounds, bytes.Compare), "%v", w.box)
		for range 60 {
			if b := box(w.pointsOnly || r.IntN(3) == 0); b.Intersects(w.box) {
				found++
				if key := appendBoxKey(nil, b); !inRanges(ranges, key) || !w.MayMatch(key) {
					t.Fatalf("the window %v misses %v; the filter accepts it: %v", w.box, b, w.MayMatch(key))
				}
			}
		}
	}
	require.Greater(t, found, 20000)
}

// TestWindowReadsLittleMoreThanItFinds shows that the cost of a search depends on neither the place nor the unit of the data.
func TestWindowReadsLittleMoreThanItFinds(t *testing.T) {
	for _, c := range []struct{ x, y, unit, size float64 }{
		{0, 0, 1, 0}, {-0.5, -0.5, 1e-200, 0}, {1e9, -0.5, 1e3, 0}, {-0.5, -0.5, 1e200, 0.005}, {-70, 40, 1, 0.005},
	} {
		r := rand.New(rand.NewPCG(3, 4))
		square := func(side float64) Box {
			x, y := c.x+r.Float64(), c.y+r.Float64()
			return Box{x * c.unit, y * c.unit, (x + side) * c.unit, (y + side) * c.unit}
		}
		boxes, keys := make([]Box, 5000), make([][]byte, 5000)
		for i := range boxes {
			boxes[i] = square(c.size)
			keys[i] = appendBoxKey(nil, boxes[i])
		}
		const windows = 10
		var seeks, entries, rows, results int
		for range windows {
			w := newWindow(square(0.08), false)
			ranges := w.Ranges()
			seeks += len(ranges)
			for i, key := range keys {
				if inRanges(ranges, key) {
					if entries++; w.MayMatch(key) {
						rows++
					}
				}
				if boxes[i].Intersects(w.box) {
					results++
				}
			}
		}
		require.Less(t, seeks, 80*windows, "%v", c)
		require.Less(t, entries, 8*results, "%v", c)
		require.LessOrEqual(t, rows, results+results/20, "%v", c)
	}
}

// TestIndexKeysAreStable guards the stored format.
func TestIndexKeysAreStable(t *testing.T) {
	var keys []string
	for _, b := range []Box{{}, {1, -2, 1, -2}, {10, 10, 10.1, 10.5}, {-1, -1, 3, 3}} {
		keys = append(keys, hex.EncodeToString(appendBoxKey(nil, b)))
	}
	require.Equal(t, []string{
		"0000c0000000000000000000000030", "043464000000000000000000000030", "0436f300000000000000000000000500000c40",
		"84340000000000000000000000000030307070",
	}, keys)
}
