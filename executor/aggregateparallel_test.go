package executor

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// A partitioned aggregation returns the rows of a serial one, even if it spills midway. Their order does not depend on the number
// of workers.
func TestPartitionedAggregationMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	in := randomTable(3, aggSampleRows+5000, aggSampleRows)
	root := aggOf(leaf(0), exprs(col(0, bigint), col(1, folded)),
		fn(tipb.ExprType_Count, bigint, col(4, bigint)), fn(tipb.ExprType_Sum, decimalType(40, 0), col(4, bigint)),
		fn(tipb.ExprType_Min, bigint, col(4, bigint)), fn(tipb.ExprType_Avg, decimalType(34, 4), col(4, bigint)))
	with := func(workers int, env *Env) []string {
		env.Parallel = testWorkers(workers)
		rows, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		return rows
	}
	one, two, many := with(1, testEnv()), with(2, testEnv()), with(20, testEnv())
	require.True(t, slices.Equal(two, many), "the order must not depend on the number of workers")
	require.False(t, slices.Equal(one, two), "the aggregation was not partitioned")
	slices.Sort(one)
	slices.Sort(two)
	require.True(t, slices.Equal(one, two))

	fs := &spill.MemFS{}
	tight := with(2, spilling(fs, 4<<20))
	slices.Sort(tight)
	require.True(t, slices.Equal(one, tight))
}

// An error in a worker fails the aggregation.
func TestPartitionedAggregationReportsWorkerError(t *testing.T) {
	fields := types(bigint, decimalType(65, 0))
	most := parseCell(t, fields[1], strings.Repeat("9", 65))
	in := batchesOf(column.BatchSize, fields, 2*aggSampleRows, func(i int, out []*column.Builder) {
		out[0].AppendInt64(int64(i % aggSampleRows))
		require.NoError(t, most.AppendTo(out[1]))
	})
	env := testEnv()
	env.Parallel = testWorkers(2)
	root := aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Sum, fields[1], col(1, fields[1])))
	op, err := Build(root, func(*tipb.Executor) (Operator, error) { return NewValues(fields, in...), nil }, env)
	require.NoError(t, err)
	_, err = drain(t, op)
	require.ErrorContains(t, err, "out of range")
	require.NoError(t, op.Close())
}

// With workers, spilled groups are written in the background and merged file by file in parallel, and rows bypass a table that does
// not reduce them. The result is that of one table, and a full disk is an error.
func TestSpilledAggregationInParallel(t *testing.T) {
	root := aggOf(leaf(0), exprs(col(0, bigint), col(1, folded)),
		fn(tipb.ExprType_Count, bigint, col(4, bigint)), fn(tipb.ExprType_Avg, decimalType(34, 4), col(4, bigint)))
	for _, keys := range []int{20, 100, 100_000} {
		in := randomTable(5, 6000, keys)
		want, err := rowsUnder(t, testEnv(), root, in)
		require.NoError(t, err)
		fs := &spill.MemFS{}
		before := optimization.ParallelAggregation.Applications()
		got, err := rowsUnder(t, spillingWithWorkers(fs), root, in)
		require.NoError(t, err)
		slices.Sort(want)
		slices.Sort(got)
		require.True(t, slices.Equal(want, got), "%d keys", keys)
		require.Positive(t, fs.Written())
		require.Greater(t, optimization.ParallelAggregation.Applications(), before)

		_, err = rowsUnder(t, spillingWithWorkers(&spill.MemFS{WriteErr: func(int) error { return io.ErrShortWrite }}), root, in)
		require.ErrorIs(t, err, io.ErrShortWrite)
	}
}

// spillingWithWorkers is an environment in which small inputs spill, and take the parallel paths.
func spillingWithWorkers(fs *spill.MemFS) *Env {
	env := spilling(fs, 1<<20)
	env.Parallel, env.Expr.Flags = testWorkers(3), env.Expr.Flags|optimization.Set{}.With(optimization.SizeThresholds).Flags
	return env
}
