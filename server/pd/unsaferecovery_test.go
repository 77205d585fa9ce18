package pd

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
)

// Three of five stores are permanently lost. Regions with surviving replicas recover when they report again. A region without any
// is recreated empty, but only after all remaining stores have sent heartbeats.
func TestUnsafeRecoveryRecreatesLostRegions(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	clock := ClockOf(func() time.Time { return now })
	core, err := NewCore(t.Context(), Config{}, NewMemoryState(), clock, rand.New(rand.NewPCG(1, 1)))
	require.NoError(t, err)
	_, err = core.AllocID(t.Context(), 100)
	require.NoError(t, err)
	store := func(id uint64) *metapb.Store {
		return &metapb.Store{Id: id, Address: string(rune('a' + id)), Version: "8.5.9"}
	}
	region := func(id, version uint64, start, end string, stores ...uint64) *metapb.Region {
		r := &metapb.Region{
			Id: id, StartKey: []byte(start), EndKey: []byte(end), RegionEpoch: &metapb.RegionEpoch{Version: version, ConfVer: 3},
		}
		for _, s := range stores {
			r.Peers = append(r.Peers, &metapb.Peer{Id: id*10 + s, StoreId: s})
		}
		return r
	}
	report := func(r *metapb.Region) error {
		_, err := core.RegionHeartbeat(t.Context(), &pdpb.RegionHeartbeatRequest{Region: r, Leader: r.Peers[0], Term: 6})
		return err
	}
	beat := func(ids ...uint64) {
		for _, id := range ids {
			_, err := core.StoreHeartbeat(&pdpb.StoreStats{StoreId: id, Capacity: 1 << 40, Available: 1 << 39})
			require.NoError(t, err)
		}
	}
	require.NoError(t, core.Bootstrap(t.Context(), store(1), region(1, 1, "", "", 1)))
	for id := uint64(2); id <= 5; id++ {
		require.NoError(t, core.PutStore(t.Context(), store(id)))
	}
	require.NoError(t, report(region(1, 4, "", "g", 3, 4, 5)))  // keeps its quorum
	require.NoError(t, report(region(2, 4, "g", "m", 1, 2, 3))) // loses all replicas
	require.NoError(t, report(region(3, 4, "m", "", 3, 4, 5)))
	require.NoError(t, report(region(3, 4, "m", "", 4, 5, 3)))
	beat(1, 2, 3, 4, 5)

	_, err = core.GiveUpStores(t.Context(), []uint64{1, 2, 3})
	require.ErrorContains(t, err, "may still run")
	now = now.Add(time.Minute)
	beat(4)
	_, err = core.GiveUpStores(t.Context(), []uint64{1, 2, 3, 9})
	require.ErrorContains(t, err, "no store 9")
	lost, err := core.GiveUpStores(t.Context(), []uint64{1, 2, 3})
	require.NoError(t, err)
	require.Len(t, lost, 1)
	require.EqualValues(t, 2, lost[0].ID)
	require.Empty(t, lost[0].Peers)
	require.Equal(t, []uint64{1, 2, 3}, core.RescuePlan(4).ForceLeader.FailedStores)

	creates := func() (n int) {
		require.NoError(t, core.Tick(t.Context()))
		return len(core.RescuePlan(4).GetCreates()) + len(core.RescuePlan(5).GetCreates())
	}
	now = now.Add(time.Minute)
	beat(4)
	require.Zero(t, creates(), "store 5 may have the region")
	require.Equal(t, []uint64{5}, core.RescueStatus().Missing)
	beat(4, 5)
	require.Equal(t, 1, creates())
	made := append(core.RescuePlan(4).Creates, core.RescuePlan(5).Creates...)[0]
	require.Equal(t, "g", string(made.StartKey))
	require.NoError(t, report(made))
	require.False(t, core.RescueStatus().Done, "the last known leader of region 1 is on a lost store")
	for _, r := range []*metapb.Region{region(1, 4, "", "g", 4, 5), region(3, 4, "m", "", 4, 5)} {
		r.RegionEpoch.ConfVer++
		require.NoError(t, report(r))
	}
	require.True(t, core.RescueStatus().Done)
	require.Nil(t, core.RescuePlan(4))
	require.Error(t, core.PutStore(t.Context(), store(1)))
}
