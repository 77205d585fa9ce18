package agg

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// For every key density, and so every kind of index, equal keys get the same number, Find returns that number, and other keys are
// not found. If all keys are unique, their numbers are the row numbers.
func TestIndexMatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := drawKeys(t)
		g, err := NewGrouper([]*tipb.FieldType{intType})
		require.NoError(t, err)
		ids, err := indexNumbers(g, 1, []arrow.Array{keys.Array()}, keys.Len())
		require.NoError(t, err)
		numbers, known := map[int64]uint32{}, map[uint32]int64{}
		for i, id := range ids {
			k := keys.I64[i]
			if _, ok := numbers[k]; !ok {
				require.NotContains(t, known, id)
				numbers[k], known[id] = id, k
			}
			require.Equal(t, numbers[k], id)
			require.Less(t, int(id), g.Len())
		}
		require.Equal(t, len(numbers), g.Len())
		if len(numbers) == keys.Len() {
			require.EqualValues(t, 0, ids[0])
			require.IsIncreasing(t, append(ids, uint32(len(ids))))
		}
		probe := column.NewBuilder(intType, 0)
		for _, k := range keys.I64 {
			for _, at := range []int64{k, k - 1, k + 1, k + 64, -k, k + 1<<50} {
				probe.AppendInt64(at)
			}
		}
		for i, id := range g.Finder().Find([]arrow.Array{probe.Array()}, probe.Len(), nil) {
			want, ok := numbers[probe.I64[i]]
			require.Equal(t, ok, id >= 0)
			require.True(t, !ok || want == uint32(id))
		}
	})
}

// drawKeys draws dense, medium or sparse keys, ascending or not, with or without duplicates.
func drawKeys(t *rapid.T) *column.Builder {
	gap := rapid.SampledFrom([]int64{2, 30, 1 << 40}).Draw(t, "gap")
	key := rapid.Int64Range(-1000, 1000).Draw(t, "least")
	ascending, duplicates := rapid.Bool().Draw(t, "ascending"), rapid.Bool().Draw(t, "duplicates")
	keys := column.NewBuilder(intType, 0)
	for i := range rapid.IntRange(1, 300).Draw(t, "rows") {
		if key += rapid.Int64Range(1, gap).Draw(t, "step"); !ascending && i%3 == 2 {
			key -= 3 * gap
		}
		if duplicates && i%7 == 6 {
			key = keys.I64[i/2]
		}
		keys.AppendInt64(key)
	}
	return keys
}
