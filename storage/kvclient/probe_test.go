package kvclient

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// heldStore has one lock of a live transaction, and counts prewrites and rollbacks.
type heldStore struct {
	*stubCluster
	held   *kvrpcpb.LockInfo
	writes atomic.Int64
}

func (s *heldStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *heldStore) KvScanLock(context.Context, *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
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

// A huge impatient transaction with a locked key fails without a prewrite or a rollback. A lock between its keys does not matter.
func TestHugeImpatientCommitWritesNothingBesideLock(t *testing.T) {
	for _, locked := range []int{100, 101} {
		synctest.Test(t, func(t *testing.T) {
			held := &kvrpcpb.LockInfo{Key: stubKey(locked), PrimaryLock: stubKey(locked), LockVersion: 1}
			s := &heldStore{stubCluster: newStub(1), held: held}
			c := New(stubPlacement{s.stubCluster}, s, Options{})
			defer func() { require.NoError(t, c.Close()) }()
			txn, err := c.Begin(t.Context())
			require.NoError(t, err)
			txn.Impatient()
			for i := range hugeTxn {
				require.NoError(t, txn.Set(stubKey(2*i), []byte("v")))
			}
			if err = txn.Commit(t.Context()); locked%2 == 1 {
				require.NoError(t, err)
				return
			}
			require.ErrorAs(t, err, new(*LockTimeoutError))
			synctest.Wait()
			require.Zero(t, s.writes.Load())
		})
	}
}
