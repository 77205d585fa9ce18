package executor

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
)

// A parallel sort returns the order of a serial one, including that of equal rows.
func TestParallelSortMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	in := randomTable(11, parallelSortMin+1000, 300)
	root := &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{Child: leaf(0), ByItems: []*tipb.ByItem{
		{Expr: col(1, folded), Desc: true}, {Expr: col(0, bigint)}, {Expr: col(3, double)},
	}}}
	with := func(workers int) []string {
		env := testEnv()
		env.Workers = workers
		rows, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		return rows
	}
	one := with(1)
	require.True(t, slices.Equal(one, with(2)))
	require.True(t, slices.Equal(one, with(5)))
}

// A TopN that spills with workers, and bounds its input by the spilled rows, returns the first rows of a sort.
func TestSpilledTopNInParallel(t *testing.T) {
	in := randomTable(12, 12_000, 3000)
	by := []*tipb.ByItem{{Expr: col(0, bigint), Desc: true}, {Expr: col(1, folded)}}
	all, err := rowsUnder(t, testEnv(), &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{Child: leaf(0), ByItems: by}}, in)
	require.NoError(t, err)
	var written []int
	for _, limit := range []int{500, 3000, len(all)} {
		fs, top := &spill.MemFS{}, &tipb.TopN{Child: leaf(0), OrderBy: by, Limit: uint64(limit)}
		got, err := rowsUnder(t, spillingWithWorkers(fs), &tipb.Executor{Tp: tipb.ExecType_TypeTopN, TopN: top}, in)
		require.NoError(t, err)
		require.True(t, slices.Equal(all[:limit], got), "limit %d", limit)
		written = append(written, fs.Written())
	}
	require.Less(t, 4*written[1], 3*written[2], "rows beyond the bound must not be spilled")
}
