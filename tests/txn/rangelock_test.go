package txn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
)

func shared(start, end string) kvclient.RangeLock {
	return kvclient.RangeLock{KeyRange: kvclient.KeyRange{Start: []byte(start), End: []byte(end)}}
}

func exclusive(start, end string) kvclient.RangeLock {
	return kvclient.RangeLock{KeyRange: shared(start, end).KeyRange, Exclusive: true}
}

// lockRanges locks ranges as a statement does that has read them at the transaction's read timestamp.
func lockRanges(txn *kvclient.Txn, wait time.Duration, locks ...kvclient.RangeLock) error {
	locker := txn.Internal().RangeLocker()
	defer locker.Close()
	return locker.Lock(context.Background(), locks, txn.ReadTS(), wait)
}

func holding(t *testing.T, c *kvclient.Client, locks ...kvclient.RangeLock) *kvclient.Txn {
	t.Helper()
	txn := beginPessimistic(t, c)
	t.Cleanup(txn.Rollback)
	require.NoError(t, lockRanges(txn, kvclient.NoWait, locks...))
	return txn
}

// free reports whether a new transaction can lock a key at once.
func free(t *testing.T, c *kvclient.Client, key string) bool {
	t.Helper()
	txn := beginPessimistic(t, c)
	defer txn.Rollback()
	err := txn.Lock(context.Background(), keys(key), kvclient.NoWait)
	if err != nil {
		require.ErrorIs(t, err, kvclient.ErrLockNoWait)
	}
	return err == nil
}

func requireWaiting(t *testing.T, c *kvclient.Client, txn *kvclient.Txn) {
	t.Helper()
	require.Eventually(t, func() bool {
		waits, err := c.LockWaits(context.Background())
		for _, w := range waits {
			if w.Txn == txn.StartTS() {
				return err == nil
			}
		}
		return false
	}, time.Minute, time.Millisecond)
}

func TestRangeLockModes(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	require.NoError(t, c.Split(ctx, keys("c")))
	take := map[string]func(*kvclient.Txn) error{
		"shared range":    func(txn *kvclient.Txn) error { return lockRanges(txn, kvclient.NoWait, shared("b", "e")) },
		"exclusive range": func(txn *kvclient.Txn) error { return lockRanges(txn, kvclient.NoWait, exclusive("b", "e")) },
		"shared key":      func(txn *kvclient.Txn) error { return txn.LockShared(ctx, keys("d"), kvclient.NoWait) },
		"exclusive key":   func(txn *kvclient.Txn) error { return txn.Lock(ctx, keys("d"), kvclient.NoWait) },
		"adjacent ranges": func(txn *kvclient.Txn) error {
			return lockRanges(txn, kvclient.NoWait, exclusive("a", "b"), exclusive("e", "f"))
		},
		"intent": func(txn *kvclient.Txn) error {
			require.NoError(t, txn.Set([]byte("d"), []byte("1")))
			txn.Internal().DeclareWrite([]byte("d"))
			return txn.Internal().LockIntents(ctx, kvclient.NoWait, nil)
		},
	}
	compatible := map[[2]string]bool{
		{"shared range", "shared range"}: true, {"shared range", "shared key"}: true, {"shared key", "shared key"}: true,
		{"intent", "intent"}: true, {"intent", "shared key"}: true, {"intent", "exclusive key"}: true,
	}
	for first, takeFirst := range take {
		for second, takeSecond := range take {
			a, b := beginPessimistic(t, c), beginPessimistic(t, c)
			require.NoError(t, takeFirst(a))
			apart := (first == "adjacent ranges") != (second == "adjacent ranges")
			if err := takeSecond(b); apart || compatible[[2]string{first, second}] || compatible[[2]string{second, first}] {
				require.NoError(t, err, "%s, then %s", first, second)
			} else {
				require.ErrorIs(t, err, kvclient.ErrLockNoWait, "%s, then %s", first, second)
				b.Rollback()
				require.NoError(t, takeSecond(a), "%s, then %s in one transaction", first, second)
			}
			a.Rollback()
			b.Rollback()
			require.Eventually(t, func() bool { return free(t, c, "d") }, time.Minute, time.Millisecond)
		}
	}
}

