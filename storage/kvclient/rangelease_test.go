package kvclient

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// leaseStore grants all range locks, refuses prewrites, and records which requests carry storage.Lapsed.
type leaseStore struct {
	*stubCluster
	full                        bool
	unreachable                 atomic.Bool
	lapsedCheck, lapsedPrewrite bool
}

func (s *leaseStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *leaseStore) KvPessimisticLock(
	_ context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	resp := new(kvrpcpb.PessimisticLockResponse)
	switch op := req.Mutations[0].Op; {
	case s.unreachable.Load():
		return nil, errors.New("unreachable")
	case op == storage.OpLockRanges && s.full:
		storage.SetNotKept(resp)
	case op == storage.OpCheckRanges:
		s.lapsedCheck = storage.IsLapsedCheck(req)
	}
	return resp, nil
}

func (s *leaseStore) KvPrewrite(_ context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	s.lapsedPrewrite = req.PessimisticActions[0]&storage.Lapsed != 0
	return &kvrpcpb.PrewriteResponse{Errors: []*kvrpcpb.KeyError{{Abort: storage.LockInterrupted}}}, nil
}

func (s *leaseStore) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return new(kvrpcpb.BatchRollbackResponse), nil
}

// TestRangeLease checks that a commit reports a lock that may have expired or was not kept, even after later renewals.
func TestRangeLease(t *testing.T) {
	for _, c := range []struct{ full, outage bool }{{}, {full: true}, {outage: true}} {
		synctest.Test(t, func(t *testing.T) {
			s := &leaseStore{stubCluster: newStub(1), full: c.full}
			client := New(stubPlacement{s.stubCluster}, s, Options{})
			defer func() { require.NoError(t, client.Close()) }()
			txn, err := client.BeginPessimistic(t.Context())
			require.NoError(t, err)
			locker := txn.Internal().RangeLocker()
			require.NoError(t, locker.Lock(t.Context(), []RangeLock{{KeyRange: PointRange(stubKey(0))}}, txn.ReadTS(), NoWait))
			txn.Internal().Weigh()
			txn.Internal().RelyOnLocks()
			for _, unreachable := range []bool{c.outage, false} {
				s.unreachable.Store(unreachable)
				time.Sleep(time.Minute)
			}
			require.NoError(t, txn.Internal().CheckRanges(t.Context()))
			require.NoError(t, txn.Set(stubKey(0), []byte("v")))
			require.ErrorAs(t, txn.Commit(t.Context()), new(*SerializationError))
			require.Equal(t, c.full || c.outage, s.lapsedCheck, "%+v", c)
			require.Equal(t, c.full || c.outage, s.lapsedPrewrite, "%+v", c)
		})
	}
}
