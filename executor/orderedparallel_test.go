package executor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// lastingInput returns lasting batches, and then end.
type lastingInput struct {
	Operator
	end error
}

func (lastingInput) Lasting() bool { return true }

func (in lastingInput) Next(ctx context.Context) (Batch, error) {
	b, err := in.Operator.Next(ctx)
	if errors.Is(err, io.EOF) {
		err = in.end
	}
	return b, err
}

// inSmallBatches returns copies of the rows, in dense batches of 5 to 16.
func inSmallBatches(in []Batch) (small []Batch) {
	for _, b := range in {
		for rows := rowNumbers(b.Rows); len(rows) > 0; {
			n := min(len(rows), 5+len(small)%12)
			small, rows = append(small, batchOfRows(b.Cols, rows[:n])), rows[n:]
		}
	}
	return small
}

// orderedRows returns the rows of a plan over lasting inputs, of which the first ends with end, and the plan's error.
func orderedRows(t *testing.T, env *Env, root *tipb.Executor, end error, in ...[]Batch) (rows []string, err error) {
	op, err := Build(root, func(scan *tipb.Executor) (Operator, error) {
		id := scan.TblScan.TableId
		return lastingInput{NewValues(spillFields, slices.Clone(in[id])...), []error{end, io.EOF}[id]}, nil
	}, env)
	require.NoError(t, err)
	err = EachBatch(t.Context(), op, func(b Batch) error {
		for i := range b.Len() {
			rows = append(rows, formatRow(b, b.Row(i), op.Fields()))
		}
		return nil
	})
	require.NoError(t, op.Close())
	require.Zero(t, env.Memory.Used())
	return rows, err
}

// joinedWith joins child with the second input. The join hands its pipeline to the operator above, and accepts that of child.
func joinedWith(child *tipb.Executor) *tipb.Executor {
	root := joinOf(tipb.JoinType_TypeInnerJoin, exprs(col(0, bigint)), exprs(col(0, bigint)))
	root.Join.Children[0] = child
	return root
}

// orderedPlans returns plans whose order of rows, including that of ties, is defined. They all use the fast path of their key.
func orderedPlans() map[optimization.ID]map[string]*tipb.Executor {
	number, text := by(true, col(0, bigint)), by(false, col(1, folded))
	byZero := call(tipb.ScalarFuncSig_IntDivideInt, col(4, bigint), col(0, bigint))
	computed := by(false, byZero)
	ranks := func(child *tipb.Executor) *tipb.Executor {
		return windowOf(child, []*tipb.ByItem{text}, []*tipb.ByItem{number}, nil, fn(tipb.ExprType_Rank, bigint),
			fn(tipb.ExprType_CumeDist, double), fn(tipb.ExprType_Lead, folded, col(1, folded)), fn(tipb.ExprType_Max, bigint, byZero))
	}
	totals := func(child *tipb.Executor, partition ...*tipb.ByItem) *tipb.Executor {
		return windowOf(child, partition, nil, InAnyOrder(), fn(tipb.ExprType_Count, bigint, intConst(1)),
			fn(tipb.ExprType_Max, bigint, byZero))
	}
	return map[optimization.ID]map[string]*tipb.Executor{
		optimization.ParallelSort: {
			"sort":             sortOf(leaf(0), text, number),
			"computed key":     sortOf(leaf(0), computed),
			"sort above join":  sortOf(joinedWith(leaf(0)), text),
			"join above sort":  joinedWith(sortOf(leaf(0), text)),
			"sort above sort":  sortOf(sortOf(leaf(0), text), number),
			"limit above sort": limitOf(sortOf(leaf(0), text), 300),
			"first row":        topNOf(joinedWith(leaf(0)), 1, text),
			"first rows":       topNOf(joinedWith(leaf(0)), 10, number, by(true, col(6, folded))),
			"many first rows":  topNOf(joinedWith(leaf(0)), 200, text),
			"computed first":   topNOf(leaf(0), 20, computed),
		},
		optimization.ParallelWindow: {
			"window":                 ranks(sortOf(leaf(0), text, number)),
			"totals":                 totals(leaf(0), text, number),
			"totals by computed key": totals(leaf(0), computed),
			"totals between joins":   joinedWith(totals(joinedWith(leaf(0)), text)),
			"window above window":    ranks(ranks(sortOf(leaf(0), text, number))),
			"join above window":      joinedWith(ranks(sortOf(leaf(0), text, number))),
			"sort above window":      sortOf(ranks(sortOf(leaf(0), text, number)), number),
		},
	}
}

