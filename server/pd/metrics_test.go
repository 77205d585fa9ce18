package pd_test

import (
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// A region that has lost its majority sends no more heartbeats, so its last leader remains on record.
func TestRegionsWithoutQuorumAreCounted(t *testing.T) {
	core, now := newCore(t, 3)
	r := region(1, 101, 1)
	r.Peers = append(r.Peers, &metapb.Peer{Id: 102, StoreId: 2}, &metapb.Peer{Id: 103, StoreId: 3})
	r.RegionEpoch = &metapb.RegionEpoch{ConfVer: 9, Version: 9}
	require.NoError(t, heartbeat(t, core, r))
	registry := prometheus.NewRegistry()
	require.NoError(t, registry.Register(core))
	count := func(alive ...uint64) float64 {
		now.advance(time.Minute)
		for _, id := range alive {
			_, err := core.StoreHeartbeat(&pdpb.StoreStats{StoreId: id})
			require.NoError(t, err)
		}
		families, err := registry.Gather()
		require.NoError(t, err)
		for _, f := range families {
			if f.GetName() == "scree_pd_regions_without_quorum" {
				return f.Metric[0].GetGauge().GetValue()
			}
		}
		return -1
	}
	require.Zero(t, count(1, 2))
	require.EqualValues(t, 1, count(1))
	require.Zero(t, count(2, 3))
}
