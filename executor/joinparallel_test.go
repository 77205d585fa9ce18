package executor

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// A parallel probe returns the rows of a serial one in the same order, for every join type.
func TestParallelProbeMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	probe, build := randomTable(7, parallelMinRows+5000, 5000), randomTable(8, 3000, 5000)
	greater := exprs(call(tipb.ScalarFuncSig_GTInt, col(4, bigint), col(9, bigint)))
	for _, c := range []struct {
		tp        tipb.JoinType
		other     []*tipb.Expr
		buildLeft bool
	}{
		{tp: tipb.JoinType_TypeInnerJoin},
		{tp: tipb.JoinType_TypeLeftOuterJoin, other: greater},
		{tp: tipb.JoinType_TypeAntiSemiJoin, other: greater},
		{tp: tipb.JoinType_TypeLeftOuterSemiJoin},
		{tp: FullOuterJoin},
		{tp: FullOuterJoin, other: greater, buildLeft: true},
		{tp: tipb.JoinType_TypeRightOuterJoin, other: greater},
		{tp: tipb.JoinType_TypeLeftOuterJoin, buildLeft: true},
		{tp: tipb.JoinType_TypeSemiJoin, other: greater, buildLeft: true},
		{tp: tipb.JoinType_TypeAntiSemiJoin, buildLeft: true},
		{tp: tipb.JoinType_TypeLeftOuterSemiJoin, other: greater, buildLeft: true},
	} {
		root := joinOf(c.tp, exprs(col(0, bigint)), exprs(col(0, bigint)))
		root.Join.OtherConditions = c.other
		sides := [][]Batch{probe, build}
		if c.buildLeft {
			root.Join.InnerIdx = 0
			slices.Reverse(sides)
		}
		with := func(workers int) []string {
			env := testEnv()
			env.Parallel = testWorkers(workers)
			rows, err := rowsUnder(t, env, root, sides...)
			require.NoError(t, err)
			return rows
		}
		one := with(1)
		require.NotEmpty(t, one)
		for _, workers := range []int{3, 64} {
			require.True(t, slices.Equal(one, with(workers)), c)
		}
	}
}

// A parallel probe shuts down cleanly when a LIMIT ends the query early.
func TestParallelProbeStopsEarly(t *testing.T) {
	probe, build := randomTable(7, parallelMinRows+5000, 5000), randomTable(8, 3000, 5000)
	env := testEnv()
	env.Parallel = testWorkers(3)
	join := joinOf(tipb.JoinType_TypeLeftOuterJoin, exprs(col(0, bigint)), exprs(col(0, bigint)))
	rows, err := rowsUnder(t, env, limitOf(join, parallelMinRows+1000), probe, build)
	require.NoError(t, err)
	require.Len(t, rows, parallelMinRows+1000)
}

// drawKeyedJoin draws a join of two tables of spillFields, with up to three keys of any type.
func drawKeyedJoin(t *rapid.T) *tipb.Executor {
	tp := rapid.SampledFrom([]tipb.JoinType{
		tipb.JoinType_TypeInnerJoin, tipb.JoinType_TypeLeftOuterJoin, tipb.JoinType_TypeRightOuterJoin, FullOuterJoin,
		tipb.JoinType_TypeSemiJoin, tipb.JoinType_TypeAntiSemiJoin, tipb.JoinType_TypeLeftOuterSemiJoin,
	}).Draw(t, "type")
	var keys []*tipb.Expr
	for _, c := range rapid.SliceOfN(rapid.IntRange(0, len(spillFields)-2), 0, 3).Draw(t, "keys") {
		keys = append(keys, col(c, spillFields[c]))
	}
	if rapid.Bool().Draw(t, "computed key") {
		keys = append(keys, call(tipb.ScalarFuncSig_PlusInt, col(0, bigint), col(0, bigint)))
	}
	root := joinOf(tp, keys, keys)
	root.Join.InnerIdx = rapid.Int64Range(0, 1).Draw(t, "build side")
	if rapid.Bool().Draw(t, "condition") {
		root.Join.OtherConditions = exprs(call(tipb.ScalarFuncSig_GTInt, col(4, bigint), col(9, bigint)))
	}
	return root
}

