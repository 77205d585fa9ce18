package executor

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// A parallel aggregation returns the rows of a serial one: for every form, above a pipeline or a plain input, with 1 to 64 workers,
// and with any memory. Where functions depend on the order of rows, that order and the first spelling of each key are kept too.
func TestParallelAggregationMatchesSerial(t *testing.T) {
	t.Cleanup(func() { optimization.Vary(optimization.Variation{}) })
	number, name, position := col(0, bigint), col(1, folded), col(4, bigint)
	constant := call(tipb.ScalarFuncSig_IntDivideInt, position, intConst(1000))
	keys := [][]*tipb.Expr{nil, {number}, {name}, {constant}, {position}, {number, name}, {col(2, spillFields[2]), col(3, double)}}
	ordered := []*tipb.Expr{
		fn(tipb.ExprType_First, bigint, position), fn(tipb.ExprType_GroupConcat, folded, name, strConst(",")),
		distinct(fn(tipb.ExprType_GroupConcat, folded, name, strConst(","))),
	}
	funcs := append([]*tipb.Expr{
		fn(tipb.ExprType_Count, bigint, name), fn(tipb.ExprType_Sum, decimalType(40, 0), position),
		fn(tipb.ExprType_Min, bigint, number), fn(tipb.ExprType_Avg, decimalType(34, 4), number),
		distinct(fn(tipb.ExprType_Count, bigint, name)), distinct(fn(tipb.ExprType_Count, bigint, number, name)),
		distinct(fn(tipb.ExprType_Sum, decimalType(40, 0), number)), distinct(fn(tipb.ExprType_Avg, decimalType(34, 4), number)),
	}, ordered...)
	parallel, spilled := 0, 0
	for seed := range uint64(250) {
		rng := rand.New(rand.NewPCG(seed, 7))
		choose := func(from ...int) int { return from[rng.IntN(len(from))] }
		in, other := randomTable(seed, choose(50, 700, 2500), choose(3, 60, 100_000)), randomTable(seed+1, 40, 60)
		chosen := elementsAt(funcs, rng.Perm(len(funcs))[:choose(1, 1, 2, 4)])
		anySpelling := !slices.ContainsFunc(chosen, func(f *tipb.Expr) bool { return slices.Contains(ordered, f) })
		input := leaf(0)
		if rng.IntN(2) == 0 {
			input = joinOf(FullOuterJoin, exprs(number), exprs(number))
			input = selectionOf(input, call(tipb.ScalarFuncSig_GTInt, position, intConst(5)))
			if !anySpelling { // the order of a join's rows depends on its memory and on the size of batches
				input = sortOf(input, by(false, position), by(false, col(len(spillFields)+4, bigint)))
			}
		}
		root := aggOf(input, keys[rng.IntN(len(keys))], chosen...)
		want, err := rowsUnder(t, testEnv(), root, in, other)
		require.NoError(t, err)

		fs := &spill.MemFS{}
		env := lowerThresholds(spilling(fs, int64(choose(2<<20, 1<<30))))
		env.Parallel = testWorkers(choose(1, 2, 3, 8, 64))
		optimization.Vary(optimization.Variation{BatchRows: choose(7, 16, 200), Seed: uint64(choose(0, 1)) * seed})
		before := optimization.ParallelAggregation.Applications()
		got, err := rowsUnder(t, env, root, in, other)
		require.NoError(t, err, "seed %d", seed)
		require.True(t, slices.Equal(sortedText(want, anySpelling), sortedText(got, anySpelling)), "seed %d", seed)
		require.Zero(t, fs.Len(), "seed %d", seed)
		if optimization.ParallelAggregation.Applications() > before {
			parallel, spilled = parallel+1, spilled+min(fs.Written(), 1)
		}
	}
	require.Greater(t, parallel, 100)
	require.Greater(t, spilled, 30)
}

// sortedText sorts rows, after it has made them lower case if any spelling of a key is right.
func sortedText(rows []string, anySpelling bool) []string {
	for i := 0; anySpelling && i < len(rows); i++ {
		rows[i] = strings.ToLower(rows[i])
	}
	slices.Sort(rows)
	return rows
}

