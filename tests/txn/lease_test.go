package txn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

var errLeaseEnded = errors.New("the lease has ended")

type testLease struct{ expiry uint64 }

func (testLease) ID() kvclient.LeaseID { return math.MaxUint32 }

func (l testLease) Cover(_ context.Context, ts uint64) (uint64, error) {
	if ts > l.expiry {
		return 0, errLeaseEnded
	}
	return l.expiry, nil
}

// Locks of each kind are void once their lease has ended, although their heartbeats go on. Locks without a lease stay.
func TestLocksEndWithTheirLease(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, 1)
	var ended atomic.Bool
	c.WatchLeases(func(id kvclient.LeaseID) bool { return id == testLease{}.ID() && ended.Load() })
	for name, lock := range map[string]func(txn *kvclient.Txn, key string) error{
		"primary":   func(txn *kvclient.Txn, key string) error { return txn.Lock(ctx, keys(key), kvclient.NoWait) },
		"secondary": func(txn *kvclient.Txn, key string) error { return txn.Lock(ctx, keys("a"+key, key), kvclient.NoWait) },
		"shared":    func(txn *kvclient.Txn, key string) error { return txn.LockShared(ctx, keys(key), kvclient.NoWait) },
		"range": func(txn *kvclient.Txn, key string) error {
			return lockRanges(txn, kvclient.NoWait, shared(key, key+"z"))
		},
		"flushed": func(txn *kvclient.Txn, key string) error {
			return errors.Join(txn.Set([]byte(key), []byte("v")), txn.Flush(ctx), txn.Flush(ctx)) // the second waits for the first
		},
	} {
		for _, suffix := range []string{"/leased", "/plain"} {
			key, leased, begin := name+suffix, suffix == "/leased", c.BeginPessimistic
			if name == "flushed" {
				begin = c.BeginBulk
			}
			txn, err := begin(ctx)
			require.NoError(t, err)
			if leased {
				txn.Internal().SetLease(testLease{txn.StartTS()})
			}
			require.NoError(t, lock(txn, key))
			ended.Store(false)
			require.False(t, free(t, c, key), key)
			ended.Store(true)
			require.Equal(t, leased, free(t, c, key), key)
			txn.Rollback()
		}
	}
}

// A transaction does not commit after the expiry of its lease, in one phase, by async commit or in two phases.
func TestCommitNeedsLease(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, 1)
	regionsOfTen(t, c)
	for _, want := range []error{errLeaseEnded, nil} {
		for _, size := range []int{1, 10, 1000} {
			txn, lease := begin(t, c), testLease{math.MaxInt64}
			if want != nil {
				lease.expiry = txn.StartTS()
			}
			txn.Internal().SetLease(lease)
			for i := range size {
				require.NoError(t, txn.Set([]byte(bulkKey(i)), []byte("v")))
			}
			require.ErrorIs(t, txn.Commit(ctx), want, size)
			unlocked(t, c)
			val, err := begin(t, c).Get(ctx, []byte(bulkKey(size-1)))
			require.NoError(t, err)
			require.Equal(t, want == nil, val != nil, size)
		}
	}
}

// A request for one key or a range gets past many pages of orphans, and the rest of them goes too.
func TestManyOrphans(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, 1)
	c.WatchLeases(func(kvclient.LeaseID) bool { return true })
	var all [][]byte
	for i := range 21_000 {
		all = append(all, fmt.Appendf(nil, "k%05d", i))
	}
	for _, request := range []func(*kvclient.Txn) error{
		func(txn *kvclient.Txn) error { return txn.Lock(ctx, keys("k19000"), time.Minute) },
		func(txn *kvclient.Txn) error { return lockRanges(txn, time.Minute, exclusive("k17000", "k20000")) },
	} {
		dead, next := beginPessimistic(t, c), beginPessimistic(t, c)
		dead.Internal().SetLease(testLease{})
		require.NoError(t, dead.Lock(ctx, all, kvclient.NoWait))
		require.NoError(t, request(next))
		next.Rollback()
		unlocked(t, c)
	}
}

func TestLockFreeTakesOrphans(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, 1)
	var ended atomic.Bool
	c.WatchLeases(func(kvclient.LeaseID) bool { return ended.Load() })
	dead, alive := beginPessimistic(t, c), beginPessimistic(t, c)
	dead.Internal().SetLease(testLease{})
	require.NoError(t, errors.Join(dead.Lock(ctx, keys("a"), kvclient.NoWait), alive.Lock(ctx, keys("b"), kvclient.NoWait)))
	for _, hasEnded := range []bool{false, true} {
		ended.Store(hasEnded)
		consumer := beginPessimistic(t, c)
		locked, err := consumer.Internal().LockFree(ctx, keys("a", "b", "c"), 3)
		require.NoError(t, err)
		require.Equal(t, []bool{hasEnded, false, true}, locked)
		consumer.Rollback()
	}
}
