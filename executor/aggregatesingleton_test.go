package executor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/spill"
)

// The bypass returns the rows of a serial aggregation, whether it runs to the end or is abandoned.
func TestSingletonBypassMatchesSerial(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	const rows = 2 * aggSampleRows
	fields := types(bigint, folded, bigint)
	root := aggOf(leaf(0), exprs(col(0, bigint), col(1, folded)),
		fn(tipb.ExprType_Count, bigint, col(2, bigint)), fn(tipb.ExprType_Sum, decimalType(40, 0), col(2, bigint)),
		fn(tipb.ExprType_First, folded, col(1, folded)), fn(tipb.ExprType_Avg, decimalType(34, 4), col(2, bigint)))
	for name, c := range map[string]struct {
		repeatEvery int // in the second half of the input
		bypassed    bool
		numbers     int // distinct values of the first key
	}{
		"few repetitions":           {repeatEvery: 10, bypassed: true, numbers: 1000},
		"unique numbers":            {repeatEvery: 100, bypassed: true, numbers: rows},
		"numbers that repeat later": {repeatEvery: 100, bypassed: true, numbers: rows * 3 / 4},
		"only repetitions":          {repeatEvery: 1, numbers: 1000},
	} {
		t.Run(name, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(5, 6))
			in := batchesOf(column.BatchSize, fields, rows, func(i int, out []*column.Builder) {
				key, format := i, "k%d"
				if i >= rows/2 && i%c.repeatEvery == 0 {
					key, format = rng.IntN(rows/2), "K%d "
				}
				out[0].AppendInt64(int64(key % c.numbers))
				out[1].AppendBytes(fmt.Appendf(nil, format, key))
				if i%7 == 0 {
					out[2].AppendNull()
				} else {
					out[2].AppendInt64(rng.Int64())
				}
			})
			result := func(workers int) []string {
				env := testEnv()
				env.Parallel = testWorkers(workers)
				op, err := Build(root, func(*tipb.Executor) (Operator, error) { return NewValues(fields, slices.Clone(in)...), nil }, env)
				require.NoError(t, err)
				got, err := drain(t, op)
				require.NoError(t, err)
				require.NoError(t, op.Close())
				slices.Sort(got)
				return got
			}
			before := optimization.SingletonBypass.Applications()
			require.True(t, slices.Equal(result(1), result(2)))
			require.Equal(t, c.bypassed, optimization.SingletonBypass.Applications() > before)
		})
	}
}

// A spill may come while the bypass buffers its input, while it returns groups, or not at all.
func TestSingletonBypassSpills(t *testing.T) {
	root := aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(0, bigint)))
	for rows := 20; rows < 200; rows += 10 {
		in := integerRows(10, rows, func(i int) int { return i - i%20/19*15 })
		fs := &spill.MemFS{}
		env := lowerThresholds(spilling(fs, 1<<30))
		env.Parallel = testWorkers(2)
		require.Equal(t, integerResult(t, testEnv(), root, in), integerResult(t, env, root, in), "%d rows", rows)
		require.Zero(t, fs.Len())
	}
}
