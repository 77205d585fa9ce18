package pd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/clock"
)

// silentEtcd never answers a transaction, and calls sent for each.
type silentEtcd struct {
	etcdserverpb.KVClient
	sent func()
}

func (e silentEtcd) Txn(ctx context.Context, _ *etcdserverpb.TxnRequest, _ ...grpc.CallOption) (*etcdserverpb.TxnResponse, error) {
	e.sent()
	return nil, clock.Sleep(ctx, time.Hour)
}

// The leader does not wait for a lost write, such as that of the bound of timestamps. It ends its term.
func TestLostWriteEndsLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lostRequests
		changes := make(chan struct{})
		go l.follow(t.Context(), func() <-chan struct{} { return changes })
		synctest.Wait()
		etcd := &clientv3.Client{KV: clientv3.NewKVFromKVClient(silentEtcd{sent: func() { changes <- struct{}{} }}, nil)}
		office := &leadership{elections: &elections{etcd: etcd}, lost: make(chan struct{}, 1)}
		require.ErrorIs(t, etcdState{office, &l}.Save(t.Context(), Pair{keyTSO, []byte("1")}), errNotLeader)
		require.Len(t, office.lost, 1)
	})
}

// Only a call that etcd's next leader does not complete in time fails.
func TestLostRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lostRequests
		changes := make(chan struct{})
		go l.follow(t.Context(), func() <-chan struct{} { return changes })
		call := func(leaderChanges bool, duration time.Duration) error {
			synctest.Wait()
			info := &grpc.UnaryServerInfo{FullMethod: "/etcdserverpb.KV/Txn"}
			_, err := l.intercept(t.Context(), nil, info, func(ctx context.Context, _ any) (any, error) {
				if leaderChanges {
					changes <- struct{}{}
				}
				return nil, clock.Sleep(ctx, duration)
			})
			return err
		}
		require.NoError(t, call(true, lostAfter/2))
		require.NoError(t, call(false, time.Minute))
		require.ErrorIs(t, call(true, time.Minute), rpctypes.ErrGRPCTimeoutDueToLeaderFail)
	})
}
