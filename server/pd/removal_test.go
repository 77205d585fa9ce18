package pd_test

import (
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
)

// members is a cluster with one region, whose stores send heartbeats on demand.
type members struct {
	*testing.T
	*pd.Core
	clock *clock
}

func newMembers(t *testing.T, stores int) *members {
	core, c := newCore(t, stores)
	return &members{t, core, c}
}

// report advances the clock by d, sends heartbeats from the given stores, and runs a tick.
func (m *members) report(d time.Duration, stores ...uint64) {
	m.Helper()
	m.clock.advance(d)
	for _, id := range stores {
		_, err := m.StoreHeartbeat(&pdpb.StoreStats{StoreId: id})
		require.NoError(m, err)
	}
	require.NoError(m, m.Tick(context.Background()))
}

func (m *members) state(id uint64) metapb.StoreState {
	m.Helper()
	s, _, err := m.Store(id)
	require.NoError(m, err)
	return s.State
}

// heartbeat sends a region heartbeat and returns the resulting operator.
func (m *members) heartbeat(r *metapb.Region) *pdpb.RegionHeartbeatResponse {
	m.Helper()
	order, err := m.RegionHeartbeat(context.Background(), &pdpb.RegionHeartbeatRequest{Region: r, Leader: r.Peers[0], Term: 5})
	require.NoError(m, err)
	return order
}

// A removed store stays Offline while it has replicas, and its removal can be cancelled until then. As a tombstone it cannot
// rejoin.
func TestRemoveStore(t *testing.T) {
	m, ctx := newMembers(t, 4), context.Background()
	r := regionAt(1, 1)
	m.heartbeat(r)
	require.ErrorContains(t, m.RemoveStore(ctx, 9), "no store 9")
	require.NoError(t, m.RemoveStore(ctx, 3))
	m.report(time.Second, 1, 2, 3, 4)
	require.Equal(t, metapb.StoreState_Offline, m.state(3))
	require.NoError(t, m.KeepStore(ctx, 3))
	require.Equal(t, metapb.StoreState_Up, m.state(3))

	require.NoError(t, m.RemoveStore(ctx, 3))
	require.ErrorContains(t, m.RemoveStore(ctx, 4), "start another store first")
	require.EqualValues(t, 4, m.heartbeat(r).ChangePeer.Peer.StoreId)
	m.heartbeat(changed(r, func(r *metapb.Region) { r.Peers[2] = &metapb.Peer{Id: 99, StoreId: 4} }))
	m.report(time.Second, 1, 2, 3, 4)
	require.Equal(t, metapb.StoreState_Tombstone, m.state(3))
	require.ErrorContains(t, m.KeepStore(ctx, 3), "has been removed")
	require.ErrorContains(t, m.PutStore(ctx, storeN(3)), "tombstone")
	require.NoError(t, m.RemoveTombstones(ctx))
	all, err := m.Stores(false)
	require.NoError(t, err)
	require.Len(t, all, 3)
}

// A new store replaces a dead store at the same address. The address of a live store is rejected.
func TestNewStoreReplacesDeadStore(t *testing.T) {
	m, ctx := newMembers(t, 3), context.Background()
	m.heartbeat(regionAt(1, 1))
	successor := storeN(9)
	successor.Address = storeN(3).Address
	require.ErrorContains(t, m.PutStore(ctx, successor), "duplicated store address")
	m.report(30*time.Second, 1, 2)
	require.NoError(t, m.PutStore(ctx, successor))
	require.Equal(t, metapb.StoreState_Offline, m.state(3))
	require.Equal(t, metapb.StoreState_Up, m.state(9))
	require.ErrorContains(t, m.KeepStore(ctx, 3), "store 9 has its address")
}

func TestRemovalNeedsStoreThatMayLead(t *testing.T) {
	m, ctx := newMembers(t, 4), t.Context()
	m.heartbeat(regionAt(1, 1))
	for _, id := range []uint64{2, 3, 4} {
		require.NoError(t, m.EvictLeaders(ctx, id))
	}
	require.ErrorContains(t, m.RemoveStore(ctx, 1), "the leaders of all other stores are evicted")
	require.Equal(t, metapb.StoreState_Up, m.state(1))
	require.NoError(t, m.AdmitLeaders(ctx, 2))
	require.NoError(t, m.RemoveStore(ctx, 1))
}
