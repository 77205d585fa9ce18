package executor

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// An unordered merge returns the rows of an ordered one, also where keys tie at the limit.
func TestUnorderedMergeReturnsTheSameRows(t *testing.T) {
	fields, by, reordered := types(bigint, bigint), []*tipb.ByItem{{Expr: col(0, bigint)}}, 0
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 1))
		streams, limit := make([][]Batch, 1+rng.IntN(4)), rng.Uint64N(300)
		for s := range streams {
			key, step := 0, 1+rng.IntN(3)
			streams[s] = batchesOf(1+rng.IntN(20), fields, rng.IntN(150), func(i int, out []*column.Builder) {
				key += rng.IntN(step)
				out[0].AppendInt64(int64(key))
				out[1].AppendInt64(int64(1000*s + i))
			})
		}
		rowsOf := func(newMerge func([]*tipb.ByItem, uint64, []*tipb.FieldType, []Operator, *Env) (Operator, error)) []string {
			var inputs []Operator
			for _, batches := range streams {
				inputs = append(inputs, NewValues(fields, slices.Clone(batches)...))
			}
			op, err := newMerge(by, limit, fields, inputs, testEnv())
			require.NoError(t, err)
			rows, err := drain(t, op)
			require.NoError(t, err)
			return rows
		}
		want, got := rowsOf(NewMerge), rowsOf(NewUnorderedMerge)
		if !slices.Equal(want, got) {
			reordered++
		}
		require.ElementsMatch(t, want, got, seed)
	}
	require.Positive(t, reordered)
}
