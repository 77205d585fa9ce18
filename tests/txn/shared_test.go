package txn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/kvclient"
)

// TestSharedLocks checks that several transactions can hold shared locks on keys of two regions while they write other keys, and
// that an exclusive lock waits for all of them.
func TestSharedLocks(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "a", "1", "b", "1")
	require.NoError(t, c.Split(ctx, keys("b")))
	var readers []*kvclient.Txn
	for _, name := range []string{"x", "y", "z"} {
		txn := beginPessimistic(t, c)
		require.NoError(t, txn.LockShared(ctx, keys("a", "b"), kvclient.NoWait))
		require.NoError(t, txn.Set([]byte(name), []byte("1")))
		readers = append(readers, txn)
	}
	writer := beginPessimistic(t, c)
	require.ErrorIs(t, writer.Lock(ctx, keys("a"), kvclient.NoWait), kvclient.ErrLockNoWait)
	held, err := writer.TryLock(ctx, keys("a", "c"))
	require.NoError(t, err)
	require.Equal(t, keys("a"), held)
	held, err = writer.TryLockShared(ctx, keys("a", "c"))
	require.NoError(t, err)
	require.Empty(t, held)

	waited := make(chan error)
	go func() { waited <- writer.Lock(ctx, keys("a", "b"), time.Minute) }()
	for _, txn := range readers {
		select {
		case err := <-waited:
			require.Fail(t, "the exclusive lock was granted while shared locks were held", "%v", err)
		default:
		}
		require.NoError(t, txn.Commit(ctx))
	}
	var conflict *kvclient.WriteConflictError
	require.ErrorAs(t, <-waited, &conflict, "the holders committed writes that depend on the keys")
	require.NoError(t, writer.ReadNewest(ctx))
	require.NoError(t, writer.Lock(ctx, keys("a", "b"), time.Minute))
	require.NoError(t, writer.Set([]byte("a"), []byte("2")))
	require.NoError(t, writer.Commit(ctx))
	require.Equal(t, "2", get(t, c, "a"))
}

// TestSharedLockIsUpgraded checks that a failed upgrade to an exclusive lock keeps the shared lock.
func TestSharedLockIsUpgraded(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "a", "1")
	x, y, z := beginPessimistic(t, c), beginPessimistic(t, c), beginPessimistic(t, c)
	require.NoError(t, x.LockShared(ctx, keys("a"), kvclient.NoWait))
	require.NoError(t, y.LockReadShared(ctx, keys("a"), kvclient.NoWait))
	require.ErrorIs(t, x.Lock(ctx, keys("a"), kvclient.NoWait), kvclient.ErrLockNoWait)
	y.Rollback()
	require.ErrorIs(t, z.Lock(ctx, keys("a"), kvclient.NoWait), kvclient.ErrLockNoWait, "x still holds its shared lock")
	require.NoError(t, x.Lock(ctx, keys("a"), kvclient.NoWait))
	require.ErrorIs(t, z.LockShared(ctx, keys("a"), kvclient.NoWait), kvclient.ErrLockNoWait)
	require.NoError(t, x.Set([]byte("a"), []byte("2")))
	require.NoError(t, x.Commit(ctx))
	require.Equal(t, "2", get(t, c, "a"))
	z.Rollback()
}

// TestGuard checks that Guard protects existing keys from changes until the transaction ends, whether it is optimistic or
// pessimistic. The first key of the call need not exist.
func TestGuard(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "b", "1", "c", "1")
	optimistic, err := c.Begin(ctx)
	require.NoError(t, err)
	pessimistic := beginPessimistic(t, c)
	require.NoError(t, pessimistic.Lock(ctx, keys("own"), kvclient.NoWait))
	put(t, c, "d", "1") // after they began
	for _, txn := range []*kvclient.Txn{optimistic, pessimistic} {
		for range 2 {
			found, err := txn.Internal().Guard(ctx, keys("a", "b", "d"), time.Minute)
			require.NoError(t, err)
			require.Equal(t, map[string]bool{"b": true, "d": true}, found)
		}
	}
	writer := beginPessimistic(t, c)
	require.NoError(t, writer.Lock(ctx, keys("a", "c"), kvclient.NoWait))
	require.NoError(t, optimistic.Set([]byte("x"), []byte("1")))
	require.NoError(t, optimistic.Commit(ctx))
	require.ErrorIs(t, writer.Lock(ctx, keys("b"), kvclient.NoWait), kvclient.ErrLockNoWait)
	require.NoError(t, pessimistic.Lock(ctx, keys("b"), kvclient.NoWait), "no other transaction guards the key")
	pessimistic.Rollback()
	require.NoError(t, writer.ReadNewest(ctx))
	require.NoError(t, writer.Lock(ctx, keys("b", "d"), kvclient.NoWait))

	third, err := c.Begin(ctx)
	require.NoError(t, err)
	var timeout *kvclient.LockTimeoutError
	_, err = third.Internal().Guard(ctx, keys("b"), 10*time.Millisecond)
	require.ErrorAs(t, err, &timeout)
	guarded := make(chan error)
	go func() {
		found, err := third.Internal().Guard(ctx, keys("b", "c"), time.Minute)
		if len(found) != 1 {
			err = errors.Join(err, fmt.Errorf("found %v", found))
		}
		guarded <- err
	}()
	require.NoError(t, writer.Delete([]byte("b")))
	require.NoError(t, writer.Commit(ctx))
	require.NoError(t, <-guarded)
	third.Rollback()
}

// TestLostSharedLock checks that upgrading a lost shared lock fails if, and only if, the key was written in the meantime.
func TestLostSharedLock(t *testing.T) {
	t.Parallel()
	ctx, cluster := context.Background(), startCluster(t, 1)
	c := connect(t, cluster)
	for _, other := range []struct {
		does func()
		err  error
	}{
		{func() {}, nil},
		{func() { put(t, c, "b", "2") }, nil},
		{func() { put(t, c, "a", "2") }, kvclient.ErrRolledBack},
	} {
		put(t, c, "a", "1")
		txn := beginPessimistic(t, c)
		require.NoError(t, txn.LockReadShared(ctx, keys("a"), kvclient.NoWait))
		val, err := txn.Get(ctx, []byte("a"))
		require.NoError(t, err)
		require.Equal(t, "1", string(val))
		loseLock(t, cluster, txn, "a")
		other.does()
		require.NoError(t, txn.ReadNewest(ctx))
		require.ErrorIs(t, txn.LockRead(ctx, keys("a"), kvclient.NoWait), other.err)
		txn.Rollback()
	}
}

// loseLock removes a transaction's pessimistic lock, as a store crash would.
func loseLock(t *testing.T, c *node.Cluster, txn *kvclient.Txn, key string) {
	ctx := context.Background()
	region, leader, err := c.Placement().Region(ctx, memcmp.AppendBytes(nil, []byte(key)))
	require.NoError(t, err)
	at, err := c.Placement().Store(ctx, leader.StoreId)
	require.NoError(t, err)
	store, err := c.Dialer().Dial(ctx, at.Address)
	require.NoError(t, err)
	resp, err := store.KVPessimisticRollback(ctx, &kvrpcpb.PessimisticRollbackRequest{
		Context:      &kvrpcpb.Context{RegionId: region.Id, RegionEpoch: region.RegionEpoch, Peer: leader},
		StartVersion: txn.StartTS(), ForUpdateTs: math.MaxUint64, Keys: keys(key),
	})
	require.NoError(t, err)
	require.Nil(t, resp.RegionError)
	require.Empty(t, resp.Errors)
}
