package pd_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/server/pd"
)

// merger is a cluster that does as it is told, at once.
type merger struct {
	*testing.T
	core    *pd.Core
	clock   *clock
	regions map[uint64]*pdpb.RegionHeartbeatRequest
}

// newMerger has regions that end at the given keys and the last one, ids from 1 on, of a megabyte each. All have peers on all
// stores, and leaders on one after the other.
func newMerger(t *testing.T, stores int, bounds ...[]byte) *merger {
	core, c := newCore(t, 1)
	for id := range uint64(stores) {
		require.NoError(t, core.PutStore(context.Background(), storeN(id+1)))
	}
	m := &merger{T: t, core: core, clock: c, regions: map[uint64]*pdpb.RegionHeartbeatRequest{}}
	var start []byte
	for i, end := range append(bounds, nil) {
		r := &metapb.Region{Id: uint64(i + 1), StartKey: start, EndKey: end, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 9}}
		for s := range uint64(stores) {
			r.Peers = append(r.Peers, &metapb.Peer{Id: 101 + 10*uint64(i) + s, StoreId: s + 1})
		}
		m.regions[r.Id] = &pdpb.RegionHeartbeatRequest{Region: r, Leader: r.Peers[i%stores], Term: 6, ApproximateSize: 1 << 20}
		start = end
	}
	return m
}

// round has all regions report, carries out the merges and transfers that are ordered, and tells how many merges there were.
func (m *merger) round() (merges int) {
	m.Helper()
	stores, err := m.core.Stores(true)
	require.NoError(m, err)
	for _, s := range stores {
		_, err := m.core.StoreHeartbeat(&pdpb.StoreStats{StoreId: s.Id})
		require.NoError(m, err)
	}
	for id := uint64(1); id <= 100; id++ {
		r := m.regions[id]
		if r == nil {
			continue
		}
		order, err := m.core.RegionHeartbeat(context.Background(), r)
		require.NoError(m, err)
		if to := order.GetTransferLeader().GetPeer(); to != nil {
			r.Leader = to
			_, err := m.core.RegionHeartbeat(context.Background(), r)
			require.NoError(m, err)
		}
		if order.GetMerge() == nil {
			continue
		}
		merges++
		target := m.regions[order.Merge.Target.Id]
		require.Equal(m, target.Region, order.Merge.Target)
		require.Equal(m, target.Leader.StoreId, r.Leader.StoreId)
		next := *target.Region
		next.RegionEpoch = &metapb.RegionEpoch{ConfVer: 1, Version: max(r.Region.RegionEpoch.Version, next.RegionEpoch.Version) + 1}
		if string(r.Region.EndKey) == string(next.StartKey) {
			next.StartKey = r.Region.StartKey
		} else {
			next.EndKey = r.Region.EndKey
		}
		target.Region, target.ApproximateSize = &next, target.ApproximateSize+r.ApproximateSize
		delete(m.regions, id)
		_, err = m.core.RegionHeartbeat(context.Background(), target)
		require.NoError(m, err)
	}
	return merges
}

func keysUpTo(n int) (keys [][]byte) {
	for i := range n {
		keys = append(keys, fmt.Appendf(nil, "k%02d", i))
	}
	return keys
}

func TestSmallRegionsMerge(t *testing.T) {
	for _, stores := range []int{1, 3} {
		t.Run(fmt.Sprint(stores, " stores"), func(t *testing.T) {
			m := newMerger(t, stores, keysUpTo(40)...)
			m.regions[20].ApproximateSize = 100 << 20 // stays, and so does what its neighbours come to
			require.Zero(t, m.round(), "they have just been split")
			m.clock.advance(59 * time.Minute)
			require.Zero(t, m.round())
			m.clock.advance(2 * time.Minute)
			for range 100 {
				m.round()
			}
			require.LessOrEqual(t, len(m.regions), 3)
			require.Contains(t, m.regions, uint64(20))
			known, err := m.core.ScanRegions(nil, nil, 0)
			require.NoError(t, err)
			require.Len(t, known, len(m.regions))
		})
	}
}

func TestRegionsThatDoNotMerge(t *testing.T) {
	for name, change := range map[string]func(m *merger){
		"large":           func(m *merger) { m.regions[1].ApproximateSize, m.regions[2].ApproximateSize = 90<<20, 60<<20 },
		"of unknown size": func(m *merger) { m.regions[1].ApproximateSize = 0 },
		"written to":      func(m *merger) { m.regions[1].BytesWritten, m.regions[2].BytesWritten = 2<<20, 2<<20 },
		"in flashback":    func(m *merger) { m.regions[2].Region.IsInFlashback = true },
		"on two stores": func(m *merger) {
			require.NoError(m, m.core.PutStore(context.Background(), storeN(2)))
			m.regions[2].Leader.StoreId = 2
		},
		"with a peer that is down": func(m *merger) {
			m.regions[2].DownPeers = []*pdpb.PeerStats{{Peer: m.regions[2].Leader, DownSeconds: 1}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMerger(t, 1, []byte("k"))
			change(m)
			require.Zero(t, m.round())
			m.clock.advance(time.Hour)
			require.Zero(t, m.round())
		})
	}
	t.Run("of two keyspaces", func(t *testing.T) {
		m := newMerger(t, 1, memcmp.AppendBytes(nil, []byte("x\x00\x00\x01")))
		m.round()
		m.clock.advance(time.Hour)
		require.Zero(t, m.round())
	})
}
