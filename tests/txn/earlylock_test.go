package txn

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// TestEarlyLocks checks early lock release: transactions acquire a counter's lock while the previous commit is still in flight. No
// increment is lost, and a transaction that does not commit can confirm that the value it read is durable.
func TestEarlyLocks(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "n", "0")
	const workers, rounds = 8, 40
	increment := func(commit bool) {
		txn := beginPessimistic(t, c)
		txn.Internal().AcceptEarlyLocks()
		require.NoError(t, txn.LockRead(ctx, keys("n"), time.Minute))
		val, err := txn.Get(ctx, []byte("n"))
		require.NoError(t, err)
		n, err := strconv.Atoi(string(val))
		require.NoError(t, err)
		if !commit {
			require.NoError(t, txn.Internal().Confirm(ctx))
			require.Equal(t, string(val), get(t, c, "n"), "the confirmed value must be durable and still locked")
			txn.Rollback()
			return
		}
		require.NoError(t, txn.Set([]byte("n"), []byte(strconv.Itoa(n+1))))
		require.NoError(t, txn.Commit(ctx))
	}
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for i := range rounds {
				increment(i%4 != 0)
			}
		})
	}
	wg.Wait()
	require.Equal(t, strconv.Itoa(workers*rounds*3/4), get(t, c, "n"))

	reader := beginPessimistic(t, c)
	require.NoError(t, reader.LockRead(ctx, keys("n"), kvclient.NoWait))
	require.NoError(t, reader.Commit(ctx))
}