// With normal thresholds and 64 workers, an input of several times the memory limit is aggregated within it.
func TestParallelAggregationKeepsMemoryLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows, limit = 2 << 20, parallelMemoryMin
	for _, groups := range []int{1000, rows / 4, rows} {
		in := integerRows(column.BatchSize, rows, func(i int) int { return i % groups * 1_000_003 })
		counts := aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
		root := aggOf(counts, exprs(col(0, bigint)), distinct(fn(tipb.ExprType_Count, bigint, col(1, bigint))))
		if groups == 1000 {
			root = aggOf(counts, nil, fn(tipb.ExprType_Sum, decimalType(40, 0), col(0, bigint)))
		}
		env := spilling(&spill.MemFS{}, limit)
		env.Parallel = testWorkers(64)
		want := map[bool]string{true: fmt.Sprint(rows), false: fmt.Sprintf("%d,%d", groups, rows/groups)}[groups == 1000]
		require.Equal(t, []string{want}, integerResult(t, env, root, in))
		require.LessOrEqual(t, env.Memory.Peak(), int64(limit), "%d groups", groups)
		require.Zero(t, env.Memory.Used())
	}
}

// DISTINCT functions in many small groups spill within the limit, and do not split their few values again and again.
func TestParallelDistinctInManyGroupsSpillsOnce(t *testing.T) {
	const rows = 400_000
	fields := types(bigint, folded, bigint)
	in := batchesOf(column.BatchSize, fields, rows, func(i int, out []*column.Builder) {
		out[0].AppendInt64(int64(i / 2))
		out[1].AppendBytes(fmt.Appendf(nil, "%016x%016x", uint64(i)*0x9e3779b97f4a7c15, i))
		out[2].AppendInt64(int64(i))
	})
	groups := aggOf(leaf(0), exprs(col(1, folded), col(0, bigint)),
		distinct(fn(tipb.ExprType_Count, bigint, col(2, bigint))), distinct(fn(tipb.ExprType_Sum, decimalType(40, 0), col(2, bigint))))
	root := aggOf(groups, nil, fn(tipb.ExprType_Sum, decimalType(40, 0), col(0, bigint)))
	for _, limit := range []int64{parallelMemoryMin, 2 * parallelMemoryMin} {
		fs := &spill.MemFS{}
		env := spilling(fs, limit)
		env.Parallel = testWorkers(16)
		op, err := Build(root, func(*tipb.Executor) (Operator, error) { return NewValues(fields, in...), nil }, env)
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, errors.Join(err, op.Close()))
		require.Equal(t, []string{fmt.Sprint(rows)}, got)
		require.Less(t, fs.Written(), 4*int(limit), "limit %d", limit)
	}
}

// A worker's small table may exceed the limit while another operator holds all memory, but a large one may not.
func TestWorkerOverdrawsWhatCannotSpill(t *testing.T) {
	const limit = 32 << 20
	env := spilling(&spill.MemFS{}, limit)
	require.NoError(t, env.Memory.Grow(limit))
	own, worker := newAccount(env), newAccount(env.forWorker())
	require.Error(t, own.set(1<<10))
	require.NoError(t, worker.set(limit/spillShare))
	require.Error(t, worker.set(limit/spillShare+1))
	worker.close()
	require.EqualValues(t, limit, env.Memory.Used())
}

// Generated strings are not charged, so no worker computes them.
func TestLongStringsStayOnOneGoroutine(t *testing.T) {
	long := &tipb.FieldType{Tp: column.TypeVarString, Flen: wideLengthMin, Collate: -63}
	spaces := call(tipb.ScalarFuncSig_Space, col(0, bigint))
	spaces.FieldType = long
	in := integerRows(100, 1000, func(i int) int { return i % 50 })
	for _, root := range []*tipb.Executor{
		aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Max, long, spaces)),
		windowOf(sortOf(leaf(0), by(false, col(0, bigint))), []*tipb.ByItem{by(false, col(0, bigint))}, nil, nil,
			fn(tipb.ExprType_Max, long, spaces)),
	} {
		env := lowerThresholds(testEnv())
		env.Parallel = testWorkers(8)
		before := optimization.ParallelAggregation.Applications() + optimization.ParallelWindow.Applications()
		require.Equal(t, integerResult(t, testEnv(), root, in), integerResult(t, env, root, in))
		require.Equal(t, before, optimization.ParallelAggregation.Applications()+optimization.ParallelWindow.Applications())
	}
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

// Workers write and merge the files of partitions. The result is that of one table, and a full disk is an error.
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
		require.True(t, slices.Equal(sortedText(want, true), sortedText(got, true)), "%d keys", keys)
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
