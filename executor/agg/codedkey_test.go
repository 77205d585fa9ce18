package agg

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/columntest"
)

// A dictionary-encoded key, also after a selection, gets the group numbers and first values of the plain column.
func TestCodedKeyMatchesPlain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		types := []*tipb.FieldType{rapid.SampledFrom([]*tipb.FieldType{binType, foldedType}).Draw(t, "type")}
		byCodes, err := NewGrouper(types)
		require.NoError(t, err)
		byCodes.NameStrings()
		byRows, err := NewGrouper(types)
		require.NoError(t, err)
		for range 3 {
			words := drawStrings(t, types[0], 5, rapid.Bool().Draw(t, "nulls"))
			rows := rapid.SliceOfN(rapid.Int32Range(0, 4), 15, 40).Draw(t, "rows")
			key := columntest.Encode(words)
			if coded, ok := key.(*column.Coded); ok {
				key = coded.Select(rows)
			} else {
				key = column.Gather(words, rows)
			}
			want := byRows.Group([]arrow.Array{column.Gather(words, rows)}, len(rows), nil)
			require.Equal(t, want, byCodes.Group([]arrow.Array{key}, len(rows), nil))
		}
		for i := range byRows.Len() {
			require.Equal(t, rowText(byRows.Keys(i, i+1), types, 0), rowText(byCodes.Keys(i, i+1), types, 0))
		}
	})
}

// A small first batch makes a hash table, which later becomes an array, and a hash table again for a distant key.
func TestGrouperReturnsToDirectIndexing(t *testing.T) {
	g, err := NewGrouper([]*tipb.FieldType{intType})
	require.NoError(t, err)
	rng, numbers := rand.New(rand.NewPCG(1, 2)), map[int64]uint32{}
	add := func(rows int, limit int64) (direct bool) {
		b := column.NewBuilder(intType, rows)
		for range rows {
			b.AppendInt64(rng.Int64N(limit))
		}
		for i, got := range g.Group([]arrow.Array{b.Array()}, rows, nil) {
			if _, ok := numbers[b.I64[i]]; !ok {
				numbers[b.I64[i]] = uint32(len(numbers))
			}
			require.Equal(t, numbers[b.I64[i]], got)
		}
		return g.table.(*wordTable).near != nil
	}
	require.False(t, add(10, 3000))
	add(4000, 3000)
	for range 20 {
		require.True(t, add(1000, 3000))
	}
	require.False(t, add(10, 1<<40))
	require.False(t, add(4000, 4000))
}
