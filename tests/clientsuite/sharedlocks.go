package clientsuite

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"github.com/tikv/client-go/v2/kv"
	"github.com/tikv/client-go/v2/tikv"
	"github.com/tikv/client-go/v2/tikvrpc"
)

// sharedPessimisticLock is Op_SharedPessimisticLock, which these client versions do not define.
const sharedPessimisticLock kvrpcpb.Op = 8

// sharedLocks checks that a client without support for shared locks resolves an expired one, holder by holder.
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
