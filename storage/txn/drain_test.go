package txn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// drain starts DrainRanges, and returns when that waits or has ended. The tests run on a simulated clock.
func (w waitTest) drain() <-chan bool {
	done := make(chan bool, 1)
	go func() { done <- w.m.DrainRanges(context.Background(), storagetest.Region(), storagetest.Term) }()
	synctest.Wait()
	return done
}

// admits reports whether a transaction gets a shared range lock instead of a region error.
func (w waitTest) admits(txn uint64) bool {
	ranges := []storage.ReadRange{{Start: []byte("x"), End: []byte("y"), Mode: storage.RangeShared, TS: txn}}
	_, err := w.m.PessimisticLock(context.Background(), &kvrpcpb.PessimisticLockRequest{
		Context: storagetest.Context(), StartVersion: txn, LockTtl: 60_000, WaitTimeout: -1,
		Mutations: storage.RangeMutations(storage.OpLockRanges, ranges),
	})
	if err != nil {
		require.ErrorAs(w, err, new(*storage.RegionError))
	}
	return err == nil
}

func TestDrainOfOverlappingTransactions(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.True(w, w.admits(10))
		done := w.drain()
		require.True(w, w.admits(20), "the first step delays no request")
		time.Sleep(100 * time.Millisecond)
		w.tellRanges(storage.OpReleaseRanges, 10)
		time.Sleep(50 * time.Millisecond)
		require.False(w, w.admits(30))
		require.Nil(w, w.shareRange(20, "a", "b"), "a holder goes on")
		require.Empty(w, done)
		w.tellRanges(storage.OpReleaseRanges, 20)
		require.True(w, <-done)
		require.False(w, w.admits(30))
		w.m.Resume(storagetest.RegionID, storagetest.Term)
		require.True(w, w.admits(30))
	})
}

func TestDrainGivesUp(t *testing.T) {
	runWaitTest(t, func(w waitTest) {
		require.True(w, w.admits(10))
		require.False(w, <-w.drain(), "a long transaction")

		done := w.drain()
		require.True(w, w.admits(20))
		w.tellRanges(storage.OpReleaseRanges, 10)
		require.False(w, <-done, "one that began in the first step")
		require.True(w, w.admits(30))

		w.tellRanges(storage.OpReleaseRanges, 20)
		w.tellRanges(storage.OpReleaseRanges, 30)
		require.True(w, <-w.drain())
		time.Sleep(closedMax + time.Millisecond)
		require.True(w, w.admits(40), "the caller has changed nothing")
	})
}
