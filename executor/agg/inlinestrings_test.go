package agg

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// Groups keep their numbers while their strings are inline, and after a long string or the table's size has ended that.
func TestInlineStringsMatchSerializedKeys(t *testing.T) {
	defer func(limit int) { inlineGroupsMax = limit }(inlineGroupsMax)
	inlineGroupsMax = 1000
	serialized := &expr.Context{Flags: optimization.Set{}.With(optimization.PackedKeys).Flags}
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 5))
		types := []*tipb.FieldType{{Tp: column.TypeVarchar, Collate: []int32{-63, -46}[rng.IntN(2)]}}
		inline, err := NewGrouper(types)
		require.NoError(t, err)
		inline.NameStrings()
		reference, err := NewGrouperFor(types, serialized)
		require.NoError(t, err)
		var batches []arrow.Array
		for range 6 {
			batches = append(batches, similarStrings(rng, types[0], inlineStringMax+rng.IntN(8)/7))
		}
		for _, a := range append(batches, batches...) {
			cols := []arrow.Array{a}
			require.Equal(t, reference.Group(cols, a.Len(), nil), inline.Group(cols, a.Len(), nil), seed)
		}
	}
}

// similarStrings returns NULLs and strings that differ only in their length or in one byte, which may be a zero or a space.
func similarStrings(rng *rand.Rand, ft *tipb.FieldType, longest int) arrow.Array {
	b := column.NewBuilder(ft, 0)
	for range 1 + rng.IntN(700) {
		s := make([]byte, rng.IntN(longest+1))
		if len(s) > 0 {
			s[rng.IntN(len(s))] = "\x00 \x0f\x10abcdefghi\xff"[rng.IntN(14)]
		}
		if rng.IntN(20) == 0 {
			b.AppendNull()
		} else {
			b.AppendBytes(s)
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
