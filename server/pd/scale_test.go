package pd_test

import (
	"encoding/binary"
	"flag"
	"runtime"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
)

var (
	scaleStores  = flag.Int("stores", 20, "how many stores TestScale has")
	scaleRegions = flag.Int("regions", 2000, "how many regions TestScale has")
)

// scaled is a large simulated cluster whose stores send heartbeats like real ones: one per region and minute.
type scaled struct {
	*testing.T
	*pd.Core
	clock   *clock
	regions []*metapb.Region
}

func newScaled(t *testing.T, state pd.State) *scaled {
	c := &clock{time.Unix(1_700_000_000, 0)}
	s := &scaled{T: t, Core: openCore(t, state, c), clock: c}
	require.NoError(t, s.Bootstrap(t.Context(), storeN(1), region(1, 1, 1)))
	for id := range uint64(*scaleStores) {
		s.join(id + 1)
	}
	for i := range *scaleRegions {
		r := &metapb.Region{Id: uint64(i + 1), RegionEpoch: &metapb.RegionEpoch{ConfVer: 3, Version: 2}}
		if i > 0 {
			r.StartKey = s.regions[i-1].EndKey
		}
		if i < *scaleRegions-1 {
			r.EndKey = binary.BigEndian.AppendUint64([]byte("t\x80\x00\x00\x00\x00\x00\x00\xffW_r"), uint64(i+1))
		}
		for n := range 3 {
			r.Peers = append(r.Peers, &metapb.Peer{Id: uint64(10_000_000 + 3*i + n), StoreId: uint64((i+n)%*scaleStores + 1)})
		}
		s.regions = append(s.regions, r)
	}
	require.NoError(t, s.ReportSplit(s.regions))
	require.NoError(t, s.Tick(t.Context()))
	return s
}

func (s *scaled) join(id uint64) {
	require.NoError(s, s.PutStore(s.Context(), storeN(id)))
}

// measure logs the mean duration of n calls.
func (s *scaled) measure(what string, n int, call func(i int)) {
	begin := time.Now()
	for i := range n {
		call(i)
	}
	s.Logf("%-32s %10v each, %d times", what, time.Since(begin)/time.Duration(n), n)
}

func (s *scaled) heartbeat(i int) (orders int) {
	r := s.regions[i]
	order, err := s.RegionHeartbeat(s.Context(), &pdpb.RegionHeartbeatRequest{
		Region: r, Leader: r.Peers[0], Term: 6, ApproximateSize: 100 << 20, ApproximateKeys: 1 << 20,
	})
	require.NoError(s, err)
	if order != nil {
		return 1
	}
	return 0
}

// storeHeartbeat sends a store heartbeat with load for some of the regions that the store leads.
func (s *scaled) storeHeartbeat(i int) {
	now := uint64(s.clock.t.Unix())
	stats := &pdpb.StoreStats{StoreId: uint64(i + 1), Capacity: 4 << 40, Available: 2 << 40, UsedSize: 1 << 40,
		Interval: &pdpb.TimeInterval{StartTimestamp: now - 10, EndTimestamp: now}}
	for n := i; n < len(s.regions) && len(stats.PeerStats) < 100; n += *scaleStores {
		stats.PeerStats = append(stats.PeerStats, &pdpb.PeerStat{RegionId: s.regions[n].Id, QueryStats: &pdpb.QueryStats{Get: 1000}})
	}
	_, err := s.StoreHeartbeat(stats)
	require.NoError(s, err)
}

// patrols runs a minute's worth of patrols, which covers all regions.
func (s *scaled) patrols(what string) (orders int) {
	s.measure(what, 60, func(int) {
		s.clock.advance(time.Second / 4) // a quarter of the real interval, so that stores need no heartbeats in between
		list, err := s.Patrol(s.Context())
		require.NoError(s, err)
		orders += len(list)
	})
	return orders
}

// TestScale runs the placement driver alone, at the size given by the flags. A newly elected leader learns of region leaders store
// by store, and must leave a balanced cluster unchanged. A new store must receive replicas. `make scale-pd` prints the costs for a
// thousand stores and a million regions.
func TestScale(t *testing.T) {
	state := pd.NewMemoryState()
	s := newScaled(t, state)
	s.Core = nil
	before := heap()
	s.measure("start", 1, func(int) { s.Core = openCore(t, state, s.clock) })
	t.Logf("%-32s %10d bytes", "memory for each region", (heap()-before)/uint64(len(s.regions)))
	orders := 0
	for store := range *scaleStores {
		s.storeHeartbeat(store)
	}
	s.measure("first region heartbeat", len(s.regions), func(i int) { orders += s.heartbeat(s.byLeader(i)) })
	s.measure("region heartbeat", len(s.regions), func(i int) { orders += s.heartbeat(i) })
	s.measure("store heartbeat", *scaleStores, s.storeHeartbeat)
	s.measure("look-up by key", len(s.regions), func(i int) {
		r, err := s.Region(s.regions[i].StartKey)
		require.NoError(t, err)
		require.Equal(t, s.regions[i].Id, r.Region.Id)
	})
	orders += s.patrols("patrol")
	require.Zero(t, orders, "orders for a balanced cluster")
	s.join(uint64(*scaleStores + 1))
	for store := range *scaleStores + 1 {
		s.storeHeartbeat(store)
	}
	require.NotZero(t, s.patrols("patrol with a new store"))
	s.measure("region heartbeat with a new store", len(s.regions), func(i int) { s.heartbeat(i) })
}

// byLeader returns the index of the i-th region when regions are ordered by their leader's store.
func (s *scaled) byLeader(i int) int {
	each := len(s.regions) / *scaleStores
	return i%each**scaleStores + i/each
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
