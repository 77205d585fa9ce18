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

// lateStore grants a lock after a delay, even if its client has stopped waiting.
type lateStore struct {
	*stubCluster
	delay  time.Duration
	locked atomic.Bool
}

func (s *lateStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *lateStore) KvPessimisticLock(
	ctx context.Context, _ *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	time.AfterFunc(s.delay, func() { s.locked.Store(true) })
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *lateStore) KVPessimisticRollback(
	context.Context, *kvrpcpb.PessimisticRollbackRequest,
) (*kvrpcpb.PessimisticRollbackResponse, error) {
	s.locked.Store(false)
	return &kvrpcpb.PessimisticRollbackResponse{}, nil
}

func TestLateGrantIsReleased(t *testing.T) {
	for _, delay := range []time.Duration{15 * time.Millisecond, time.Second} {
		for _, commits := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				s := &lateStore{stubCluster: newStub(1), delay: delay}
				c := New(stubPlacement{s.stubCluster}, s, Options{})
				txn, err := c.BeginPessimistic(t.Context())
				require.NoError(t, err)
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
				defer cancel()
				require.Error(t, txn.Lock(ctx, [][]byte{stubKey(0)}, time.Minute))
				if commits {
					require.NoError(t, txn.Commit(t.Context()))
				}
				txn.Rollback()
				time.Sleep(2 * time.Second)
				require.False(t, s.locked.Load())
				require.NoError(t, c.Close())
			})
		}
	}
}
