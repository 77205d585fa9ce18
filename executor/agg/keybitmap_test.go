package agg

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// Members.Among selects the rows of a packed column that Find matches, for dense and for sparse keys.
func TestMembersMatchFind(t *testing.T) {
	ft := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.SampledFrom([]int64{300, 3000, 100_000}).Draw(t, "greatest key")
		b := column.NewBuilder(ft, 0)
		for range rapid.IntRange(1, 200).Draw(t, "keys") {
			b.AppendInt64(rapid.Int64Range(-most, most).Draw(t, "key"))
		}
		g, err := NewGrouper([]*tipb.FieldType{ft})
		require.NoError(t, err)
		keys := b.Detach()
		_, err = indexNumbers(g, 1, []arrow.Array{keys}, keys.Len())
		require.NoError(t, err)

		width, shift := rapid.SampledFrom([]int{0, 1, 2, 4}).Draw(t, "width"), rapid.IntRange(0, 3).Draw(t, "shift")
		const rows = 100
		numbers := rapid.SliceOfN(rapid.Byte(), rows*width, rows*width).Draw(t, "numbers")
		base := uint64(rapid.Int64Range(-most, most).Draw(t, "base"))
		packed := column.NewPacked(column.Int64, rows, base, shift, width, numbers, nil, 0)
		sel := column.Ascending(rows)
		if rapid.Bool().Draw(t, "some") {
			sel = sel[rows/3 : rows/2]
		}
		var want []int32
		found := g.Find([]arrow.Array{packed.Plain(nil, nil)}, rows, nil)
		for _, r := range sel {
			if found[r] >= 0 {
				want = append(want, r)
			}
		}
		if len(sel) == rows {
			sel = nil
		}
		require.Equal(t, fmt.Sprint(want), fmt.Sprint(g.Finder().Members().Among(packed, sel, nil)))
	})
}

// A hash table finds the few keys that it has among many others.
func TestSelectiveProbes(t *testing.T) {
	const keys, span = 500, 1 << 20
	ft := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20}
	rng := rand.New(rand.NewPCG(1, 2))
	b, number := column.NewBuilder(ft, 0), map[int64]int32{}
	for len(number) < keys {
		k := rng.Int64N(span) - span/2
		if _, ok := number[k]; !ok {
			number[k] = int32(len(number))
			b.AppendInt64(k)
		}
	}
	g, err := NewGrouper([]*tipb.FieldType{ft})
	require.NoError(t, err)
	_, err = indexNumbers(g, 1, []arrow.Array{b.Array()}, keys)
	require.NoError(t, err)
	known := b.I64
	for _, finder := range []*Grouper{g, g.Finder()} {
		for range 16 {
			probe := column.NewBuilder(ft, 0)
			for i := range column.BatchSize {
				if i%20 == 0 {
					probe.AppendInt64(known[rng.IntN(keys)])
				} else {
					probe.AppendInt64(rng.Int64N(2*span) - span)
				}
			}
			for i, id := range finder.Find([]arrow.Array{probe.Array()}, column.BatchSize, nil) {
				want, ok := number[probe.I64[i]]
				if !ok {
					want = -1
				}
				require.Equal(t, want, id)
			}
		}
	}
}
