package txn

import (
	"context"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// TestCount checks that Count estimates the number of keys across regions, up to a limit.
func TestCount(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	txn := begin(t, c)
	for i := range 1000 {
		require.NoError(t, txn.Set([]byte(fmt.Sprintf("count/%04d", i)), []byte("v")))
	}
	require.NoError(t, txn.Commit(ctx))
	require.NoError(t, c.Split(ctx, [][]byte{[]byte("count/0100"), []byte("count/0105"), []byte("count/0700")}))
	at := func(from, to int) kvclient.KeyRange {
		return kvclient.KeyRange{Start: []byte(fmt.Sprintf("count/%04d", from)), End: []byte(fmt.Sprintf("count/%04d", to))}
	}
	for _, want := range []struct {
		ranges []kvclient.KeyRange
		most   int
		keys   float64
	}{
		{[]kvclient.KeyRange{at(0, 0)}, 500, 0},
		{[]kvclient.KeyRange{at(0, 9000)}, 5000, 1000},
		{[]kvclient.KeyRange{at(0, 9000)}, 300, 300},
		{[]kvclient.KeyRange{at(101, 104)}, 300, 3},
		{[]kvclient.KeyRange{at(50, 150), at(690, 710), at(2000, 3000)}, 5000, 120},
	} {
		n, err := c.Snapshot(math.MaxUint64).Count(ctx, want.ranges, want.most)
		require.NoError(t, err)
		require.InDelta(t, want.keys, n, 20, "%v", want)
	}
}
