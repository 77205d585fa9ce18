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

// refusingSink refuses the second flush, and takes some time for a rollback.
type refusingSink struct {
	sink
	rolledBack atomic.Bool
}

func (s *refusingSink) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *refusingSink) KvFlush(_ context.Context, req *kvrpcpb.FlushRequest) (*kvrpcpb.FlushResponse, error) {
	if req.Generation == 1 {
		return &kvrpcpb.FlushResponse{}, nil
	}
	return &kvrpcpb.FlushResponse{Errors: []*kvrpcpb.KeyError{{AlreadyExist: &kvrpcpb.AlreadyExist{Key: req.Mutations[0].Key}}}}, nil
}

func (s *refusingSink) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	time.Sleep(time.Millisecond)
	s.rolledBack.Store(true)
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

// The primary of a bulk write is rolled back when its Rollback or its failed Commit returns.
func TestFailedBulkWriteHasEndedOnReturn(t *testing.T) {
	for _, commits := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := &refusingSink{sink: sink{stubCluster: newStub(1)}}
			c := New(stubPlacement{s.stubCluster}, s, Options{})
			defer func() { require.NoError(t, c.Close()) }()
			txn, err := c.BeginBulk(t.Context())
			require.NoError(t, err)
			require.NoError(t, txn.Set(stubKey(0), []byte("v")))
			require.NoError(t, txn.Flush(t.Context()))
			require.NoError(t, txn.Set(stubKey(1), []byte("v")))
			if commits {
				require.ErrorAs(t, txn.Commit(t.Context()), new(*KeyExistsError))
			} else {
				txn.Rollback()
			}
			require.True(t, s.rolledBack.Load())
		})
	}
}
