package txn

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// earlyLockTest is a fixture in which transaction 10 holds the lock on key a and transaction 20 waits for it.
type earlyLockTest struct {
	waitTest
	outcomes chan error // each write blocks until it receives its outcome
	second   chan *kvrpcpb.PessimisticLockResponse
}

func runEarlyLockTest(t *testing.T, test func(w earlyLockTest)) {
	store, _ := newManager(t)
	synctest.Test(t, func(t *testing.T) {
		w := earlyLockTest{waitTest{t, newManagerOn(store)}, make(chan error), make(chan *kvrpcpb.PessimisticLockResponse, 1)}
		store.BeforeWrite = func([]storage.Modify) error { return <-w.outcomes }
		require.Nil(t, w.lock(10, -1, "a"))
		go func() {
			req := w.request(20, 60_000, "a")
			req.WakeUpMode, req.ReturnValues = kvrpcpb.PessimisticLockWakeUpMode_WakeUpModeForceLock, true
			resp, err := w.m.PessimisticLock(storage.WithEarlyLocks(context.Background()), req)
			require.NoError(t, err)
			w.second <- resp
		}()
		synctest.Wait()
		test(w)
	})
}

// commit starts the one-phase commit of a transaction that sets key a. lockTS is the expected for_update_ts of its lock, or 0 for
// any.
func (w earlyLockTest) commit(start, lockTS uint64, value string) <-chan any {
	req := &kvrpcpb.PrewriteRequest{
		Context: storagetest.Context(), StartVersion: start, ForUpdateTs: max(start, lockTS),
		PrimaryLock: []byte("a"), LockTtl: 3000, TryOnePc: true,
		Mutations:          []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: []byte("a"), Value: []byte(value)}},
		PessimisticActions: []kvrpcpb.PrewriteRequest_PessimisticAction{kvrpcpb.PrewriteRequest_DO_PESSIMISTIC_CHECK},
	}
	if lockTS > 0 {
		req.ForUpdateTsConstraints = []*kvrpcpb.PrewriteRequest_ForUpdateTSConstraint{{ExpectedForUpdateTs: lockTS}}
	}
	done := make(chan any, 1)
	go func() {
		switch resp, err := w.m.Prewrite(context.Background(), req); {
		case err != nil:
			done <- err
		case len(resp.Errors) > 0:
			done <- resp.Errors[0].Abort
		default:
			done <- resp.OnePcCommitTs
		}
	}()
	synctest.Wait()
	return done
}

// granted checks that transaction 20 has been granted the lock, and returns the commit timestamp of the version that it received.
func (w earlyLockTest) granted() uint64 {
	require.Len(w, w.second, 1, "the lock is granted while the write is in flight")
	got := (<-w.second).Results[0]
	require.Equal(w, "v", string(got.Value))
	require.NotZero(w, got.LockedWithConflictTs)
	return got.LockedWithConflictTs
}

func TestEarlyLockIsGrantedBeforeApply(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		third := w.start(30, 60_000, "a")
		first := w.commit(10, 0, "v")
		lockTS := w.granted()
		second := w.commit(20, lockTS, "w") // both writes are now in flight
		require.Len(w, w.m.conc.table, 2)
		w.outcomes <- nil
		require.Equal(w, any(lockTS), <-first)
		synctest.Wait()
		require.Empty(w, second)
		require.Empty(w, third, "the lock has a new holder")
		w.outcomes <- nil
		require.Greater(w, <-second, any(lockTS))
		require.NotNil(w, (<-third).GetConflict(), "a request without early locks waits for the write")
	})
}

// A rejected write returns the lock to its transaction, and the transaction that saw its value cannot commit.
func TestEarlyLockIsRestoredAfterRejectedWrite(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		first := w.commit(10, 0, "v")
		lockTS := w.granted()
		w.outcomes <- &storage.RegionError{Pb: &errorpb.Error{Message: "refused"}}
		require.IsType(w, &storage.RegionError{}, <-first)
		require.Contains(w, <-w.commit(20, lockTS, "w"), "PessimisticLockNotFound")
		first = w.commit(10, 0, "v")
		w.outcomes <- nil
		require.IsType(w, uint64(0), <-first)
		require.Contains(w, <-w.commit(20, lockTS, "w"), "PessimisticLockNotFound")
	})
}

// If two writes are in flight and the first is rejected, the second is rejected too, and the lock returns to the first transaction.
func TestEarlyLockRejectsDependentWrite(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		first := w.commit(10, 0, "v")
		lockTS := w.granted()
		second := w.commit(20, lockTS, "w")
		w.outcomes <- &storage.RegionError{Pb: &errorpb.Error{Message: "refused"}}
		synctest.Wait()
		w.outcomes <- nil
		require.IsType(w, &storage.RegionError{}, <-first)
		require.IsType(w, &storage.RegionError{}, <-second)
		require.Contains(w, <-w.commit(20, lockTS, "w"), "PessimisticLockNotFound")
		first = w.commit(10, 0, "v")
		w.outcomes <- nil
		require.IsType(w, uint64(0), <-first)
		for i := range w.m.latches.shards {
			require.Empty(w, w.m.latches.shards[i].held)
		}
	})
}

// If the outcome of the write is unknown, the lock is removed. The new holder's prewrite fails, and does not treat the lock as one
// that was lost in a leader change.
func TestEarlyLockIsRemovedAfterUndeterminedWrite(t *testing.T) {
	runEarlyLockTest(t, func(w earlyLockTest) {
		first := w.commit(10, 0, "v")
		lockTS := w.granted()
		w.outcomes <- storage.ErrUndetermined
		require.ErrorIs(w, (<-first).(error), storage.ErrUndetermined)
		require.Contains(w, <-w.commit(20, lockTS, "w"), "PessimisticLockNotFound")
	})
}
