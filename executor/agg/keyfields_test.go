package agg

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Keys of two short strings and a number keep their group numbers while the grouper interns the strings, indexes the keys
// directly, and gives that up again for keys with other bits.
func TestCompositeKeysAreIndexedDirectly(t *testing.T) {
	text, number := &tipb.FieldType{Tp: column.TypeVarString, Collate: -46}, &tipb.FieldType{Tp: column.TypeLongLong}
	types := []*tipb.FieldType{text, number, text}
	for _, strings := range []int{7, 100_000} {
		g, err := NewGrouper(types)
		require.NoError(t, err)
		g.NameStrings()
		rng, known, packed := rand.New(rand.NewPCG(1, 2)), map[[3]int]uint32{}, 0
		for batch := range 40 {
			cols := []*column.Builder{column.NewBuilder(text, 0), column.NewBuilder(number, 0), column.NewBuilder(text, 0)}
			var want []uint32
			for range column.BatchSize {
				key := [3]int{rng.IntN(3), rng.IntN(4000), rng.IntN(strings)}
				if batch > 30 {
					key[1] -= 100
				}
				cols[0].AppendBytes([]byte{"ANR"[key[0]], ' '}[:1+rng.IntN(2)])
				cols[1].AppendInt64(int64(key[1]))
				if key[2] == 0 {
					cols[2].AppendNull()
				} else {
					cols[2].AppendBytes(fmt.Appendf(nil, "%07d", key[2]))
				}
				if _, ok := known[key]; !ok {
					known[key] = uint32(len(known))
				}
				want = append(want, known[key])
			}
			got := g.Group([]arrow.Array{cols[0].Array(), cols[1].Array(), cols[2].Array()}, len(want), nil)
			require.Equal(t, want, got, "%d strings, batch %d", strings, batch)
			if words, ok := g.table.(*wordTable); ok && words.fields != nil {
				packed++
			}
		}
		require.Equal(t, strings == 7, packed > 10, packed)
	}
}
