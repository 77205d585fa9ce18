package executor

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Rows that grouping does not reduce bypass the table as partial results. Merging them gives the result of a single-phase
// aggregation, even if the key distribution changes later.
func TestBypassMatchesSinglePhaseAggregation(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	fields, sum := types(bigint, varchar, bigint), decimalType(41, 0)
	const rows, late = 2*aggSampleRows + bypassRows, 100
	for name, key := range map[string]func(i int) int{
		"unique":         func(i int) int { return i * 7919 % rows },
		"unique, sorted": func(i int) int { return i },
		"unique, then few groups": func(i int) int {
			if i < aggSampleRows {
				return i * 7919 % rows
			}
			return i % late
		},
	} {
		in := batchesOf(column.BatchSize, fields, rows, func(i int, out []*column.Builder) {
			out[0].AppendInt64(int64(key(i)))
			out[1].AppendBytes(fmt.Append(nil, "k", key(i)%1000))
			if i%7 == 0 {
				out[2].AppendNull()
				return
			}
			out[2].AppendInt64(int64(i % 1000))
		})
		keys := exprs(col(0, bigint), col(1, varchar))
		whole := aggOf(leaf(0), keys, fn(tipb.ExprType_Count, bigint, col(2, bigint)), fn(tipb.ExprType_Count, bigint, intConst(1)),
			fn(tipb.ExprType_Sum, sum, col(2, bigint)), fn(tipb.ExprType_Max, bigint, col(2, bigint)))
		build := func(root *tipb.Executor, fields []*tipb.FieldType, in []Batch, env *Env) Operator {
			op, err := Build(root, func(*tipb.Executor) (Operator, error) { return NewValues(fields, in...), nil }, env)
			require.NoError(t, err)
			return op
		}
		env := testEnv()
		env.Partial, env.Repeats = true, true
		part, parts, groups := build(whole, fields, in, env), []Batch(nil), 0
		for {
			b, err := part.Next(t.Context())
			if errors.Is(err, io.EOF) {
				break
			}
			require.NoError(t, err)
			parts, groups = append(parts, column.Compact(b)), groups+b.Len()
		}
		require.NoError(t, part.Close())
		if name == "unique, then few groups" {
			require.Less(t, groups, aggSampleRows+bypassRows+column.BatchSize+late+1, "aggregation must resume after the bypass")
		}
		final := func(tp tipb.ExprType, ft *tipb.FieldType, at int) *tipb.Expr {
			return mode(fn(tp, ft, col(at, ft)), tipb.AggFunctionMode_FinalMode)
		}
		merged := build(aggOf(leaf(0), exprs(col(4, bigint), col(5, varchar)),
			final(tipb.ExprType_Count, bigint, 0), final(tipb.ExprType_Count, bigint, 1),
			final(tipb.ExprType_Sum, sum, 2), final(tipb.ExprType_Max, bigint, 3)), part.Fields(), parts, testEnv())
		got, err := drain(t, merged)
		require.NoError(t, err)
		require.NoError(t, merged.Close())
		atOnce := build(whole, fields, in, testEnv())
		want, err := drain(t, atOnce)
		require.NoError(t, err)
		require.NoError(t, atOnce.Close())
		slices.Sort(got)
		slices.Sort(want)
		require.True(t, slices.Equal(want, got), name)
	}
}