// TestRangeLockFindsChanges checks that a search that has waited for an insert learns of it, and keeps the range for its next
// attempt.
func TestRangeLockFindsChanges(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	writer, reader := beginPessimistic(t, c), beginPessimistic(t, c)
	require.NoError(t, writer.Lock(ctx, keys("b"), kvclient.NoWait))
	require.NoError(t, writer.Set([]byte("b"), []byte("1")))
	locker, locks, locked := reader.Internal().RangeLocker(), []kvclient.RangeLock{shared("a", "d")}, make(chan error)
	require.ErrorAs(t, locker.Lock(ctx, locks, reader.ReadTS(), time.Millisecond), new(*kvclient.LockTimeoutError))
	locker.Close()
	go func() { locked <- locker.Lock(ctx, locks, reader.ReadTS(), time.Minute) }()
	requireWaiting(t, c, reader)
	require.NoError(t, writer.Commit(ctx))
	require.ErrorAs(t, <-locked, new(*kvclient.WriteConflictError))
	require.False(t, free(t, c, "c"))
	locker.Close()
	require.True(t, free(t, c, "c"), "no attempt has depended on the range")

	require.NoError(t, reader.ReadNewest(ctx))
	require.NoError(t, lockRanges(reader, kvclient.NoWait, locks...))
	require.False(t, free(t, c, "c"))
	require.NoError(t, reader.Commit(ctx))
	require.True(t, free(t, c, "c"))
}

// TestPrewriteWaitsForRangeLock checks that an optimistic transaction waits too, and that the deadlock detector sees its wait.
func TestPrewriteWaitsForRangeLock(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	a, writer, committed := holding(t, c, shared("a", "c")), begin(t, c), make(chan error)
	require.NoError(t, writer.Set([]byte("b"), []byte("1")))
	go func() { committed <- writer.Commit(ctx) }()
	requireWaiting(t, c, writer)
	require.Empty(t, get(t, c, "b"))
	a.Rollback()
	require.NoError(t, <-committed)

	a, b := holding(t, c, shared("a", "c")), holding(t, c, shared("x", "z"))
	require.NoError(t, a.Set([]byte("y"), []byte("1")))
	go func() { committed <- a.Commit(ctx) }()
	requireWaiting(t, c, a)
	require.NoError(t, b.Set([]byte("b"), []byte("2")))
	var victims int
	for _, err := range []error{b.Commit(ctx), <-committed} {
		if err != nil {
			require.ErrorAs(t, err, new(*kvclient.DeadlockError))
			victims++
		}
	}
	require.Equal(t, 1, victims)
}

func TestRangeLocksFollowSplits(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	txn := holding(t, c, shared("b", "g"))
	require.NoError(t, c.Split(ctx, keys("c")))
	require.NoError(t, c.Split(ctx, keys("d", "e", "h")))
	for key, want := range map[string]bool{"a": true, "b": false, "c": false, "d": false, "f": false, "g": true, "h": true} {
		require.Equal(t, want, free(t, c, key), key)
	}
	txn.Rollback()
	require.True(t, free(t, c, "f"))
}

// loseRanges removes a transaction's range locks from the store of a key, as a change of leader would.
func loseRanges(t *testing.T, c *kvclient.Client, txn *kvclient.Txn, key string) {
	t.Helper()
	all := []storage.ReadRange{{Start: []byte{0}, End: []byte{0xff}, Mode: storage.RangeSearch}}
	require.NoError(t, c.Do(context.Background(), []byte(key), func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.KvPessimisticLock(context.Background(), &kvrpcpb.PessimisticLockRequest{
			Context: at, StartVersion: txn.StartTS(), Mutations: storage.RangeMutations(storage.OpUnlockRanges, all),
		})
		return resp.GetRegionError(), err
	}))
}

// TestLostRangeLock checks that a transaction fails if, and only if, another one has used the range whose lock was lost.
func TestLostRangeLock(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	for name, other := range map[string]struct {
		does  func(own *kvclient.Txn) (end func())
		fails bool
	}{
		"nothing":        {func(*kvclient.Txn) func() { return func() {} }, false},
		"write outside":  {func(*kvclient.Txn) func() { put(t, c, "c", "1"); return func() {} }, false},
		"shared range":   {func(*kvclient.Txn) func() { return holding(t, c, shared("a", "c")).Rollback }, false},
		"write inside":   {func(*kvclient.Txn) func() { put(t, c, "b", "1"); return func() {} }, true},
		"exclusive lock": {func(*kvclient.Txn) func() { return holding(t, c, exclusive("b", "d")).Rollback }, true},
		"write, then the range is locked again": {func(own *kvclient.Txn) func() {
			put(t, c, "b", "2")
			require.NoError(t, own.ReadNewest(ctx))
			require.NoError(t, lockRanges(own, kvclient.NoWait, exclusive("a", "c")))
			return func() {}
		}, true},
	} {
		for _, o := range []kvclient.TxnOptions{{Pessimistic: true}, {Pessimistic: true, OnePhaseValidation: true}} {
			for _, writes := range []bool{false, true} {
				txn, err := c.BeginWith(ctx, o)
				require.NoError(t, err)
				require.NoError(t, txn.Internal().EnsureSnapshot(ctx))
				require.NoError(t, lockRanges(txn, kvclient.NoWait, shared("a", "c")))
				if writes {
					require.NoError(t, txn.Set([]byte("x"), []byte(name)))
				}
				loseRanges(t, c, txn, "a")
				end := other.does(txn)
				if err = txn.Commit(ctx); other.fails {
					require.ErrorAs(t, err, new(*kvclient.SerializationError), name)
					require.NotEqual(t, name, get(t, c, "x"))
				} else {
					require.NoError(t, err, name)
				}
				end()
			}
		}
	}
}

