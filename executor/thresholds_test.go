package executor

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// lowerThresholds makes small inputs take the paths of large ones in env.
func lowerThresholds(env *Env) *Env {
	env.Expr.Flags |= optimization.Set{}.With(optimization.SizeThresholds).Flags
	return env
}

// integerRows returns batches of size rows with one BIGINT column.
func integerRows(size, rows int, value func(i int) int) []Batch {
	return batchesOf(size, types(bigint), rows, func(i int, out []*column.Builder) { out[0].AppendInt64(int64(value(i))) })
}

// integerResult runs a plan over tables of one BIGINT column, which are scanned in key order, and returns its sorted rows.
func integerResult(t *testing.T, env *Env, root *tipb.Executor, tables ...[]Batch) []string {
	op, err := Build(root, func(scan *tipb.Executor) (Operator, error) {
		return keyScan{NewValues(types(bigint), slices.Clone(tables[scan.TblScan.TableId])...)}, nil
	}, env)
	require.NoError(t, err)
	rows, err := drain(t, op)
	require.NoError(t, err)
	require.NoError(t, op.Close())
	slices.Sort(rows)
	return rows
}

// A partition of a parallel DISTINCT that no row of a batch hashes to stays empty.
func TestParallelDistinctWithEmptyPartitions(t *testing.T) {
	root := aggOf(leaf(0), nil, distinct(fn(tipb.ExprType_Count, bigint, col(0, bigint))))
	for first := 0; first < 2000; first += 100 {
		env := lowerThresholds(testEnv())
		env.Parallel = testWorkers(2)
		in := integerRows(1, 80, func(i int) int { n := first + i%40; return n * n * n })
		require.Equal(t, []string{"40"}, integerResult(t, env, root, in))
	}
}

// An outer join returns the unmatched rows of a batch after the matched ones, so a group is not complete in between. The groups
// outgrow the memory, so the table is flushed there.
func TestHavingOverOuterJoinSeesWholeGroups(t *testing.T) {
	const groups = 20000
	key := call(tipb.ScalarFuncSig_IntDivideInt, col(0, bigint), intConst(2))
	parity := call(tipb.ScalarFuncSig_BitAndSig, col(0, bigint), intConst(1))
	join := joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(parity), exprs(col(0, bigint)))
	having := OfWholeGroups(exprs(call(tipb.ScalarFuncSig_EQInt, col(0, bigint), intConst(2))))
	having.Child = aggOf(join, exprs(key), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
	env := lowerThresholds(spilling(&spill.MemFS{}, 256<<10))
	env.Partial, env.Repeats, env.Spill = true, true, nil
	// Each group has two rows, of which the first has a match.
	left := integerRows(80, 2*groups, func(i int) int { return i })
	right := integerRows(1, 1, func(int) int { return 0 })
	total := 0
	for _, row := range integerResult(t, env, &tipb.Executor{Tp: tipb.ExecType_TypeSelection, Selection: having}, left, right) {
		count, _, _ := strings.Cut(row, ",")
		n, err := strconv.Atoi(count)
		require.NoError(t, err)
		total += n
	}
	require.Equal(t, 2*groups, total)
}

// A volatile key is evaluated once per row, also in the batch where run aggregation finds too many groups and falls back.
func TestRunAggregationEvaluatesKeysOnce(t *testing.T) {
	const rows = 200
	env, calls := testEnv(), uint64(0)
	env.Expr.Random = func() uint64 { calls++; return calls * 0x9e3779b97f4a7c15 }
	random := &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: tipb.ScalarFuncSig_Rand, FieldType: double}
	root := aggOf(leaf(0), exprs(random), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
	require.Equal(t, rows, len(integerResult(t, env, root, integerRows(rows, rows, func(i int) int { return i }))))
	require.EqualValues(t, rows, calls)
}

// The warnings of parallel workers are counted when the last row has been returned, which is before Close, and only once.
func TestWorkerWarningsArriveWithTheLastRow(t *testing.T) {
	const rows = 200
	byZero := call(tipb.ScalarFuncSig_IntDivideInt, col(0, bigint), intConst(0))
	join := joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(byZero), exprs(col(0, bigint)))
	window := windowOf(leaf(0), []*tipb.ByItem{by(false, col(0, bigint))}, nil, nil, fn(tipb.ExprType_Max, bigint, byZero))
	for id, root := range map[optimization.ID]*tipb.Executor{optimization.ParallelJoin: join, optimization.ParallelWindow: window} {
		env, before := lowerThresholds(testEnv()), id.Applications()
		env.Parallel, env.Expr.Warnings = testWorkers(2), &expr.Warnings{}
		op, err := Build(root, func(*tipb.Executor) (Operator, error) {
			return NewValues(types(bigint), integerRows(16, rows, func(i int) int { return i })...), nil
		}, env)
		require.NoError(t, err)
		_, err = drain(t, op)
		require.NoError(t, err)
		require.EqualValues(t, rows, env.Expr.Warnings.Count, id)
		require.NoError(t, op.Close())
		require.EqualValues(t, rows, env.Expr.Warnings.Count, id)
		require.Greater(t, id.Applications(), before)
	}
}
