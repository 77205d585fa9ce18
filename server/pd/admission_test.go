package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

func starting(run, seq uint64) *claim.Claim {
	return &claim.Claim{Stamp: claim.Stamp{Run: run, Seq: seq}, Starting: true}
}

func running(run, seq uint64) claim.Claim { return claim.Claim{Stamp: claim.Stamp{Run: run, Seq: seq}} }

// Stamps survive a restart of the placement driver. An older one is refused at the start and from a running process, unless the
// operator accepts it, which also lets the store report its older regions.
func TestOlderDirectoryIsRefused(t *testing.T) {
	state, c, ctx := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}, t.Context()
	core := openCore(t, state, c)
	require.NoError(t, core.Bootstrap(ctx, storeN(1), region(1, 101, 1)))
	require.NoError(t, core.ReportClaim(ctx, 1, running(10, 0)))
	require.NoError(t, core.ReportClaim(ctx, 1, running(10, 5)))
	require.NoError(t, core.Tick(ctx))

	m := &members{t, openCore(t, state, c), c}
	require.ErrorContains(t, m.Admit(ctx, storeN(1), starting(10, 4)), "was in a later state")
	require.ErrorContains(t, m.Admit(ctx, storeN(1), starting(0, 0)), "was in a later state")
	require.NoError(t, m.Admit(ctx, storeN(1), starting(10, 5)))
	require.NoError(t, m.ReportClaim(ctx, 1, running(20, 0)))
	require.ErrorContains(t, m.ReportClaim(ctx, 1, running(10, 99)), "was in a later state", "the process that was replaced")

	m.heartbeat(changed(region(1, 101, 1), func(r *metapb.Region) { r.RegionEpoch.Version = 7 }))
	accepted := starting(10, 4)
	accepted.AcceptOld = true
	require.NoError(t, m.Admit(ctx, storeN(1), accepted))
	m.heartbeat(region(1, 101, 1))
}

// Stores that a new store has displaced are Up again when they return, unless the operator has asked for their removal. Meanwhile
// their regions keep all replicas.
func TestDisplacedStoresReturn(t *testing.T) {
	m, ctx := newMembers(t, 3), t.Context()
	m.heartbeat(regionAt(1, 1))
	m.report(time.Minute, 1)
	for id := uint64(2); id <= 3; id++ {
		empty := storeN(id + 10)
		empty.Address = storeN(id).Address
		require.NoError(t, m.PutStore(ctx, empty))
		require.Equal(t, metapb.StoreState_Offline, m.state(id))
	}
	require.NoError(t, m.RemoveStore(ctx, 3))
	m.report(time.Minute, 1)
	require.NoError(t, m.PutStore(ctx, storeN(2)))
	require.NoError(t, m.PutStore(ctx, storeN(3)))
	m.report(time.Second, 1, 2, 3)
	require.Equal(t, metapb.StoreState_Up, m.state(2))
	require.Equal(t, metapb.StoreState_Tombstone, m.state(12))
	require.Equal(t, metapb.StoreState_Offline, m.state(3))

	require.NoError(t, m.RemoveStore(ctx, 13), "a dead store without replicas")
	m.report(time.Second, 1, 2, 3)
	require.Nil(t, m.heartbeat(regionAt(1, 1)).GetChangePeer(), "two stores are Up, and the region keeps three replicas")
	require.NoError(t, m.KeepStore(ctx, 3))
}

func TestRemovedStoreStaysOutAfterItsTombstone(t *testing.T) {
	m, ctx := newMembers(t, 4), t.Context()
	m.heartbeat(regionAt(1, 1))
	require.NoError(t, m.RemoveStore(ctx, 4))
	m.report(time.Second, 1, 2, 3)
	require.NoError(t, m.RemoveTombstones(ctx))
	require.ErrorContains(t, m.PutStore(ctx, storeN(4)), "tombstone")
	_, err := m.StoreHeartbeat(&pdpb.StoreStats{StoreId: 4})
	require.ErrorContains(t, err, "tombstone")
}

