package executor

import (
	"context"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
)

// A KeySet never misses an interval that contains a key. A small set also rejects every interval that contains none.
func TestKeySetOverlapsIntervals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(rapid.Int64Range(-50, 50), 1, 20).Draw(t, "keys")
		many := rapid.Bool().Draw(t, "many")
		b := column.NewBuilder(bigint, 0)
		for _, k := range keys {
			b.AppendInt64(k)
		}
		for many && b.Len() <= keySetMax {
			b.AppendInt64(keys[0])
		}
		set := keySetOf(b.Array())
		low := rapid.Int64Range(-60, 60).Draw(t, "low")
		high := rapid.Int64Range(low, 60).Draw(t, "high")
		has := slices.ContainsFunc(keys, func(k int64) bool { return low <= k && k <= high })
		if !many {
			require.Equal(t, has, set.MeetsInt64(low, high))
		} else if has {
			require.True(t, set.MeetsInt64(low, high))
		}
	})
	require.Nil(t, keySetOf(column.NewBuilder(bigint, 0).Array()))
	require.Nil(t, keySetOf(column.NewBuilder(varchar, 0).Array()))
}

func keySetOf(a arrow.Array) *KeySet {
	set, _ := newKeySet(context.Background(), testWorkers(3), nil, a)
	return set
}
