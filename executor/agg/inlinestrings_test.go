package agg

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// Groups keep their numbers, and are found, while their strings are inline, and after long or many strings have ended that.
func TestInlineStringsMatchSerializedKeys(t *testing.T) {
	defer func(limit int) { inlineGroupsMax = limit }(inlineGroupsMax)
	inlineGroupsMax = 1000
	serialized := &expr.Context{Flags: optimization.Set{}.With(optimization.PackedKeys).Flags}
	var inlineWithLong, left int
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 5))
		types := []*tipb.FieldType{{Tp: column.TypeVarchar, Collate: []int32{-63, -46, -45, -255}[rng.IntN(4)]}}
		inline, err := NewGrouper(types)
		require.NoError(t, err)
		reference, err := NewGrouperFor(types, serialized)
		require.NoError(t, err)
		batch := func() []arrow.Array {
			return []arrow.Array{similarStrings(rng, types[0], inlineStringMax+[]int{0, 1, 3, 20}[rng.IntN(4)])}
		}
		batches := [][]arrow.Array{batch(), batch(), batch(), batch()}
		for _, cols := range append(batches, batches...) {
			require.Equal(t, reference.Group(cols, cols[0].Len(), nil), inline.Group(cols, cols[0].Len(), nil), seed)
			for _, probe := range [][]arrow.Array{batch(), batches[0]} {
				require.Equal(t, reference.Find(probe, probe[0].Len(), nil), inline.Finder().Find(probe, probe[0].Len(), nil), seed)
			}
		}
		switch table := inlineTableOf(inline); {
		case table == nil:
			left++
		case table.long != nil:
			inlineWithLong++
		}
	}
	require.Greater(t, min(inlineWithLong, left), 20)
}

func inlineTableOf(g *Grouper) *inlineTable {
	if collated, ok := g.table.(*collatedTable); ok {
		return collated.inline
	}
	return g.table.(*stringTable).inline
}

// similarStrings returns NULLs and strings that differ only in their length or in one character, which may be a zero or a space.
func similarStrings(rng *rand.Rand, ft *tipb.FieldType, longest int) arrow.Array {
	b := column.NewBuilder(ft, 0)
	others := strings.Split("\x00, ,\x0f,\x10,a,A,b,ß,é,Й,中,😀,\xff", ",")
	for range 1 + rng.IntN(700) {
		s := slices.Repeat([]string{[]string{"\x00", "e"}[rng.IntN(2)]}, rng.IntN(longest+1))
		if len(s) > 0 {
			s[rng.IntN(len(s))] = others[rng.IntN(len(others))]
		}
		if rng.IntN(20) == 0 {
			b.AppendNull()
		} else {
			b.AppendBytes([]byte(strings.Join(s, "")))
		}
	}
	return b.Array()
}

// BenchmarkGroupStrings groups a million rows by text keys with the given numbers of distinct values.
func BenchmarkGroupStrings(b *testing.B) {
	const batches = 256
	text := &tipb.FieldType{Tp: column.TypeVarchar, Collate: -46}
	for _, values := range [][]int{{100}, {100, 100}, {5000}, {50_000}, {1_000_000}, {100, 100, 50_000, 100, 100, 50_000}} {
		rng := rand.New(rand.NewPCG(1, 1))
		input, types := make([][]arrow.Array, batches), make([]*tipb.FieldType, len(values))
		for c, n := range values {
			types[c] = text
			for i := range input {
				input[i] = append(input[i], benchmarkStrings(rng, text, n))
			}
		}
		b.Run(fmt.Sprint(values), func(b *testing.B) {
			var out []uint32
			for b.Loop() {
				g, err := NewGrouper(types)
				require.NoError(b, err)
				g.NameStrings()
				for _, cols := range input {
					out = g.Group(cols, column.BatchSize, out)
				}
				b.ReportMetric(float64(g.Bytes())/(1<<20), "MiB")
			}
		})
	}
}

// benchmarkStrings returns a batch of random strings, dictionary-encoded if the columnar replica would do that.
func benchmarkStrings(rng *rand.Rand, ft *tipb.FieldType, values int) arrow.Array {
	b := column.NewBuilder(ft, column.BatchSize)
	for range column.BatchSize {
		b.AppendBytes(fmt.Appendf(nil, "key%0*d", len(fmt.Sprint(values)), rng.IntN(values)))
	}
	return dictionaryEncode(b.Array().(*array.Binary))
}
