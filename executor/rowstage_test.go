package executor

import (
	"bytes"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

func TestRowStageEmitsAtItsSizeLimit(t *testing.T) {
	t.Parallel()
	field := &tipb.FieldType{Tp: column.TypeVarString}
	input := column.NewBuilder(field, 0)
	var want [][]byte
	for i := range byte(7) {
		want = append(want, bytes.Repeat([]byte{'a' + i}, stageBytes/3))
		input.AppendBytes(want[i])
	}
	var batches []Batch
	s := newScatter([]*tipb.FieldType{field}, 1, stageBytes, func(_ int, b Batch) error {
		batches = append(batches, b)
		return nil
	})
	in := Batch{Rows: len(want), Cols: []arrow.Array{input.Detach()}}
	for row := range int32(in.Rows) {
		s.rows[0] = append(s.rows[0], row)
		require.NoError(t, s.add(in))
	}
	require.NoError(t, s.flush())

	var sizes []int
	var got [][]byte
	for _, b := range batches {
		sizes = append(sizes, b.Rows)
		values, ok := b.Cols[0].(*array.Binary)
		require.True(t, ok)
		for row := range b.Rows {
			got = append(got, values.Value(row))
		}
	}
	require.Equal(t, []int{3, 3, 1}, sizes)
	require.Equal(t, want, got)
}
