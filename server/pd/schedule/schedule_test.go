package schedule_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

var (
	first = flag.Uint64("first", 1, "the first seed")
	seeds = flag.Uint64("seeds", 2, "how many seeds")
)

const (
	replicas = 3
	mebibyte = 1 << 20
	gibibyte = 1 << 30
)

// model simulates stores and regions that execute operators after a delay. Each round is one second.
type model struct {
	*testing.T
	rng           *rand.Rand
	s             *schedule.Scheduler
	now           time.Time
	stores        map[uint64]*modelStore
	actual        map[uint64]*cluster.Region // actual state
	regions       *cluster.Regions           // state as reported in heartbeats
	catchUpRounds map[uint64]int             // rounds until a learner has caught up, by peer ID
	nextID        uint64
	added         int // total number of replicas added
	places        cluster.Places
	loads         *cluster.Loads
	affinities    *cluster.Affinities
	changed       func(r *cluster.Region) // if not nil, called after each membership change
}

type modelStore struct {
	slow             bool
	meta             *metapb.Store
	capacity, others uint64 // others: bytes of other files on the disk
	dead             bool
	lastHeartbeat    time.Time
}

func newModel(t *testing.T, seed uint64) *model {
	return &model{
		T: t, rng: rand.New(rand.NewPCG(seed, 1)), now: time.Unix(1_700_000_000, 0), stores: map[uint64]*modelStore{},
		actual: map[uint64]*cluster.Region{}, regions: cluster.NewRegions(), catchUpRounds: map[uint64]int{}, nextID: 1 << 20,
		s: schedule.New(config(-1)),
	}
}

func config(merges int) schedule.Config {
	return schedule.Config{
		MaxReplicas: replicas, OperatorTimeout: time.Minute, SplitMergeInterval: time.Minute, MaxMergeRegionSize: 54 * mebibyte,
		MergeScheduleLimit: merges,
	}
}

func (m *model) id() uint64 { m.nextID++; return m.nextID }

func (m *model) join(id, capacity uint64) {
	m.stores[id] = &modelStore{meta: &metapb.Store{Id: id}, capacity: capacity, lastHeartbeat: m.now}
}

