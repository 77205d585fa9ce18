package raftstore

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// A split reserves one ID for the region and one for each replica, so the IDs of regions advance in equal steps.
func TestRegionsSpreadOverApplyLoops(t *testing.T) {
	const regionsPerLoop = 200
	for _, loops := range []int{2, 3, 4, 16, 64} {
		s := &Store{clock: SystemClock{}, router: &router{writeLoops: make([]*writeLoop, 1)}}
		for range loops {
			s.applyLoops = append(s.applyLoops, new(applyLoop))
		}
		for _, step := range []uint64{1, 2, 3, 4, 6, 8, 55, 64, 1000, 1 << 32} {
			regions := make([]int, loops)
			for i := range uint64(loops * regionsPerLoop) {
				regions[slices.Index(s.applyLoops, s.newPeer(2+i*step, 1).apply)]++
			}
			require.Greater(t, slices.Min(regions), regionsPerLoop*2/3, "%d loops, step %d", loops, step)
			require.Less(t, slices.Max(regions), regionsPerLoop*4/3, "%d loops, step %d", loops, step)
		}
	}
}
