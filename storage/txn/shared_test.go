package txn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/storagetest"
)

// lockShared is like lock, but requests shared locks.
func (w waitTest) lockShared(start uint64, wait int64, keys ...string) *kvrpcpb.KeyError {
	req := w.request(start, wait, keys...)
	for _, mu := range req.Mutations {
		mu.Op = kvrpcpb.Op_SharedPessimisticLock
	}
	resp, err := w.m.PessimisticLock(context.Background(), req)
	require.NoError(w, err)
	if len(resp.Errors) > 0 {
		return resp.Errors[0]
	}
	return nil
}

// startShared runs lockShared in the background. The request is waiting when startShared returns.
func (w waitTest) startShared(start uint64, wait int64, key string) <-chan *kvrpcpb.KeyError {
	return w.background(func() *kvrpcpb.KeyError { return w.lockShared(start, wait, key) })
}

func holders(info *kvrpcpb.LockInfo) (list []uint64) {
	for _, l := range info.GetSharedLockInfos() {
		list = append(list, l.LockVersion)
	}
	return list
}

func TestSharedLockBlocksExclusiveLock(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lockShared(10, -1, "a"))
		require.Nil(w, w.lockShared(20, -1, "a"))
		require.Nil(w, w.lockShared(20, -1, "a"), "locking twice succeeds")
		refused := w.lock(30, -1, "a").GetLocked()
		require.Equal(w, []uint64{10, 20}, holders(refused))
		require.Equal(w, uint64(10), refused.LockVersion, "clients without shared locks see the first holder")
		require.Equal(w, kvrpcpb.Op_PessimisticLock, refused.LockType)

		waiting := w.start(30, 60_000, "a")
		w.unlock(10, "a")
		require.Empty(w, waiting)
		require.Equal(w, []uint64{20}, holders(w.lock(15, -1, "a").GetLocked()))
		w.unlock(20, "a")
		require.Nil(w, <-waiting)
		require.Equal(w, uint64(30), w.lockShared(40, -1, "a").GetLocked().GetLockVersion())
		w.unlock(30, "a")
		require.Empty(w, w.m.waits.byKey)
		require.Empty(w, w.m.waits.trying)
		require.Zero(w, w.m.waits.waiting.Load())
		require.Zero(w, w.m.memory.bytes.Load())
		require.Empty(w, w.m.opts.Detector.(loneDetector).graph.waits)
	})
}

// Consecutive waiters for a shared lock are granted it together.
func TestSharedWaitersAreWokenTogether(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lock(10, -1, "a"))
		x, y := w.startShared(20, 60_000, "a"), w.startShared(30, 60_000, "a")
		exclusive, z := w.start(40, 60_000, "a"), w.startShared(50, 60_000, "a")
		w.unlock(10, "a")
		require.Nil(w, <-x)
		require.Nil(w, <-y)
		require.Empty(w, exclusive)
		require.Empty(w, z)
		w.unlock(20, "a")
		w.unlock(30, "a")
		require.Nil(w, <-exclusive)
		require.Empty(w, z)
		w.unlock(40, "a")
		require.Nil(w, <-z)
	})
}

// Shared requests queue behind an older exclusive waiter, so that they cannot starve it. They proceed when it times out.
func TestSharedRequestsQueueBehindOlderWaiter(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lockShared(10, -1, "a"))
		exclusive := w.start(20, 500, "a")
		require.Equal(w, uint64(20), w.lockShared(30, -1, "a").GetLocked().GetLockVersion())
		before := time.Now()
		require.Nil(w, w.lockShared(30, 60_000, "a"))
		require.Equal(w, 500*time.Millisecond, time.Since(before))
		require.Equal(w, []uint64{10}, holders((<-exclusive).GetLocked()))
		require.Nil(w, w.lockShared(15, -1, "a"))
		require.Zero(w, w.m.waits.waiting.Load())
	})
}

// A client that waits for longer than the store's wait limit retries its request. It keeps its queue position ahead of shared
// requests across the retries.
func TestRetryKeepsQueuePosition(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lockShared(10, -1, "a"))
		order := make(chan uint64, 2)
		until := func(txn uint64, lock func(uint64, int64, ...string) *kvrpcpb.KeyError) {
			for lock(txn, 60_000, "a") != nil {
				time.Sleep(time.Millisecond)
			}
			order <- txn
		}
		go until(20, w.lock)
		synctest.Wait()
		go until(30, w.lockShared)
		time.Sleep(5500 * time.Millisecond)
		w.unlock(10, "a")
		require.Equal(w, uint64(20), <-order)
		require.Empty(w, order)
		w.unlock(20, "a")
		require.Equal(w, uint64(30), <-order)
		time.Sleep(time.Second)
		require.Zero(w, w.m.waits.waiting.Load())
	})
}

