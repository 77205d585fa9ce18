package kvclient

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// forgetfulStore grants pessimistic locks, and then denies that it has the one of a key.
type forgetfulStore struct {
	busyLockStore
	lost []byte
}

func (s *forgetfulStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *forgetfulStore) KvTxnHeartBeat(
	_ context.Context, req *kvrpcpb.TxnHeartBeatRequest,
) (*kvrpcpb.TxnHeartBeatResponse, error) {
	if bytes.Equal(req.PrimaryLock, s.lost) {
		return &kvrpcpb.TxnHeartBeatResponse{Error: &kvrpcpb.KeyError{TxnNotFound: &kvrpcpb.TxnNotFound{}}}, nil
	}
	return &kvrpcpb.TxnHeartBeatResponse{}, nil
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
		txn.Weigh()
		txn.RelyOnLocks()
		if err := txn.Commit(t.Context()); lost == nil {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, ErrRolledBack, "%q", lost)
		}
		require.NoError(t, c.Close())
	}
}
