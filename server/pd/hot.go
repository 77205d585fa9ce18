package pd

import (
	"net/http"

	"github.com/pingcap/kvproto/pkg/metapb"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
)

// hotRegions returns a handler that lists the hot regions for reads or for writes in PD's format: grouped by the leader's store,
// and by each store that has a replica. The placement driver assumes that all reads go to leaders.
func hotRegions(kind func(hotspot.Load) hotspot.Flow) func(*Core, *http.Request) (any, error) {
	return func(c *Core, _ *http.Request) (any, error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		info := pdhttp.StoreHotPeersInfos{AsPeer: pdhttp.StoreHotPeersStat{}, AsLeader: pdhttp.StoreHotPeersStat{}}
		for _, s := range c.stores {
			if s.Meta.State != metapb.StoreState_Tombstone {
				info.AsPeer[s.Meta.Id], info.AsLeader[s.Meta.Id] = newHotPeers(), newHotPeers()
			}
		}
		for _, b := range c.loads.All() {
			flow, r := kind(b.Load), c.regions.Get(b.Region)
			if r == nil || r.Leader == nil || flow.Cost() < hotspot.ReportMin {
				continue
			}
			for _, p := range r.Meta.Peers {
				show := hotPeer(b, flow, r, p)
				addHotPeer(info.AsPeer[p.StoreId], show)
				if show.IsLeader {
					addHotPeer(info.AsLeader[p.StoreId], show)
				}
			}
		}
		return info, nil
	}
}

func newHotPeers() *pdhttp.HotPeersStat {
	return &pdhttp.HotPeersStat{Stats: []pdhttp.HotPeerStatShow{}}
}

func hotPeer(b *cluster.Busy, flow hotspot.Flow, r *cluster.Region, p *metapb.Peer) pdhttp.HotPeerStatShow {
	show := pdhttp.HotPeerStatShow{
		StoreID: p.StoreId, IsLeader: p.Id == r.Leader.Id, IsLearner: p.Role == metapb.PeerRole_Learner,
		RegionID: b.Region, HotDegree: b.Reports,
		ByteRate: flow.Bytes, KeyRate: flow.Keys, QueryRate: flow.Queries, LastUpdateTime: b.At,
	}
	for _, m := range r.Meta.Peers {
		show.Stores = append(show.Stores, m.StoreId)
	}
	return show
}

// addHotPeer adds a replica to the statistics of its store. to is nil if the store has been removed.
func addHotPeer(to *pdhttp.HotPeersStat, p pdhttp.HotPeerStatShow) {
	if to == nil {
		return
	}
	to.Stats = append(to.Stats, p)
	to.Count++
	to.TotalBytesRate += p.ByteRate
	to.TotalKeysRate += p.KeyRate
	to.TotalQueryRate += p.QueryRate
	to.StoreByteRate, to.StoreKeyRate, to.StoreQueryRate = to.TotalBytesRate, to.TotalKeysRate, to.TotalQueryRate
}