// The only holder of a shared lock upgrades it to an exclusive lock immediately. Two holders that both upgrade deadlock.
func TestSharedLockIsUpgraded(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.Nil(w, w.lockShared(10, -1, "a"))
		require.Nil(w, w.lock(10, -1, "a"))
		require.Equal(w, uint64(10), w.lockShared(20, -1, "a").GetLocked().GetLockVersion())
		w.unlock(10, "a")

		require.Nil(w, w.lockShared(10, -1, "a"))
		require.Nil(w, w.lockShared(20, -1, "a"))
		nonHolder, first := w.start(5, 60_000, "a"), w.start(10, 60_000, "a")
		deadlock := w.lock(20, 60_000, "a").GetDeadlock()
		require.NotNil(w, deadlock)
		require.Equal(w, uint64(10), deadlock.LockTs)
		w.unlock(20, "a")
		require.Nil(w, <-first, "the upgrade goes ahead of an earlier waiter")
		require.Empty(w, nonHolder)
		w.unlock(10, "a")
		require.Nil(w, <-nonHolder)
		require.Empty(w, w.m.opts.Detector.(loneDetector).graph.waits)
	})
}

// A deadlock cycle can pass through any holder of a shared lock.
func TestDeadlockThroughSharedLock(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		for _, holder := range []uint64{10, 20, 30} {
			require.Nil(w, w.lockShared(holder, -1, "a"))
		}
		require.Nil(w, w.lock(40, -1, "b"))
		exclusive := w.start(40, 60_000, "a")
		require.Len(w, w.m.LockWaits(), 3)
		require.NotNil(w, w.lock(20, 60_000, "b").GetDeadlock())
		for _, holder := range []uint64{10, 20, 30} {
			require.Empty(w, exclusive)
			w.unlock(holder, "a")
		}
		require.Nil(w, <-exclusive)
	})
}

// A deadlock cycle can pass through a transaction that holds no lock, if a shared request queues behind it. The lock may have been
// shared from the start, or only since that transaction began to wait.
func TestDeadlockThroughQueue(t *testing.T) {
	for _, sharedLater := range []bool{false, true} {
		runWaitTest(t, func(w waitTest) {
			if sharedLater {
				require.Nil(w, w.lock(5, -1, "a"))
			} else {
				require.Nil(w, w.lockShared(5, -1, "a"))
			}
			holder := make(chan *kvrpcpb.KeyError, 1)
			go func() { holder <- w.lockShared(10, 60_000, "a") }()
			synctest.Wait()
			exclusive := w.background(func() *kvrpcpb.KeyError {
				req := w.request(20, 60_000, "a")
				req.IsFirstLock = true
				resp, err := w.m.PessimisticLock(context.Background(), req)
				require.NoError(w, err)
				require.Empty(w, resp.Errors)
				return nil
			})
			w.unlock(5, "a")
			require.Nil(w, <-holder)
			time.Sleep(reportDelayMax)
			require.Nil(w, w.lock(30, -1, "b"))
			queued := w.startShared(30, 60_000, "a")
			require.NotNil(w, w.lock(10, 60_000, "b").GetDeadlock())
			w.unlock(10, "a")
			<-exclusive
			w.unlock(20, "a")
			require.Nil(w, <-queued)
		})
	}
}

// An upgrade conflicts with a version committed between the transaction's read and its shared lock.
func TestUpgradeDetectsWriteConflict(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		w.prewrite(10, "a")
		w.commit(10, 25, "a")
		req := w.request(20, -1, "a")
		req.Mutations[0].Op, req.ForUpdateTs = kvrpcpb.Op_SharedPessimisticLock, 30
		resp, err := w.m.PessimisticLock(context.Background(), req)
		require.NoError(w, err)
		require.Empty(w, resp.Errors)
		require.NotNil(w, w.lock(20, -1, "a").GetConflict())
	})
}

// Shared locks survive a split and a leader transfer.
func TestSharedLocksSurviveSplitAndLeaderTransfer(t *testing.T) {
	s, w := newLedStore(t)
	for _, holder := range []uint64{10, 20, 30} {
		require.Nil(t, w.lockShared(holder, -1, "a", "x"))
	}
	_, right := s.halve(w, "m", firstTerm)
	require.Equal(t, []uint64{10, 20, 30}, holders(right.lock(40, -1, "x").GetLocked()))
	s.handOver(w)
	require.True(t, stored(t, s, "a"))
	next := waitTest{t, newManagerOn(s)}
	s.term++
	require.Equal(t, []uint64{10, 20, 30}, holders(next.lock(40, -1, "a").GetLocked()))
	require.Nil(t, next.lockShared(40, -1, "a"))
	for _, holder := range []uint64{20, 40, 10} {
		_, err := next.m.PessimisticRollback(context.Background(), &kvrpcpb.PessimisticRollbackRequest{
			Context: storagetest.Context(), StartVersion: holder, ForUpdateTs: holder,
		})
		require.NoError(t, err)
	}
	require.Equal(t, []uint64{30}, holders(next.lock(50, -1, "a").GetLocked()))
	require.Nil(t, next.lock(30, -1, "a"))
	require.Nil(t, holders(next.lock(50, -1, "a").GetLocked()))
}
