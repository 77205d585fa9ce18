package agg_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/agg"
)

func TestSketchEstimatesUnionAndIntersection(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	a, b := agg.NewSketch(1024), agg.NewSketch(1024)
	for i := range 90_000 {
		h := random.Uint64()
		if i < 60_000 {
			a.Add(h)
		}
		if i >= 30_000 {
			b.Add(h)
		}
	}
	either, both := agg.Union(a, b)
	require.InEpsilon(t, 90_000, either, 0.15)
	require.InEpsilon(t, 30_000, both, 0.25)
	either, both = agg.Union(a, agg.NewSketch(1024))
	require.InEpsilon(t, 60_000, either, 0.15)
	require.Zero(t, both)
}
