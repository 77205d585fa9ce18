package agg

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Empty strings, which skip the hash table, have the number of their first appearance, that of spaces, and not that of NULL.
func TestSparseStringsAreNumberedInOrder(t *testing.T) {
	text := &tipb.FieldType{Tp: column.TypeVarString, Collate: -46}
	g, err := NewGrouper([]*tipb.FieldType{text})
	require.NoError(t, err)
	g.NameStrings()
	rng, known := rand.New(rand.NewPCG(1, 2)), map[string]uint32{}
	for batch := range 20 {
		b, want := column.NewBuilder(text, 0), []uint32(nil)
		for range 200 {
			s := fmt.Sprint("more than sixteen bytes ", rng.IntN(500))
			if batch > 2 {
				s = []string{s, "", "", "", "  ", "NULL"}[rng.IntN(6)]
			}
			if s == "NULL" {
				b.AppendNull()
			} else {
				b.AppendBytes([]byte(s))
			}
			s = strings.TrimRight(s, " ")
			if _, ok := known[s]; !ok {
				known[s] = uint32(len(known))
			}
			want = append(want, known[s])
		}
		require.Equal(t, want, g.Group([]arrow.Array{b.Array()}, len(want), nil), batch)
	}
	require.Equal(t, known[""]+1, g.table.(*stringTable).empty)
}
