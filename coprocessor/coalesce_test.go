package coprocessor

import (
	"context"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
)

// The sink receives all selected rows in order, whatever the batch sizes, and receives the first batch immediately.
func TestCoalescingPreservesRowsAndOrder(t *testing.T) {
	fields := []*tipb.FieldType{{Tp: column.TypeLongLong}, {Tp: column.TypeVarchar}}
	rapid.Check(t, func(t *rapid.T) {
		var want, got []string
		appendRows := func(list *[]string, b executor.Batch) {
			for i := range b.Len() {
				*list = append(*list, b.Cols[0].ValueStr(b.Row(i))+" "+b.Cols[1].ValueStr(b.Row(i)))
			}
		}
		calls := 0
		sink := &batchSink{take: func(b executor.Batch, _ *coprocessor.KeyRange) error {
			calls++
			require.LessOrEqual(t, b.Len(), column.BatchSize)
			appendRows(&got, b)
			return nil
		}}
		out := &output{fields: fields, offsets: []uint32{0, 1}, sink: sink, small: newCoalescer(fields, nil)}
		batches := rapid.IntRange(1, 60).Draw(t, "batches")
		for i := range batches {
			b := drawBatch(t, fields, i)
			appendRows(&want, b)
			require.NoError(t, out.add(context.Background(), b))
			if i == 0 {
				require.Equal(t, want, got)
			}
		}
		require.NoError(t, out.flush(context.Background()))
		require.Equal(t, want, got)
		require.LessOrEqual(t, calls, batches)
	})
}

// drawBatch draws a small or large batch, sometimes with a long string. Its values identify it as batch number i.
func drawBatch(t *rapid.T, fields []*tipb.FieldType, i int) executor.Batch {
	numbers, texts := column.NewBuilder(fields[0], 0), column.NewBuilder(fields[1], 0)
	rows := rapid.SampledFrom([]int{1, 5, 700, column.BatchSize}).Draw(t, "rows")
	long := rapid.IntRange(0, 9).Draw(t, "long") == 0
	for r := range rows {
		numbers.AppendInt64(int64(i*column.BatchSize + r))
		switch {
		case r%3 == 1:
			texts.AppendNull()
		case r == 0 && long:
			texts.AppendBytes([]byte(strings.Repeat("x", 2*coalesceBytes)))
		default:
			texts.AppendBytes([]byte{byte('a' + r%26)})
		}
	}
	b := executor.Batch{Rows: rows, Cols: []arrow.Array{numbers.Array(), texts.Array()}}
	if step := rapid.IntRange(1, 5).Draw(t, "every"); step > 1 {
		for r := 0; r < rows; r += step {
			b.Sel = append(b.Sel, int32(r))
		}
	}
	return b
}

// Many small batches are combined into few.
func TestCoalescerMakesFewBatches(t *testing.T) {
	field := &tipb.FieldType{Tp: column.TypeLongLong}
	calls := 0
	sink := &batchSink{take: func(executor.Batch, *coprocessor.KeyRange) error { calls++; return nil }}
	fields := []*tipb.FieldType{field}
	out := &output{fields: fields, offsets: []uint32{0}, sink: sink, small: newCoalescer(fields, nil)}
	b := column.NewBuilder(field, 1)
	b.AppendInt64(1)
	const batches = 1 + 2 + 4 + 8 + 10*coalesceBatchesMax
	for range batches {
		require.NoError(t, out.add(context.Background(), executor.Batch{Rows: 1, Cols: []arrow.Array{b.Array()}}))
	}
	require.Equal(t, 14, calls)
}
