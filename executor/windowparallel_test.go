package executor

import (
	"fmt"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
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

// Workers that aggregate the moving frames of large partitions return the rows of a serial window in the same order. With lowered
// thresholds, wide frames and spills end their pipelines, and later ones begin.
func TestParallelFramesMatchSerial(t *testing.T) {
	bound := func(t *rapid.T, label string) *tipb.WindowFrameBound {
		tp := rapid.SampledFrom([]tipb.WindowBoundType{tipb.WindowBoundType_Preceding, tipb.WindowBoundType_Following}).Draw(t, label)
		return &tipb.WindowFrameBound{Type: tp, Offset: new(rapid.SampledFrom([]uint64{0, 1, 3, 12, 90}).Draw(t, "rows"))}
	}
	rapid.Check(t, func(t *rapid.T) {
		frame := &tipb.WindowFrame{Type: tipb.WindowFrameType_Rows, Start: bound(t, "start"), End: bound(t, "end")}
		if rapid.Bool().Draw(t, "peers") {
			frame = &tipb.WindowFrame{Type: tipb.WindowFrameType_Ranges,
				Start: &tipb.WindowFrameBound{Type: tipb.WindowBoundType_CurrentRow}}
		}
		partition, order := []*tipb.ByItem{by(false, col(0, bigint))}, []*tipb.ByItem{by(true, col(3, double))}
		partition = partition[:rapid.IntRange(0, 1).Draw(t, "partition")]
		funcs := exprs(fn(tipb.ExprType_Max, bigint, col(4, bigint)), distinct(fn(tipb.ExprType_Count, bigint, col(2, spillFields[2]))),
			fn(tipb.ExprType_Rank, bigint), fn(tipb.ExprType_Lag, folded, col(1, folded)),
			fn(tipb.ExprType_FirstValue, bigint, col(4, bigint)))
		funcs = funcs[:rapid.IntRange(1, len(funcs)).Draw(t, "functions")]
		root := windowOf(sortOf(leaf(0), slices.Concat(partition, order)...), partition, order, frame, funcs...)
		in := randomTable(rapid.Uint64().Draw(t, "seed"), 600, rapid.SampledFrom([]int{2, 200}).Draw(t, "values"))
		want, err := rowsUnder(t, testEnv(), root, in)
		require.NoError(t, err)

		fs, env := &spill.MemFS{}, testEnv()
		if rapid.Bool().Draw(t, "spills") {
			env = spilling(fs, 1<<30)
		}
		env.Expr.Flags |= optimization.Set{}.With(optimization.SizeThresholds).Flags
		env.Parallel = testWorkers(rapid.IntRange(1, 64).Draw(t, "workers"))
		got, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Zero(t, fs.Len(), "files are left")
	})
}

// A moving frame without PARTITION BY becomes many morsels.
func TestMovingFramesMakeMorsels(t *testing.T) {
	const rows = 8 * parallelMinRows
	in := benchBatches(types(bigint), rows, func(i int, out []*column.Builder) { out[0].AppendInt64(int64(i)) })
	frame := &tipb.WindowFrame{Type: tipb.WindowFrameType_Rows,
		Start: &tipb.WindowFrameBound{Type: tipb.WindowBoundType_Preceding, Offset: new(uint64(10))}}
	env := testEnv()
	env.Parallel = testWorkers(4)
	root := windowOf(leaf(0), nil, nil, frame, fn(tipb.ExprType_Max, bigint, col(0, bigint)))
	w, err := newWindow(root, []Operator{NewValues(types(bigint), in...)}, env)
	require.NoError(t, err)
	morsels, got := countMorsels(t, w, env)
	require.Equal(t, rows, got)
	require.Equal(t, 6*parallelMinRows/windowChunkRows, morsels)
}
