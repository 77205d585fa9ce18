package exec

import (
	"context"
	"errors"
	"io"
	"math"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
)

// MySQL's manual recommends LIMIT 2, 18446744073709551615 to retrieve all rows from the third on.
func TestOffsetWithUnboundedLimit(t *testing.T) {
	for _, c := range []struct {
		skip, left uint64
		want       []int64
	}{
		{2, math.MaxUint64, []int64{3, 4, 5, 6}},
		{4, math.MaxUint64 - 3, []int64{5, 6}},
		{1, 2, []int64{2, 3}},
		{7, 1, nil},
	} {
		require.Equal(t, c.want, integers(t, &skipOp{Operator: twoBatches(), skip: c.skip, left: c.left}), "LIMIT %d, %d", c.skip, c.left)
	}
}

// twoBatches returns an operator with the batches 1 to 3 and 4 to 6.
func twoBatches() executor.Operator {
	ft := &tipb.FieldType{Tp: column.TypeLongLong}
	var batches []executor.Batch
	for _, vals := range [][]int64{{1, 2, 3}, {4, 5, 6}} {
		b := column.NewBuilder(ft, len(vals))
		for _, v := range vals {
			b.AppendInt64(v)
		}
		batches = append(batches, executor.Batch{Rows: len(vals), Cols: []arrow.Array{b.Detach()}})
	}
	return executor.NewValues([]*tipb.FieldType{ft}, batches...)
}

func integers(t *testing.T, op executor.Operator) (out []int64) {
	for {
		b, err := op.Next(context.Background())
		if errors.Is(err, io.EOF) {
			return out
		}
		require.NoError(t, err)
		for i := range b.Len() {
			out = append(out, b.Cols[0].(*array.Int64).Value(b.Row(i)))
		}
	}
}