// With lowered thresholds, small inputs take all parallel paths: the build, slices of the probe side, the unmatched build rows and
// spilled pairs. Any number of workers returns the rows of a serial join with normal thresholds.
func TestParallelJoinMatchesSerial(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		root, keys := drawKeyedJoin(t), rapid.SampledFrom([]int{3, 40, 1000}).Draw(t, "values")
		left := randomTable(rapid.Uint64().Draw(t, "seed"), rapid.IntRange(0, 250).Draw(t, "left rows"), keys)
		right := randomTable(1, rapid.IntRange(0, 250).Draw(t, "right rows"), keys)
		want, err := rowsUnder(t, testEnv(), root, left, right)
		require.NoError(t, err)

		fs, env := &spill.MemFS{}, testEnv()
		if rapid.Bool().Draw(t, "spills") {
			env, left, right = spilling(fs, 1<<30), splitBatches(left), splitBatches(right)
		}
		env.Expr.Flags |= optimization.Set{}.With(optimization.SizeThresholds).Flags
		env.Parallel = testWorkers(rapid.IntRange(1, 64).Draw(t, "workers"))
		got, err := rowsUnder(t, env, root, left, right)
		require.NoError(t, err)
		slices.Sort(want)
		slices.Sort(got)
		require.True(t, slices.Equal(want, got), "%d rows instead of %d", len(got), len(want))
		require.Zero(t, fs.Len(), "files are left")
	})
}

// splitBatches returns the rows in so many batches that lowered thresholds force a spill.
func splitBatches(in []Batch) (out []Batch) {
	for _, b := range in {
		for sel := range slices.Chunk(column.Ascending(b.Rows), 10) {
			out = append(out, column.Compact(Batch{Cols: b.Cols, Sel: sel, Rows: b.Rows}))
		}
	}
	return out
}

// countMorsels runs op for a consumer that accepts morsels, and returns the numbers of its morsels and rows.
func countMorsels(t *testing.T, op Operator, env *Env) (morsels, rows int) {
	AcceptMorsels(op)
	count := func(b Batch) error { rows += b.Len(); return nil }
	for {
		err := EachBatch(t.Context(), op, count)
		m := AsMorsels(err)
		if m == nil {
			require.NoError(t, errors.Join(err, op.Close()))
			return morsels, rows
		}
		team := newWorkerTeam(t.Context(), m, env)
		for b, err := team.next(t.Context()); !errors.Is(err, io.EOF); b, err = team.next(t.Context()) {
			require.NoError(t, err)
			rows += b.Len()
		}
		morsels += team.claimed
		require.NoError(t, team.close())
	}
}

// A probe side of one batch, the unmatched build rows and spilled pairs become many morsels, which pass through a union.
func TestJoinsMakeMorsels(t *testing.T) {
	key := exprs(col(4, bigint))
	for name, c := range map[string]struct {
		root                *tipb.Executor
		left, right, memory int
		rows                int
	}{
		"cross join": {joinOf(tipb.JoinType_TypeInnerJoin, nil, nil), 50, 10_000, 0, 500_000},
		"unmatched":  {joinOf(tipb.JoinType_TypeRightOuterJoin, key, key), 1, 4 * parallelMinRows, 0, 4 * parallelMinRows},
		"spilled":    {joinOf(tipb.JoinType_TypeInnerJoin, key, key), 1000, 4 * parallelMinRows, 16 << 20, 1000},
	} {
		env := spilling(&spill.MemFS{}, int64(c.memory))
		env.Parallel = testWorkers(8)
		in := [][]Batch{randomTable(1, c.left, 10), randomTable(2, c.right, 10)}
		op, err := Build(c.root, func(scan *tipb.Executor) (Operator, error) {
			return NewValues(spillFields, in[scan.TblScan.TableId]...), nil
		}, env)
		require.NoError(t, err)
		morsels, rows := countMorsels(t, NewUnion(op.Fields(), op), env)
		require.GreaterOrEqual(t, morsels, 8, name)
		require.Equal(t, c.rows, rows, name)
		require.Zero(t, env.Memory.Used())
	}
}
