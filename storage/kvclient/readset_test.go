package kvclient

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The union of reads has exactly their keys. Condensed reads have at least these, and no later timestamps.
func TestUnionAndCondense(t *testing.T) {
	key := rapid.Custom(func(t *rapid.T) []byte { return rapid.SliceOfN(rapid.ByteRange(0, 3), 0, 3).Draw(t, "key") })
	rapid.Check(t, func(t *rapid.T) {
		var reads []*read
		for i := range rapid.IntRange(1, 12).Draw(t, "reads") {
			r := &read{KeyRange: KeyRange{key.Draw(t, "start"), key.Draw(t, "end")}, ts: rapid.Uint64Range(1, 3).Draw(t, "ts"), seq: i}
			reads = append(reads, r)
		}
		ranges, most := union(slices.Clone(reads)), rapid.IntRange(1, 4).Draw(t, "most")
		condensed := condense(slices.Clone(reads), most)
		require.LessOrEqual(t, len(condensed), most)
		for i := 1; i < len(ranges); i++ {
			require.True(t, len(ranges[i-1].End) > 0 && string(ranges[i-1].End) < string(ranges[i].Start))
		}
		for _, k := range rapid.SliceOfN(key, 20, 20).Draw(t, "keys") {
			at := slices.IndexFunc(reads, func(r *read) bool { return r.contains(k) })
			require.Equal(t, at >= 0, slices.ContainsFunc(ranges, func(r KeyRange) bool { return r.contains(k) }))
			if at >= 0 {
				require.True(t, slices.ContainsFunc(condensed, func(r *read) bool {
					return r.contains(k) && r.ts <= reads[at].ts && r.seq <= reads[at].seq
				}))
			}
		}
	})
}

// A read set stays bounded, and keeps the reads of two tables apart.
func TestReadSetIsBounded(t *testing.T) {
	s := &readSet{}
	for i := range readsMax {
		s.addKeys(1, fmt.Appendf(nil, "table 1/%08d", 2*i), fmt.Appendf(nil, "table 3/%08d", 2*i))
	}
	require.LessOrEqual(t, len(s.reads), readsMax)
	covers := func(key string) bool {
		return slices.ContainsFunc(s.reads, func(r *read) bool { return r.contains([]byte(key)) })
	}
	require.True(t, covers("table 1/00000000") && covers("table 3/00070000"))
	require.False(t, covers("table 2/00000000"))
}
