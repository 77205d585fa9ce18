package kvclient

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// leftoverStore has the locks of a huge transaction that has ended. It resolves single keys, but never finishes the whole region.
type leftoverStore struct {
	*slowStore
	commitTS uint64

	mu       sync.Mutex
	resolved []string
}

func (s *leftoverStore) Dial(context.Context, string) (Store, error) { return s, nil }

// firstLock reports only one lock, as a store does for pessimistic locks.
func (s *leftoverStore) firstLock(mutations []*kvrpcpb.Mutation) []*kvrpcpb.KeyError {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range mutations {
		if !slices.Contains(s.resolved, string(m.Key)) {
			return []*kvrpcpb.KeyError{{Locked: &kvrpcpb.LockInfo{Key: m.Key, PrimaryLock: stubKey(9), LockVersion: 1, TxnSize: hugeTxn}}}
		}
	}
	return nil
}

func (s *leftoverStore) KvPessimisticLock(
	_ context.Context, r *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	if r.WaitTimeout == 0 { // the release of range locks
		return &kvrpcpb.PessimisticLockResponse{}, nil
	}
	return &kvrpcpb.PessimisticLockResponse{Errors: s.firstLock(r.Mutations)}, nil
}

func (s *leftoverStore) KvPrewrite(_ context.Context, r *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return &kvrpcpb.PrewriteResponse{Errors: s.firstLock(r.Mutations), OnePcCommitTs: r.MinCommitTs}, nil
}

func (s *leftoverStore) KvCheckTxnStatus(context.Context, *kvrpcpb.CheckTxnStatusRequest) (*kvrpcpb.CheckTxnStatusResponse, error) {
	return &kvrpcpb.CheckTxnStatusResponse{CommitVersion: s.commitTS}, nil
}

func (s *leftoverStore) KvResolveLock(ctx context.Context, r *kvrpcpb.ResolveLockRequest) (*kvrpcpb.ResolveLockResponse, error) {
	if len(r.Keys) == 0 || r.CommitVersion != s.commitTS {
		return s.slowStore.KvResolveLock(ctx, r)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range r.Keys {
		s.resolved = append(s.resolved, string(key))
	}
	return &kvrpcpb.ResolveLockResponse{}, nil
}

// A write of few keys does not wait until all locks of a huge transaction are resolved. That goes on in the background.
func TestFewKeysPassLocksOfEndedTransaction(t *testing.T) {
	lock := func(keys ...[]byte) func(context.Context, *Client, *Txn) error {
		return func(ctx context.Context, _ *Client, txn *Txn) error { return txn.Lock(ctx, keys, NoWait) }
	}
	for name, test := range map[string]struct {
		commitTS uint64
		write    func(context.Context, *Client, *Txn) error
	}{
		"one key":            {0, lock(stubKey(0))},
		"several keys":       {0, lock(stubKey(0), stubKey(1), stubKey(2))},
		"one key, committed": {2, lock(stubKey(0))},
		"prewrite":           {0, func(ctx context.Context, c *Client, _ *Txn) error { return lockOrCommit(ctx, c, false, 0) }},
		"range": {0, func(ctx context.Context, _ *Client, txn *Txn) error {
			locker := txn.Internal().RangeLocker()
			defer locker.Close()
			return locker.Lock(ctx, []RangeLock{{KeyRange: KeyRange{stubKey(0), stubKey(1)}}}, txn.StartTS(), NoWait)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &leftoverStore{slowStore: &slowStore{stubCluster: newStub(1)}, commitTS: test.commitTS}
				c := New(stubPlacement{s.stubCluster}, s, Options{})
				defer func() { require.NoError(t, c.Close()) }()
				txn, err := c.BeginPessimistic(t.Context())
				require.NoError(t, err)
				require.NoError(t, test.write(t.Context(), c, txn))
				synctest.Wait()
				require.True(t, s.background.Load())
			})
		})
	}
}
