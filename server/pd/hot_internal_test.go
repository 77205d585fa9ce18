package pd

import (
	"net/http/httptest"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
)

// The load that a store reports for a region is listed as read or write load, for the leader and for each replica. A report from a
// store that does not lead the region is ignored.
func TestHotRegionsAreListed(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	k := &known{
		now: func() time.Time { return now }, cluster: new(metapb.Cluster), stores: map[uint64]*cluster.Store{},
		regions: cluster.NewRegions(), loads: cluster.NewLoads(),
	}
	c := &Core{known: k, storeRegistry: storeRegistry{k}}
	region := &metapb.Region{Id: 7}
	for id := range uint64(2) {
		k.stores[id+1] = &cluster.Store{Meta: &metapb.Store{Id: id + 1, Version: "8.5.3"}}
		region.Peers = append(region.Peers, &metapb.Peer{Id: 10 + id, StoreId: id + 1})
	}
	k.regions.Put(&cluster.Region{Meta: region, Leader: region.Peers[1]})
	for store := range uint64(2) {
		_, err := c.StoreHeartbeat(&pdpb.StoreStats{
			StoreId: store + 1, Interval: &pdpb.TimeInterval{StartTimestamp: 100, EndTimestamp: 110},
			PeerStats: []*pdpb.PeerStat{
				{RegionId: 7, ReadKeys: 5000, ReadBytes: 70_000, QueryStats: &pdpb.QueryStats{Get: 1000 * (store + 1)}},
			},
		})
		require.NoError(t, err)
	}
	list := func(kind func(hotspot.Load) hotspot.Flow) pdhttp.StoreHotPeersInfos {
		doc, err := hotRegions(kind)(c, httptest.NewRequest("GET", "/", nil))
		require.NoError(t, err)
		return doc.(pdhttp.StoreHotPeersInfos)
	}
	reads := list(func(l hotspot.Load) hotspot.Flow { return l.Read })
	require.Zero(t, reads.AsLeader[1].Count)
	require.Equal(t, []pdhttp.HotPeerStatShow{{
		StoreID: 2, Stores: []uint64{1, 2}, IsLeader: true, RegionID: 7, HotDegree: 1,
		ByteRate: 7000, KeyRate: 500, QueryRate: 200, LastUpdateTime: now,
	}}, reads.AsLeader[2].Stats)
	require.Equal(t, 1, reads.AsPeer[1].Count)
	require.Zero(t, list(func(l hotspot.Load) hotspot.Flow { return l.Write }).AsLeader[2].Count)
}