// TestRangeLocksEscalate checks that a transaction with many ranges locks their whole index, and no other.
func TestRangeLocksEscalate(t *testing.T) {
	t.Parallel()
	c := start(t, 1)
	entry := func(index int64, i int) string {
		return fmt.Sprintf("%s%06d", tablekey.AppendIndexPrefix(nil, 1<<40, index), i)
	}
	txn := holding(t, c, shared(entry(1, 0), entry(1, 1)))
	require.True(t, free(t, c, entry(1, 1)))
	for from := 0; from < 400_000; from += 10_000 { // if each later range visited all earlier ones, this would not end
		var locks []kvclient.RangeLock
		for i := from; i < from+10_000; i += 2 {
			locks = append(locks, shared(entry(1, i), entry(1, i+1)))
		}
		require.NoError(t, lockRanges(txn, kvclient.NoWait, locks...))
	}
	require.False(t, free(t, c, entry(1, 1)))
	require.True(t, free(t, c, entry(2, 0)))
	require.NoError(t, txn.Commit(context.Background()))
	require.True(t, free(t, c, entry(1, 1)))
}

// The first request of a transaction is in no deadlock, unless a split divides it and one part is granted.
func TestDeadlockOfDividedFirstRequest(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), start(t, 1)
	for p, lock := range map[string]func(txn *kvclient.Txn, p string) error{
		"range/": func(txn *kvclient.Txn, p string) error { return lockRanges(txn, time.Minute, exclusive(p+"a", p+"z")) },
		"keys/":  func(txn *kvclient.Txn, p string) error { return txn.Lock(ctx, keys(p+"b", p+"x"), time.Minute) },
	} {
		holder, waiter, ended := beginPessimistic(t, c), beginPessimistic(t, c), make(chan error, 1)
		require.NoError(t, holder.Lock(ctx, keys(p+"x"), kvclient.NoWait))
		go func() {
			err := lock(waiter, p)
			waiter.Rollback()
			ended <- err
		}()
		requireWaiting(t, c, waiter)
		require.NoError(t, c.Split(ctx, keys(p+"m")))
		require.Eventually(t, func() bool { return !free(t, c, p+"b") }, time.Minute, 10*time.Millisecond)
		err := holder.Lock(ctx, keys(p+"b"), time.Minute)
		holder.Rollback()
		require.ErrorAs(t, errors.Join(err, <-ended), new(*kvclient.DeadlockError), p)
	}
}

// TestCommitWithoutWritesConfirmsEveryLock removes one of a transaction's row locks. With many, most are in temporary files.
func TestCommitWithoutWritesConfirmsEveryLock(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c, _ := connectSpilling(t, startCluster(t, 1))
	key := func(i int) [][]byte { return [][]byte{fmt.Appendf(nil, "k%03d", i)} }
	for _, x := range []struct{ locks, lost int }{{3, 1}, {3, 3}, {300, 7}, {300, 8}, {300, 300}} {
		txn, err := c.BeginWith(ctx, kvclient.TxnOptions{Pessimistic: true})
		require.NoError(t, err)
		for i := range x.locks {
			lock := txn.Lock
			if i%2 == 1 {
				lock = txn.LockShared
			}
			require.NoError(t, lock(ctx, key(i), time.Minute))
		}
		txn.Internal().Weigh()
		txn.Internal().RelyOnLocks()
		require.NoError(t, c.Do(ctx, key(x.lost)[0], func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
			resp, err := st.KVPessimisticRollback(ctx, &kvrpcpb.PessimisticRollbackRequest{
				Context: at, StartVersion: txn.StartTS(), ForUpdateTs: math.MaxUint64, Keys: key(x.lost),
			})
			return resp.GetRegionError(), err
		}))
		if err := txn.Commit(ctx); x.lost < x.locks {
			require.ErrorIs(t, err, kvclient.ErrRolledBack, x)
		} else {
			require.NoError(t, err, x)
		}
	}
}

func TestUpgradeReportsLostSharedLock(t *testing.T) {
	t.Parallel()
	ctx, cluster := t.Context(), startCluster(t, 1)
	c, _ := connectSpilling(t, cluster)
	txn, err := c.BeginWith(ctx, kvclient.TxnOptions{Pessimistic: true})
	require.NoError(t, err)
	defer txn.Rollback()
	require.NoError(t, txn.LockShared(ctx, keys("kept", "lost"), time.Minute))
	txn.Internal().Weigh()
	txn.Internal().RelyOnLocks()
	loseLock(t, cluster, txn, "lost")
	require.NoError(t, txn.Lock(ctx, keys("kept"), time.Minute))
	require.ErrorAs(t, txn.Lock(ctx, keys("lost"), time.Minute), new(*kvclient.SerializationError))
}