// A placement driver with an older state moves past everything that stores report. It keeps the replicas on stores that it has not
// heard of.
func TestOlderStateCatchesUp(t *testing.T) {
	m, ctx := newMembers(t, 1), t.Context()
	future := uint64(m.clock.now().Add(time.Hour).UnixMilli()) << 18
	require.NoError(t, m.ReportClaim(ctx, 1, claim.Claim{
		Stamp: claim.Stamp{Run: 1, Time: future, SafePoint: 77}, Inventory: &claim.Inventory{MaxID: 5000},
	}))
	id, err := m.AllocID(ctx, 1)
	require.NoError(t, err)
	require.Greater(t, id, uint64(5000))
	ts, err := m.Oracle().Next(ctx, 1)
	require.NoError(t, err)
	require.Greater(t, uint64(ts), future)
	require.EqualValues(t, 77, m.GCSafePoint())

	m.report(time.Second, 1)
	require.Nil(t, m.heartbeat(changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers[2] = &metapb.Peer{Id: 3 * id, StoreId: 3} })))
	next, err := m.AllocID(ctx, 1)
	require.NoError(t, err)
	require.Greater(t, next, 3*id, "a store of an earlier release reports only regions")
	require.ErrorContains(t, m.ReportClaim(ctx, 2, running(1, 0)), "has not registered")
}

// A recovery reports the lowest time that the survivors have named, also when it is asked again, and no time if one of them knows
// none or cannot report it.
func TestRecoveryTime(t *testing.T) {
	for name, c := range map[string]struct {
		legacy  bool
		reports []uint64
		want    uint64
	}{
		"lowest": {false, []uint64{50, 40, 60}, 40}, "restarted": {false, []uint64{50, 0}, 0}, "earlier release": {true, []uint64{50}, 0},
	} {
		m, ctx := newMembers(t, 3), t.Context()
		m.heartbeat(regionAt(1, 1))
		if !c.legacy {
			require.NoError(t, m.ReportClaim(ctx, 1, running(1, 0)))
		}
		m.report(time.Minute, 1)
		lost, err := m.GiveUpStores(ctx, []uint64{2, 3})
		require.NoError(t, err)
		for _, ts := range c.reports {
			require.NoError(t, m.ReportClaim(ctx, 1, claim.Claim{Stamp: claim.Stamp{Run: 1}, Complete: &ts}))
		}
		require.NoError(t, m.RemoveTombstones(ctx))
		require.Equal(t, pd.Rescue{Regions: 1}, m.RescueStatus(), name)
		m.heartbeat(changed(regionAt(1, 1), func(r *metapb.Region) { r.Peers = r.Peers[:1] }))
		m.report(time.Second, 1)
		again, err := m.GiveUpStores(ctx, []uint64{3, 2})
		require.NoError(t, err)
		require.Equal(t, lost, again, name)
		require.Equal(t, pd.Rescue{Done: true, Regions: 1, Complete: c.want}, m.RescueStatus(), name)
	}
}

// A region whose last replica is given up by a second command is replaced.
func TestRecoveryIsExtended(t *testing.T) {
	m, ctx := newMembers(t, 4), t.Context()
	m.heartbeat(regionAt(1, 1))
	m.report(time.Minute, 4)
	_, err := m.GiveUpStores(ctx, []uint64{1, 2})
	require.NoError(t, err)
	lost, err := m.GiveUpStores(ctx, []uint64{1, 2, 3})
	require.NoError(t, err)
	require.Len(t, lost, 1)
	require.Empty(t, lost[0].Peers)
	m.report(time.Minute, 4)
	require.Len(t, m.RescuePlan(4).Creates, 1)
}

func TestPlacementPolicyPreventsRemoval(t *testing.T) {
	m, ctx := newMembers(t, 4), t.Context()
	m.heartbeat(regionAt(1, 1))
	ssd := map[string]string{"disk": "ssd"}
	for id := uint64(1); id <= 3; id++ {
		require.NoError(t, m.LabelStore(ctx, id, ssd))
	}
	require.NoError(t, m.SetPlacement(ctx, 1, []*pdhttp.GroupBundle{{ID: "t", Rules: []*pdhttp.Rule{{
		Role: pdhttp.Voter, Count: 3, LabelConstraints: []pdhttp.LabelConstraint{{Key: "disk", Op: pdhttp.In, Values: []string{"ssd"}}},
	}}}}))
	require.ErrorContains(t, m.RemoveStore(ctx, 1), "no other store meets the placement policy of region 1")
	require.NoError(t, m.LabelStore(ctx, 4, ssd))
	require.NoError(t, m.RemoveStore(ctx, 1))
}