// fill creates n regions on stores 1 to 3, with their leaders on store 1.
func (m *model) fill(n int, size func() uint64) {
	for i := range n {
		r := &metapb.Region{Id: uint64(i + 1), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
		if i > 0 {
			r.StartKey = fmt.Appendf(nil, "%06d", i)
		}
		if i < n-1 {
			r.EndKey = fmt.Appendf(nil, "%06d", i+1)
		}
		for s := range uint64(replicas) {
			r.Peers = append(r.Peers, &metapb.Peer{Id: m.id(), StoreId: s + 1})
		}
		m.actual[r.Id] = &cluster.Region{Meta: r, Leader: r.Peers[0], Size: size(), SplitAt: m.now.Add(-time.Hour)}
		m.regions.Put(m.actual[r.Id])
	}
}

func (m *model) view() *cluster.View {
	v := &cluster.View{Now: m.now, Stores: map[uint64]*cluster.Store{}, Regions: m.regions, MaxStoreDownTime: 30 * time.Minute,
		LocationLabels: []string{"zone", "host"}, Places: m.places, Loads: m.loads, Affinities: m.affinities}
	for id, s := range m.stores {
		if !s.dead {
			s.lastHeartbeat = m.now
		}
		used := uint64(m.regions.Held(id).Bytes)
		v.Stores[id] = &cluster.Store{Meta: s.meta, LastHeartbeat: s.lastHeartbeat, Heard: true, Slow: s.slow, Stats: &pdpb.StoreStats{
			StoreId: id, Capacity: s.capacity, UsedSize: used, Available: s.capacity - min(s.capacity, used+s.others),
		}}
	}
	return v
}

// round sends a heartbeat for every region in random order, and executes the resulting operators.
func (m *model) round() {
	m.Helper()
	m.now = m.now.Add(time.Second)
	m.heartbeats(slices.Sorted(maps.Keys(m.actual)))
}

// heartbeats sends a heartbeat for each of the regions in random order, and executes the resulting operators. It returns the
// regions that have an operator or a pending peer.
func (m *model) heartbeats(ids []uint64) (changing []uint64) {
	m.Helper()
	m.rng.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	v := m.view()
	for _, id := range ids {
		if m.actual[id] == nil {
			continue // merged earlier in this round
		}
		r := *m.actual[id]
		r.Down, r.Pending = nil, nil
		if m.stores[r.Leader.StoreId].dead {
			m.elect(&r)
		}
		for _, p := range r.Meta.Peers {
			if s := m.stores[p.StoreId]; s.dead {
				r.Down = append(r.Down, &pdpb.PeerStats{Peer: p, DownSeconds: uint64(m.now.Sub(s.lastHeartbeat).Seconds())})
			}
			if p.Role == metapb.PeerRole_Learner && m.catchUpRounds[p.Id] > 0 {
				m.catchUpRounds[p.Id]--
				r.Pending = append(r.Pending, p)
			}
		}
		m.regions.Put(&r)
		order, err := m.s.Next(v, &r, func() (uint64, error) { return m.id(), nil })
		require.NoError(m, err)
		if order != nil && m.rng.IntN(4) > 0 { // a quarter of the operators are lost
			m.execute(&r, order)
		}
		if order != nil || len(r.Pending) > 0 {
			changing = append(changing, id)
		}
	}
	return changing
}

func (m *model) elect(r *cluster.Region) {
	for _, p := range r.Meta.Peers {
		if p.Role == metapb.PeerRole_Voter && !m.stores[p.StoreId].dead {
			r.Leader = p
			return
		}
	}
	m.Fatalf("region %d has lost all replicas", r.Meta.Id)
}

// healthy returns the number of voters on live stores.
func (m *model) healthy(r *cluster.Region) (n int) {
	for _, p := range r.Meta.Peers {
		if p.Role == metapb.PeerRole_Voter && !m.stores[p.StoreId].dead {
			n++
		}
	}
	return n
}

func (m *model) execute(old *cluster.Region, order *pdpb.RegionHeartbeatResponse) {
	m.Helper()
	if order.Merge != nil {
		m.merge(old, order.Merge.Target)
		return
	}
	next, meta := *old, *old.Meta
	next.Meta = &meta
	if order.SplitRegion != nil && len(order.SplitRegion.Keys) == 0 {
		m.split(old, [][]byte{m.middleKey(old.Meta)})
		return
	}
	if order.SplitRegion != nil {
		m.split(old, order.SplitRegion.Keys)
		return
	}
	if to := order.GetTransferLeader().GetPeer(); to != nil {
		require.False(m, m.stores[to.StoreId].dead && m.now.Sub(m.stores[to.StoreId].lastHeartbeat) > time.Minute)
		next.Leader = to
		m.actual[meta.Id] = &next
		return
	}
	if m.changed != nil {
		defer func() { m.changed(m.actual[meta.Id]) }()
	}
	if swap := order.ChangePeerV2.GetChanges(); swap != nil {
		m.swap(&next, swap[0].Peer, swap[1].Peer)
		require.GreaterOrEqual(m, m.healthy(&next), m.healthy(old))
		m.actual[meta.Id] = &next
		return
	}
	c := order.ChangePeer
	meta.Peers, meta.RegionEpoch = nil, &metapb.RegionEpoch{ConfVer: old.Meta.RegionEpoch.ConfVer + 1, Version: 1}
	for _, p := range old.Meta.Peers {
		if p.Id != c.Peer.Id {
			meta.Peers = append(meta.Peers, p)
		}
	}
	switch c.ChangeType {
	case eraftpb.ConfChangeType_AddLearnerNode:
		require.Nil(m, old.PeerOn(c.Peer.StoreId))
		m.added++
		m.catchUpRounds[c.Peer.Id] = 1 + int(old.Size/(64*mebibyte))
		meta.Peers = append(meta.Peers, c.Peer)
	case eraftpb.ConfChangeType_AddNode:
		require.False(m, old.IsPending(c.Peer.Id))
		meta.Peers = append(meta.Peers, c.Peer)
	default:
		require.NotEqual(m, old.Leader.Id, c.Peer.Id, "a leader is removed")
		if m.healthy(&next) < m.healthy(old) {
			require.GreaterOrEqual(m, m.healthy(&next), replicas, "region %d is left with too few replicas", old.Meta.Id)
		}
	}
	m.actual[meta.Id] = &next
}

func (m *model) split(old *cluster.Region, keys [][]byte) {
	bounds := slices.Concat([][]byte{old.Meta.StartKey}, keys, [][]byte{old.Meta.EndKey})
	for i := range len(keys) + 1 {
		part, meta := *old, *old.Meta
		meta.StartKey, meta.EndKey, meta.Peers = bounds[i], bounds[i+1], nil
		meta.RegionEpoch = &metapb.RegionEpoch{ConfVer: meta.RegionEpoch.ConfVer, Version: meta.RegionEpoch.Version + uint64(len(keys))}
		for _, p := range old.Meta.Peers {
			if i < len(keys) {
				p = &metapb.Peer{Id: m.id(), StoreId: p.StoreId, Role: p.Role}
			}
			meta.Peers = append(meta.Peers, p)
		}
		if i < len(keys) {
			meta.Id = m.id()
		}
		part.Meta, part.Leader, part.Size = &meta, cluster.PeerOn(&meta, old.Leader.StoreId), old.Size/uint64(len(keys)+1)
		m.actual[meta.Id] = &part
		m.regions.Put(&part)
	}
}

// swap replaces a voter with a learner by joint consensus.
func (m *model) swap(r *cluster.Region, in, out *metapb.Peer) {
	m.Helper()
	require.Equal(m, metapb.PeerRole_Learner, r.PeerOn(in.StoreId).GetRole())
	require.False(m, r.IsPending(in.Id))
	require.NotEqual(m, r.Leader.Id, out.Id, "a leader is removed")
	left := slices.DeleteFunc(slices.Clone(r.Meta.Peers), func(p *metapb.Peer) bool { return p.Id == in.Id || p.Id == out.Id })
	require.Len(m, left, len(r.Meta.Peers)-2)
	r.Meta.Peers = append(left, in)
	r.Meta.RegionEpoch = &metapb.RegionEpoch{ConfVer: r.Meta.RegionEpoch.ConfVer + 2, Version: 1}
}

func (m *model) merge(source *cluster.Region, into *metapb.Region) {
	m.Helper()
	target := *m.actual[into.Id]
	require.Equal(m, target.Leader.StoreId, source.Leader.StoreId)
	for _, p := range source.Meta.Peers {
		require.NotNil(m, target.PeerOn(p.StoreId))
	}
	meta := *target.Meta
	meta.RegionEpoch = &metapb.RegionEpoch{
		ConfVer: meta.RegionEpoch.ConfVer, Version: max(meta.RegionEpoch.Version, source.Meta.RegionEpoch.Version) + 1,
	}
	if string(source.Meta.EndKey) == string(meta.StartKey) {
		meta.StartKey = source.Meta.StartKey
	} else {
		meta.EndKey = source.Meta.EndKey
	}
	target.Meta, target.Size = &meta, target.Size+source.Size
	m.actual[meta.Id] = &target
	delete(m.actual, source.Meta.Id)
	for _, id := range m.regions.Put(&target) {
		m.s.Forget(id)
	}
}

// runUntilStable runs rounds until no replica has been added for a minute, and returns the round in which the last one was added.
func (m *model) runUntilStable(limit int) (last int) {
	m.Helper()
	for n := 1; ; n++ {
		before := m.added
		m.round()
		if m.added > before {
			last = n
		}
		if n > last+60 {
			return last
		}
		require.Less(m, n, limit, "scheduling does not converge")
	}
}

func (m *model) requireFullyReplicated() {
	m.Helper()
	m.regions.Ascend(nil, func(r *cluster.Region) bool {
		require.Equal(m, replicas, m.healthy(r), "region %v", r.Meta)
		require.Len(m, r.Meta.Peers, replicas)
		return true
	})
}

// requireEven checks that each store's count and bytes are within slack, a fraction of the mean, plus two regions of the mean.
func (m *model) requireEven(slack float64, of func(store uint64) cluster.Weight) {
	m.Helper()
	var sum cluster.Weight
	n, largest := 0.0, int64(0)
	m.regions.Ascend(nil, func(r *cluster.Region) bool { largest = max(largest, int64(r.Size)); return true })
	for id, s := range m.stores {
		if !s.dead && s.meta.State == metapb.StoreState_Up {
			sum, n = sum.Add(of(id), 1), n+1
		}
	}
	for id, s := range m.stores {
		if !s.dead && s.meta.State == metapb.StoreState_Up {
			require.InDelta(m, float64(sum.Count)/n, of(id).Count, slack*float64(sum.Count)/n+2, "regions on store %d", id)
			require.InDelta(m, float64(sum.Bytes)/n, of(id).Bytes, slack*float64(sum.Bytes)/n+2*float64(largest), "bytes on store %d", id)
		}
	}
}

func eachSeed(t *testing.T, run func(m *model)) {
	for n := range *seeds {
		t.Run(fmt.Sprint(*first+n), func(t *testing.T) { run(newModel(t, *first+n)) })
	}
}

// Stores join, one is removed and one dies. After each change, replicas and leaders end up balanced. No region loses redundancy on
// the way, and the number of moves stays close to the minimum.
func TestRebalancesWhenStoresJoinAndLeave(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(3) {
			m.join(id+1, 100*gibibyte)
		}
		regions := 20 + m.rng.IntN(300)
		sizeMax := []uint64{1, 100 * mebibyte, 380 * mebibyte}[m.rng.IntN(3)]
		m.fill(regions, func() uint64 { return m.rng.Uint64N(sizeMax) })
		stores := 5 + m.rng.IntN(6)
		for id := 4; id <= stores; id++ {
			m.join(uint64(id), 100*gibibyte)
		}
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		m.requireEven(0.05, m.regions.Held)
		m.requireEven(0.1, m.regions.Led)
		need := float64(regions*replicas) * float64(stores-replicas) / float64(stores)
		require.LessOrEqual(m, float64(m.added), 2.5*need+5, "moves")

		leaving, dead := m.stores[1+m.rng.Uint64N(uint64(stores))], m.stores[1+m.rng.Uint64N(uint64(stores))]
		leaving.meta = &metapb.Store{Id: leaving.meta.Id, State: metapb.StoreState_Offline}
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		require.Zero(m, m.regions.Held(leaving.meta.Id).Count)
		m.requireEven(0.05, m.regions.Held)

		dead.dead = true
		for range 60 {
			m.round()
		}
		require.Equal(m, dead == leaving, m.regions.Held(dead.meta.Id).Count == 0,
			"a dead store keeps its replicas until MaxStoreDownTime")
		m.now = m.now.Add(time.Hour)
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		require.Zero(m, m.regions.Held(dead.meta.Id).Count)
		m.requireEven(0.1, m.regions.Held)
	})
}

