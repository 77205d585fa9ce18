package clientsuite

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	tikverr "github.com/tikv/client-go/v2/error"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
)

// sharedPessimisticLock is Op_SharedPessimisticLock, which earlier client versions do not define.
const sharedPessimisticLock kvrpcpb.Op = 8

// sharedLocks checks that a client resolves an expired shared lock, holder by holder, even if it has no support for them.
func (s *suite) sharedLocks(t *testing.T) {
	s.put(t, "shared/a", "1", "shared/b", "1")
	for range 3 {
		s.share(t, "shared/a")
		s.share(t, "shared/b")
	}
	require.Equal(t, "1", s.get(t, "shared/a"), "the lock must not block reads")
	waiter := s.beginPessimistic(t)
	values, err := s.lock(t, waiter, kv.LockAlwaysWait, "shared/a")
	require.NoError(t, err)
	require.Equal(t, "1", string(values["shared/a"].Value))
	require.NoError(t, waiter.Set([]byte("shared/a"), []byte("2")))
	require.NoError(t, waiter.Commit(ctx))
	s.put(t, "shared/b", "2")
	require.Equal(t, "2", s.get(t, "shared/a"))
	require.Equal(t, "2", s.get(t, "shared/b"))
	if s.Share != nil {
		s.ownSharedLocks(t)
	}
}

// ownSharedLocks: two transactions share a lock, which keeps a third out until both have ended.
func (s *suite) ownSharedLocks(t *testing.T) {
	holders := []*Txn{s.beginPessimistic(t), s.beginPessimistic(t)}
	for i, txn := range holders {
		own := key("shared/own/%d", i) // a shared lock cannot be the primary
		_, err := s.lock(t, txn, kv.LockNoWait, string(own))
		require.NoError(t, err)
		require.NoError(t, txn.Set(own, []byte("1")))
		shared := kv.NewLockCtx(s.now(t), kv.LockNoWait, time.Now())
		s.Share(shared)
		require.NoError(t, txn.LockKeys(ctx, shared, []byte("shared/a")))
	}
	for _, txn := range holders {
		writer := s.beginPessimistic(t)
		_, err := s.lock(t, writer, kv.LockNoWait, "shared/a")
		require.ErrorIs(t, err, tikverr.ErrLockAcquireFailAndNoWaitSet)
		require.NoError(t, writer.Rollback())
		require.NoError(t, txn.Commit(ctx))
	}
	s.put(t, "shared/a", "3")
	require.Equal(t, "3", s.get(t, "shared/a"))
}

// share acquires a shared lock that expires immediately, as if its client had crashed.
func (s *suite) share(t *testing.T, key string) {
	bo := tikv.NewBackofferWithVars(ctx, int(patience.Milliseconds()), nil)
	region, err := s.txn.GetRegionCache().LocateKey(bo, []byte(key))
	require.NoError(t, err)
	ts := s.now(t)
	req := tikvrpc.NewRequest(tikvrpc.CmdPessimisticLock, &kvrpcpb.PessimisticLockRequest{
		Mutations: []*kvrpcpb.Mutation{{Op: sharedPessimisticLock, Key: []byte(key)}}, PrimaryLock: []byte(key),
		StartVersion: ts, ForUpdateTs: ts, LockTtl: 1, WaitTimeout: -1,
	})
	resp, err := s.txn.SendReq(bo, req, region.Region, patience)
	require.NoError(t, err)
	require.Empty(t, resp.Resp.(*kvrpcpb.PessimisticLockResponse).Errors)
}
