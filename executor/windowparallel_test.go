package executor

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// A parallel window returns the rows of a serial one in the same order. The cases cover small partitions, a partition too large for
// a worker, too little memory for the workers, and a reader that stops early.
func TestParallelWindowMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 4 * parallelMinRows
	in := benchBatches(spillFields, rows, func(i int, out []*column.Builder) {
		partition := i % 5003
		if i%3 == 0 {
			partition = 3000
		}
		out[0].AppendInt64(int64(i * 7 % 100))
		out[1].AppendBytes(fmt.Appendf(nil, "%c partition of a long name %04d", "pP"[i%2], partition))
		out[2].AppendNull()
		out[3].AppendNull()
		out[4].AppendInt64(int64(i))
	})
	partition, order := []*tipb.ByItem{by(false, col(1, folded))}, []*tipb.ByItem{by(true, col(0, bigint))}
	root := windowOf(sortOf(leaf(0), partition[0], order[0]), partition, order, nil,
		fn(tipb.ExprType_Rank, bigint), fn(tipb.ExprType_Lag, folded, col(1, folded)), fn(tipb.ExprType_Max, bigint, col(4, bigint)))
	with := func(root *tipb.Executor, workers int, limit int64) []string {
		env := testEnv()
		env.Parallel, env.Memory = testWorkers(workers), NewMemory(limit)
		got, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		return got
	}
	want := with(root, 1, 0)
	require.Len(t, want, rows)
	require.True(t, slices.Equal(want, with(root, 3, 0)))
	require.True(t, slices.Equal(want, with(root, 8, 100<<20)))
	require.True(t, slices.Equal(want[:parallelMinRows+5000], with(limitOf(root, parallelMinRows+5000), 3, 0)))
}
