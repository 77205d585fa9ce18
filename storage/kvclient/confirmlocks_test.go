package kvclient

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// forgetfulStore grants pessimistic locks, and then denies that it has the one of a key.
type forgetfulStore struct {
	busyLockStore
	lost []byte
}

func (s *forgetfulStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *forgetfulStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	for _, mu := range req.Mutations {
		if mu.Op == storage.OpConfirmKeys && bytes.Equal(mu.Key, s.lost) {
			return &kvrpcpb.PessimisticLockResponse{Errors: []*kvrpcpb.KeyError{{TxnNotFound: &kvrpcpb.TxnNotFound{}}}}, nil
		}
	}
	return s.busyLockStore.KvPessimisticLock(ctx, req)
}

// A transaction without writes makes no prewrite that would notice a lost lock.
func TestCommitWithoutWritesConfirmsLocks(t *testing.T) {
	for _, lost := range [][]byte{nil, stubKey(0), stubKey(1), stubKey(2)} {
		s := &forgetfulStore{busyLockStore{stubCluster: newStub(3)}, lost}
		c := New(stubPlacement{s.stubCluster}, s, Options{})
		txn, err := c.BeginPessimistic(t.Context())
		require.NoError(t, err)
		for i := range 3 {
			require.NoError(t, txn.Lock(t.Context(), [][]byte{stubKey(i)}, time.Second))
		}
		txn.Internal().Weigh()
		txn.Internal().RelyOnLocks()
		if err := txn.Commit(t.Context()); lost == nil {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, ErrRolledBack, "%q", lost)
		}
		require.NoError(t, c.Close())
	}
}
