package kvclient

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// heldStore has one lock of a live transaction, and counts prewrites and rollbacks.
type heldStore struct {
	*stubCluster
	held   *kvrpcpb.LockInfo
	writes atomic.Int64
	// writing is set if the lock belongs to a write that is in progress, and so is only in memory.
	writing bool
}

func (s *heldStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *heldStore) KvScanLock(context.Context, *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
	if s.writing {
		return &kvrpcpb.ScanLockResponse{Error: &kvrpcpb.KeyError{Locked: s.held}}, nil
	}
	return &kvrpcpb.ScanLockResponse{Locks: []*kvrpcpb.LockInfo{s.held}}, nil
}

func (s *heldStore) KvCheckTxnStatus(context.Context, *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return &kvrpcpb.CheckTxnStatusResponse{LockTtl: 1 << 40}, nil
}

func (s *heldStore) KvPrewrite(_ context.Context, r *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if s.writes.Add(1); hasKey(r.Mutations, s.held.Key) {
		return &kvrpcpb.PrewriteResponse{Errors: []*kvrpcpb.KeyError{{Locked: s.held}}}, nil
	}
	return &kvrpcpb.PrewriteResponse{OnePcCommitTs: r.MinCommitTs}, nil
}

func (s *heldStore) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	s.writes.Add(1)
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

// commitBesideLock commits a huge impatient transaction, which writes the even keys, while another has locked a key.
func commitBesideLock(t *testing.T, locked int, writing bool) (*heldStore, error) {
	held := &kvrpcpb.LockInfo{Key: stubKey(locked), PrimaryLock: stubKey(locked), LockVersion: 1}
	s := &heldStore{stubCluster: newStub(1), held: held, writing: writing}
	c := New(stubPlacement{s.stubCluster}, s, Options{})
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	txn, err := c.Begin(t.Context())
	require.NoError(t, err)
	txn.Internal().Impatient()
	for i := range hugeTxn {
		require.NoError(t, txn.Set(stubKey(2*i), []byte("v")))
	}
	return s, txn.Commit(t.Context())
}

// A huge impatient transaction with a locked key fails without a prewrite or a rollback.
func TestHugeImpatientCommitWritesNothingBesideLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := commitBesideLock(t, 100, false)
		require.ErrorAs(t, err, new(*LockTimeoutError))
		synctest.Wait()
		require.Zero(t, s.writes.Load())
	})
}

func TestHugeImpatientCommitDoesNotWaitForOtherKeys(t *testing.T) {
	for _, writing := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			begin := time.Now()
			_, err := commitBesideLock(t, 101, writing)
			require.NoError(t, err)
			require.Zero(t, time.Since(begin))
		})
	}
}
