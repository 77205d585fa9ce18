package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/schedule"
)

// A slow member loses both leaderships, even if its own node does not know that it is slow. Once it knows, it refuses etcd's
// clients, unless the others cannot do without it.
func TestSlowMemberIsEvicted(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	servers := startMembers(t, 3)
	first := leaderOf(t, servers)
	slow, other := servers[first], servers[(first+1)%3]
	for _, s := range servers {
		defer func() { require.NoError(t, s.Close()) }()
		if s != slow {
			s.SetSlowMembers([]string{slow.Addr()})
		}
	}
	client := pdpb.NewPDClient(dial(t, other))
	isHealthy := func(m *pdpb.Member) bool { return m != nil && m.MemberId != slow.MemberID() }
	require.Eventually(t, func() bool {
		members, err := client.GetMembers(t.Context(), &pdpb.GetMembersRequest{})
		return err == nil && isHealthy(members.Leader) && isHealthy(members.EtcdLeader)
	}, time.Minute, 10*time.Millisecond)

	slow.SetSlowMembers([]string{slow.Addr()})
	etcd := etcdserverpb.NewKVClient(dial(t, slow))
	serves := func() bool {
		_, err := etcd.Range(t.Context(), &etcdserverpb.RangeRequest{Key: []byte("k")})
		return err == nil
	}
	require.Eventually(t, func() bool { return !serves() }, time.Minute, 10*time.Millisecond)
	slow.SetSlowMembers([]string{slow.Addr(), other.Addr()})
	require.Eventually(t, serves, time.Minute, 10*time.Millisecond)
}

// Clients learn with the list of stores which of them are slow, and whether evictions are paused.
func TestClientsLearnOfSlowStores(t *testing.T) {
	ctx, s := t.Context(), startWithStores(t, nil, nil)
	c, err := pdclient.Connect(ctx, []string{s.Addr()}, pdclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	require.True(t, c.EvictsSlowStores())

	_, err = s.Core().StoreHeartbeat(&pdpb.StoreStats{StoreId: 2, SlowScore: 99})
	require.NoError(t, err)
	require.NoError(t, c.PauseScheduler(ctx, schedule.EvictSlowStore, time.Hour))
	require.Eventually(t, func() bool {
		_, err := c.Stores(ctx)
		return err == nil && c.IsSlowStore(2) && !c.EvictsSlowStores()
	}, time.Minute, 10*time.Millisecond)
	require.False(t, c.IsSlowStore(1))
	c.SetSlow([]uint64{1}, nil)
	require.True(t, c.IsSlowStore(1))
}
