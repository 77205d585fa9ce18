package kvclient

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A batch gets the columns of exactly its pairs, wherever it ends, or none if a pair came without them.
func TestIngestedColumnsFollowBatches(t *testing.T) {
	var in Ingestion
	types := []*tipb.FieldType{{Tp: column.TypeLongLong}}
	var batches []string
	pairs, next := 0, int64(0)
	add := func(n int) { // as Ingestion.Add, with batches of three pairs
		for range n {
			if pairs == 3 {
				text := "none"
				if arrays := arraysOf(in.columns.detach(), pairs); arrays != nil {
					text = arrays[0].String()
				}
				batches, pairs = append(batches, text), 0
			}
			pairs, next = pairs+1, next+1
			in.columns.added++
		}
	}
	addWithColumns := func(n int) {
		b := column.NewBuilder(types[0], 0)
		for i := range int64(n) {
			b.AppendInt64(next + i)
		}
		require.NoError(t, in.WithColumns([]arrow.Array{b.Array()}, types, func() error { add(n); return nil }))
		clear(b.I64)
	}
	addWithColumns(2)
	addWithColumns(5)
	add(1)
	addWithColumns(5)
	require.Equal(t, []string{"[0 1 2]", "[3 4 5]", "none", "[9 10 11]"}, batches)
}
