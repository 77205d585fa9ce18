package executor

import (
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// A parallel sort returns the order of a serial one, including that of equal rows.
func TestParallelSortMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	in := randomTable(11, sortChunkRows+10_000, 300)
	root := &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{Child: leaf(0), ByItems: []*tipb.ByItem{
		{Expr: col(1, folded), Desc: true}, {Expr: col(0, bigint)}, {Expr: col(3, double)},
	}}}
	with := func(workers int) []string {
		env := testEnv()
		if env.Parallel = testWorkers(workers); workers == 0 {
			env.Expr.Flags = optimization.Set{}.With(optimization.ParallelSort).Flags
		}
		rows, err := rowsUnder(t, env, root, in)
		require.NoError(t, err)
		return rows
	}
	one := with(0)
	require.True(t, slices.Equal(one, with(1)))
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

// With chunks of a few rows, a sort and a TopN return what they do with one chunk, whether or not they spill.
func TestSortByRangesMatchesPlain(t *testing.T) {
	for seed := range uint64(12) {
		in := randomTable(seed, 900, []int{2, 30, 3000}[seed%3])
		var small []Batch
		for _, b := range in {
			for rows := range slices.Chunk(rowNumbers(b.Rows), 13) {
				small = append(small, Batch{Cols: b.Cols, Sel: rows, Rows: b.Rows})
			}
		}
		by := []*tipb.ByItem{{Expr: col(0, bigint), Desc: seed%2 == 0}, {Expr: col(1, folded)}, {Expr: col(3, double)}}[seed%4%3:]
		plain := testEnv()
		plain.Expr.Flags = optimization.Set{}.With(optimization.ParallelSort).Flags
		sort := &tipb.Executor{Tp: tipb.ExecType_TypeSort, Sort: &tipb.Sort{Child: leaf(0), ByItems: by}}
		all, err := rowsUnder(t, plain, sort, in)
		require.NoError(t, err)
		for _, limit := range []int{1, 20, 100, 400, len(all)} {
			root := &tipb.Executor{Tp: tipb.ExecType_TypeTopN, TopN: &tipb.TopN{Child: leaf(0), OrderBy: by, Limit: uint64(limit)}}
			if limit == len(all) {
				root = sort
			}
			for _, env := range []*Env{testEnv(), spillingWithWorkers(&spill.MemFS{})} {
				env.Expr.Flags = optimization.Set{}.With(optimization.SizeThresholds).Flags
				got, err := rowsUnder(t, env, root, small)
				require.NoError(t, err)
				require.Equal(t, all[:limit], got, "seed %d, limit %d", seed, limit)
			}
		}
	}
}
