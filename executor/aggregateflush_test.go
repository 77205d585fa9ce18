package executor

import (
	"fmt"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// Partial groups are flushed early if the keys ascend, and at the end otherwise. The merged counts are the same in both cases.
func TestEarlyFlushPreservesGroupCounts(t *testing.T) {
	fields := types(bigint, bigint)
	const rows, perGroup = 5 * flushGroups, 3
	for name, key := range map[string]func(i int) int{
		"ascending":    func(i int) int { return i / perGroup },
		"in two parts": func(i int) int { return i / perGroup % (rows / perGroup / 2) },
		"in any order": func(i int) int { return i / perGroup * 7919 % (rows / perGroup) },
	} {
		in := batchesOf(column.BatchSize, fields, rows, func(i int, out []*column.Builder) {
			out[0].AppendInt64(int64(key(i)))
			out[1].AppendInt64(int64(i))
		})
		env := testEnv()
		env.Partial, env.Repeats = true, true
		op, err := Build(aggOf(leaf(0), exprs(col(0, bigint)), fn(tipb.ExprType_Count, bigint, col(1, bigint))),
			func(*tipb.Executor) (Operator, error) { return NewValues(fields, in...), nil }, env)
		require.NoError(t, err)
		got, err := drain(t, op)
		require.NoError(t, err)
		require.NoError(t, op.Close())
		counts := map[int]int{}
		for _, row := range got {
			var n, k int
			_, err := fmt.Sscanf(row, "%d,%d", &n, &k)
			require.NoError(t, err)
			counts[k] += n
		}
		for i := range rows {
			counts[key(i)]--
		}
		for k, n := range counts {
			require.Zero(t, n, "%s: group %d", name, k)
		}
		require.Less(t, len(got), len(counts)+20, name)
	}
}
