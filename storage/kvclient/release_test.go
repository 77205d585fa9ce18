package kvclient

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// busyLockStore is a store that grants pessimistic locks, but rejects their rollback with ServerIsBusy until busyUntil.
type busyLockStore struct {
	*stubCluster
	busyUntil time.Time
	locks     atomic.Int64
}

func (h *busyLockStore) Dial(context.Context, string) (Store, error) { return h, nil }

func (h *busyLockStore) KvPessimisticLock(
	_ context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	h.locks.Add(int64(len(req.Mutations)))
	return &kvrpcpb.PessimisticLockResponse{}, nil
}

func (h *busyLockStore) KVPessimisticRollback(
	_ context.Context, req *kvrpcpb.PessimisticRollbackRequest,
) (*kvrpcpb.PessimisticRollbackResponse, error) {
	if time.Now().Before(h.busyUntil) {
		return &kvrpcpb.PessimisticRollbackResponse{RegionError: &errorpb.Error{ServerIsBusy: &errorpb.ServerIsBusy{}}}, nil
	}
	h.locks.Add(-int64(len(req.Keys)))
	return &kvrpcpb.PessimisticRollbackResponse{}, nil
}

// Rollback does not wait for an unavailable region. The locks are released in the background once the region is available.
func TestRollbackDoesNotWaitForRegions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &busyLockStore{stubCluster: newStub(1), busyUntil: time.Now().Add(15 * time.Second)}
		c := New(stubPlacement{h.stubCluster}, h, Options{})
		txn, err := c.BeginPessimistic(t.Context())
		require.NoError(t, err)
		require.NoError(t, txn.Lock(t.Context(), [][]byte{stubKey(1)}, time.Second))
		begin := time.Now()
		txn.Rollback()
		require.Less(t, time.Since(begin), 3*releaseMax)
		require.EqualValues(t, 1, h.locks.Load())
		time.Sleep(time.Until(h.busyUntil) + time.Second)
		synctest.Wait()
		require.Zero(t, h.locks.Load())
		require.NoError(t, c.Close())
	})
}
