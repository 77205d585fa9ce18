package executor

import (
	"context"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

func twoNumberBatches() []Batch {
	return batchesOf(1, types(bigint), 2, func(i int, out []*column.Builder) { out[0].AppendInt64(int64(i + 1)) })
}

// A consumer that keeps memory sees it overwritten, and one that trusts the identity of an array sees the same array again.
func TestLifetimeCheckExposesLateReaders(t *testing.T) {
	op := checkLifetimes(NewValues(types(bigint), twoNumberBatches()...))
	var arrays []arrow.Array
	var values [][]int64
	for i := range 2 {
		got, err := op.Next(context.Background())
		require.NoError(t, err)
		arrays, values = append(arrays, got.Cols[0]), append(values, got.Cols[0].(*array.Int64).Int64Values())
		require.Equal(t, []int64{int64(i + 1)}, values[i])
	}
	require.Same(t, arrays[0], arrays[1])
	require.Negative(t, values[0][0])
	require.NoError(t, op.Close())
	require.Negative(t, values[1][0])
}

func TestLifetimeCheckExposesEarlyWriters(t *testing.T) {
	b := twoNumberBatches()[0]
	op := checkLifetimes(NewValues(types(bigint), b))
	_, err := op.Next(context.Background())
	require.NoError(t, err)
	b.Cols[0].(*array.Int64).Int64Values()[0]++
	require.Panics(t, func() { _, _ = op.Next(context.Background()) })
}