// Sorts, TopN and windows return the same rows, order and warnings with any number of workers, in memory and with files. With few
// keys, most rows tie, and partitions are too large for a morsel.
func TestOrderedOperatorsMatchSerial(t *testing.T) {
	for seed, keys := range []int{1, 4, 60, 3000} {
		in, other := inSmallBatches(randomTable(uint64(seed), 800, keys)), randomTable(9, min(2*keys, 100), keys)
		for id, plans := range orderedPlans() {
			for name, root := range plans {
				serial := testEnv()
				serial.Expr.Warnings = &expr.Warnings{}
				want, err := orderedRows(t, serial, root, io.EOF, in, other)
				require.NoError(t, err)
				before := id.Applications()
				for i, workers := range []int{1, 2, 3, 16, 64, 64} {
					fs, env := &spill.MemFS{}, lowerThresholds(testEnv())
					if env.Memory = NewMemory(0); i%3 == 2 {
						env = lowerThresholds(spilling(fs, 1<<30))
					}
					env.Parallel, env.Expr.Warnings = testWorkers(workers), &expr.Warnings{}
					got, err := orderedRows(t, env, root, io.EOF, in, other)
					what := fmt.Sprintf("%s, %d keys, %d workers", name, keys, workers)
					require.NoError(t, err, what)
					require.Equal(t, want, got, what)
					require.Equal(t, serial.Expr.Warnings.Count, env.Expr.Warnings.Count, what)
					require.Zero(t, fs.Len(), what)
				}
				if keys >= 60 {
					require.Greater(t, id.Applications(), before, name)
				}
			}
		}
	}
}

// An error of the input reaches the consumer, whichever pipeline is running.
func TestOrderedOperatorsReportInputErrors(t *testing.T) {
	in, other, failure := inSmallBatches(randomTable(1, 800, 60)), randomTable(9, 100, 60), errors.New("input failed")
	unique := []*tipb.ByItem{by(false, col(4, bigint))}
	roots := []*tipb.Executor{windowOf(leaf(0), unique, nil, nil, fn(tipb.ExprType_RowNumber, bigint))}
	for _, plans := range orderedPlans() {
		for _, root := range plans {
			roots = append(roots, root)
		}
	}
	for _, root := range roots {
		env := lowerThresholds(testEnv())
		env.Parallel, env.Memory = testWorkers(5), NewMemory(0)
		_, err := orderedRows(t, env, root, failure, in, other)
		require.ErrorIs(t, err, failure)
	}
}

// With 64 workers, a sort and a window stay within a memory limit that a single partition exceeds.
func TestOrderedOperatorsKeepMemoryLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows, limit = 300_000, 16 << 20
	in := benchBatches(spillFields, rows, func(i int, out []*column.Builder) {
		out[0].AppendInt64(int64(min(i%1000, 200)))
		out[1].AppendBytes(fmt.Appendf(nil, "%060d", i))
		out[2].AppendNull()
		out[3].AppendNull()
		out[4].AppendInt64(int64(i))
	})
	partition, count := []*tipb.ByItem{by(true, col(0, bigint))}, fn(tipb.ExprType_Count, bigint, col(4, bigint))
	for _, root := range []*tipb.Executor{
		windowOf(sortOf(leaf(0), by(false, col(0, bigint))), partition, nil, nil, count),
		windowOf(leaf(0), partition, nil, InAnyOrder(), count),
	} {
		want, err := orderedRows(t, testEnv(), root, io.EOF, in)
		require.NoError(t, err)
		fs := &spill.MemFS{}
		env := spilling(fs, limit)
		env.Parallel = testWorkers(64)
		got, err := orderedRows(t, env, root, io.EOF, in)
		require.NoError(t, err)
		require.True(t, slices.Equal(want, got))
		require.NotZero(t, fs.Written())
		require.LessOrEqual(t, env.Memory.Peak(), int64(limit))
	}
}