// A store is removed while replicas move to a new one, which then replace its replicas instead of their sources.
// The moves end anyway.
func TestMovesEndWhenAnotherReplicaLeaves(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(4) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(12, func() uint64 { return mebibyte })
		m.round()
		m.stores[3].meta = &metapb.Store{Id: 3, State: metapb.StoreState_Offline}
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		require.Zero(m, m.regions.Held(3).Count)
		require.Empty(m, m.s.Running(m.view()))
	})
}

// Disks of different sizes are used in proportion to their space. Replicas move off a disk that other files fill.
func TestUnevenDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	eachSeed(t, func(m *model) {
		const regions, size = 200, 100 * mebibyte
		for id := range uint64(6) {
			m.join(id+1, []uint64{100, 200}[id%2]*gibibyte)
		}
		m.fill(regions, func() uint64 { return size })
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		for id := range uint64(6) {
			require.InDelta(m, regions*replicas*(1+id%2)/9, m.regions.Held(id+1).Count, 8, "store %d", id+1)
		}
		s := m.stores[2]
		s.others = s.capacity - uint64(m.regions.Held(2).Bytes) - 2*gibibyte
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		require.Less(m, m.regions.Held(2).Count, int64(20))
	})
}

// Other files take most of each disk, but the stores have ample space for their data. New stores get their share, unless their
// disks are nearly full.
func TestStoresOnDisksWithOtherFiles(t *testing.T) {
	eachSeed(t, func(m *model) {
		const regions, capacity, nearlyFull = 20, 250 * gibibyte, 6
		free := uint64(8+m.rng.IntN(15)) * gibibyte
		for id := uint64(1); id <= nearlyFull; id++ {
			m.join(id, capacity)
			m.stores[id].others = capacity - free
		}
		m.stores[nearlyFull].others = capacity - 5*gibibyte
		m.fill(regions, func() uint64 { return mebibyte })
		m.runUntilStable(3000)
		m.requireFullyReplicated()
		for id := uint64(1); id < nearlyFull; id++ {
			require.InDelta(m, regions*replicas/5, m.regions.Held(id).Count, 1, "store %d", id)
		}
		require.Zero(m, m.regions.Held(nearlyFull).Count)
	})
}

// All data is in one region among many empty ones. No move can balance the bytes, so scheduling must still converge.
func TestBalanceConvergesWithOneLargeRegion(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(10) {
			m.join(id+1, 5000*gibibyte)
		}
		sizes := []uint64{10 * mebibyte, 300 * mebibyte}
		large := sizes[m.rng.IntN(2)]
		m.fill(33, func() uint64 { size := large; large = 0; return size })
		m.runUntilStable(2000)
		m.requireFullyReplicated()
		require.LessOrEqual(m, m.added, 100)
	})
}

// Small adjacent regions are merged even if balancing has put their replicas on different stores, and the result is balanced.
func TestNeighboursOnDifferentStoresMerge(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	eachSeed(t, func(m *model) {
		for id := range uint64(6) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(200, func() uint64 { return 1 + m.rng.Uint64N(10*mebibyte) })
		m.runUntilStable(2000)
		m.requireFullyReplicated()
		m.requireEven(0.05, m.regions.Held)
		m.s = schedule.New(config(8))
		m.runUntilStable(5000)
		m.requireFullyReplicated()
		require.Less(m, len(m.actual), 30)
		m.requireEven(0.1, m.regions.Held)
	})
}
