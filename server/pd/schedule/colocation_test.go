package schedule_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

var (
	scaleStores  = flag.Int("stores", 12, "the nodes of TestColocationAtScale")
	scaleRegions = flag.Int("regions", 600, "its regions")
)

const timestampStore = 2

// commitWorkload has clients on all nodes, whose transactions write one region of each table.
type commitWorkload struct {
	*model
	tables   []int                           // the number of regions of each, which divide the tenants evenly
	crossing float64                         // the fraction of the transactions that write their last table for another tenant
	random   bool                            // each table is written for another tenant
	rate     float64                         // of each node's commits
	demand   map[uint64]hotspot.RegionDemand // of a node for every region

	changing           []uint64 // regions that have had an operator in the last second
	transfers          int
	regroup, underLock time.Duration // the longest ones
}

// newCommitWorkload begins with regions on random stores.
func newCommitWorkload(m *model, stores int, tables ...int) *commitWorkload {
	regions := 0
	for _, n := range tables {
		regions += n
	}
	for id := range uint64(stores) {
		m.join(id+1, 1000*gibibyte)
	}
	m.fill(regions, func() uint64 { return 64 * mebibyte })
	m.regions, m.affinities, m.loads = cluster.NewRegions(), cluster.NewAffinities(), cluster.NewLoads()
	for id := range uint64(regions) {
		for i, store := range m.rng.Perm(stores)[:replicas] {
			m.actual[id+1].Meta.Peers[i].StoreId = uint64(store + 1)
		}
		m.regions.Put(m.actual[id+1])
	}
	return &commitWorkload{model: m, tables: tables, rate: 1000}
}

func (w *commitWorkload) commit() (regions []uint64) {
	tenant, first := w.rng.Float64(), 1
	for i, n := range w.tables {
		if w.random || i == len(w.tables)-1 && w.rng.Float64() < w.crossing {
			tenant = w.rng.Float64()
		}
		regions, first = append(regions, uint64(first+int(tenant*float64(n)))), first+n
	}
	return regions
}

func (w *commitWorkload) report(store uint64) {
	sample, demand := hotspot.CommitSample{Rate: w.rate}, new(hotspot.Demand)
	demand.Regions = []hotspot.RegionDemand{{Queries: float32(w.rate)}} // of no region; it makes the scheduler pace its moves
	for range min(hotspot.SampledCommitsMax, int(10*w.rate)) {
		sample.Regions = append(sample.Regions, w.commit())
	}
	w.s.ReportCommits(w.now, store, sample, store == timestampStore)
	if d, ok := w.demand[store]; ok {
		for d.ID = range w.actual {
			demand.Regions = append(demand.Regions, d)
		}
	}
	w.affinities.Report(w.now, store, demand, w.loads)
}

// dueRegions returns the regions that the scheduler sees in this second: those that are changing, and a share of the others. As
// with its patrol, a large cluster takes a minute for all of them.
func (w *commitWorkload) dueRegions() []uint64 {
	ids, seconds := w.changing, uint64(min(60, 1+len(w.actual)/1000))
	for id := 1 + uint64(w.now.Unix())%seconds; id <= uint64(len(w.actual)); id += seconds {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (w *commitWorkload) run(d time.Duration) {
	for range int(d / time.Second) {
		for _, store := range slices.Sorted(maps.Keys(w.stores)) {
			if uint64(w.now.Unix())%10 == store%10 && !w.stores[store].dead {
				w.report(store)
			}
		}
		v, began := w.view(), time.Now()
		w.s.Regroup(func(step func(*cluster.View)) {
			began := time.Now()
			step(v)
			w.underLock = max(w.underLock, time.Since(began))
		})
		w.regroup = max(w.regroup, time.Since(began))
		w.now = w.now.Add(time.Second)
		ids := w.dueRegions()
		w.changing = w.heartbeats(ids)
		for _, id := range ids {
			if r := w.actual[id]; w.stores[r.Leader.StoreId].dead { // the heartbeat has reported an election
				w.actual[id] = w.regions.Get(id)
			} else if r.Leader.StoreId != w.regions.Get(id).Leader.StoreId {
				w.transfers++
			}
		}
	}
}

// outcome describes a placement. Shares are those of the busiest store, as multiples of an equal share.
type outcome struct {
	onePhase, leaderShare, replicaShare float64
	busiest                             uint64
}

func (w *commitWorkload) outcome() (o outcome) {
	commits := 2000 * len(w.stores)
	led, held := map[uint64]float64{}, map[uint64]float64{}
	for range commits {
		regions := w.commit()
		first, together, share := w.actual[regions[0]], true, float64(len(w.stores))/float64(commits*len(regions))
		for _, id := range regions {
			r := w.actual[id]
			led[r.Leader.StoreId] += share
			for _, p := range r.Meta.Peers {
				held[p.StoreId] += share / replicas
				together = together && first.IsOn(p.StoreId) && r.Leader.StoreId == first.Leader.StoreId
			}
		}
		if together {
			o.onePhase += 1 / float64(commits)
		}
	}
	for store, share := range held {
		if o.replicaShare = max(o.replicaShare, share); led[store] > o.leaderShare {
			o.leaderShare, o.busiest = led[store], store
		}
	}
	w.Logf("%.3f in one phase; the busiest store leads %.2f and holds %.2f shares; %d replicas and %d leaders have moved",
		o.onePhase, o.leaderShare, o.replicaShare, w.added, w.transfers)
	return o
}

// replaceDriver restarts with the first report of a node. A real placement driver does not balance until stores have reported.
func (w *commitWorkload) replaceDriver() {
	w.s, w.added, w.transfers = schedule.New(config(-1)), 0, 0
	w.report(1)
}

// assertQuiet runs the workload, and expects no move.
func (w *commitWorkload) assertQuiet(d time.Duration) {
	w.Helper()
	w.added, w.transfers = 0, 0
	w.run(d)
	assert.Zero(w, w.added, "replicas have moved")
	assert.Zero(w, w.transfers, "leaders have moved")
}

// eachOtherSeed is eachSeed for slow tests.
func eachOtherSeed(t *testing.T, test func(*model)) {
	for i := range (*seeds + 1) / 2 {
		t.Run(fmt.Sprint(*first+i), func(t *testing.T) { test(newModel(t, *first+i)) })
	}
}

// The regions of a tenant come together, the tenants are spread, and then nothing moves.
func TestTenantsAreColocated(t *testing.T) {
	for name, c := range map[string]struct {
		tables                    []int
		crossing, onePhase, share float64
	}{
		"equal boundaries":           {[]int{18, 18, 18}, 0, 0.999, 1.2},
		"crossing":                   {[]int{18, 18, 18}, 0.1, 0.89, 1.2},
		"different boundaries":       {[]int{97, 61, 143}, 0, 0.8, 1.5},
		"with indexes, and crossing": {[]int{97, 41, 61, 53, 143}, 0.1, 0.65, 1.5},
	} {
		for _, stores := range []int{4, 9} {
			t.Run(fmt.Sprint(name, " on ", stores), func(t *testing.T) {
				eachOtherSeed(t, func(m *model) {
					w := newCommitWorkload(m, stores, c.tables...)
					w.crossing = c.crossing
					w.run(5 * time.Minute)
					o := w.outcome()
					assert.Greater(m, o.onePhase, c.onePhase)
					assert.Less(m, o.leaderShare, c.share)
					assert.Less(m, o.replicaShare, 1.4)
					w.assertQuiet(4 * time.Minute)
				})
			})
		}
	}
}

// Scans do not keep a tenant's regions apart.
func TestScannedTenantsAreColocated(t *testing.T) {
	for _, bytes := range []float32{mebibyte / 8, 100 * mebibyte} {
		w := newCommitWorkload(newModel(t, *first), 4, 16, 16, 16)
		scans := hotspot.RegionDemand{Queries: 1, Bytes: bytes}
		w.demand = map[uint64]hotspot.RegionDemand{1: scans, 2: scans, 3: scans, 4: scans}
		w.run(3 * time.Minute)
		o := w.outcome()
		assert.InDelta(t, 1, o.onePhase, 1e-6)
		assert.Less(t, o.leaderShare, 1.3)
		w.assertQuiet(2 * time.Minute)
	}
}

// With as few samples for each region as a large cluster has, their noise moves hardly anything.
func TestColocationWithFewSamples(t *testing.T) {
	w := newCommitWorkload(newModel(t, *first), 4, 139, 187, 274)
	w.crossing, w.rate = 0.1, 15
	w.run(10 * time.Minute)
	assert.Greater(t, w.outcome().onePhase, 0.8)
	w.added, w.transfers = 0, 0
	w.run(20 * time.Minute)
	assert.Less(t, w.added+w.transfers, 5)
}

func newUnstructuredWorkload(m *model, stores int) *commitWorkload {
	w := newCommitWorkload(m, stores, 8, 8, 8)
	w.random = true
	w.run(3 * time.Minute)
	return w
}

// A workload without structure gathers beside the timestamps in a small cluster, and is spread in a large one.
func TestUnstructuredWorkload(t *testing.T) {
	for stores, gathers := range map[int]bool{3: true, 4: true, 12: false} {
		eachOtherSeed(t, func(m *model) {
			w := newUnstructuredWorkload(m, stores)
			if o := w.outcome(); gathers {
				assert.InDelta(m, 1, o.onePhase, 1e-6)
				assert.EqualValues(m, timestampStore, o.busiest)
			} else {
				assert.Less(m, o.leaderShare, 2.0)
			}
			w.assertQuiet(3 * time.Minute)
			w.rate = 0
			w.assertQuiet(8 * time.Minute)
		})
	}
}

func TestGroupDissolves(t *testing.T) {
	everywhere := func(d hotspot.RegionDemand) map[uint64]hotspot.RegionDemand {
		return map[uint64]hotspot.RegionDemand{1: d, 2: d, 3: d}
	}
	for name, change := range map[string]func(w *commitWorkload){
		"scanned": func(w *commitWorkload) {
			w.demand = everywhere(hotspot.RegionDemand{Queries: 100, Bytes: 100 * mebibyte})
		},
		"mostly read": func(w *commitWorkload) { w.demand = everywhere(hotspot.RegionDemand{Queries: 100 * 1000 / 8}) },
		"idle":        func(w *commitWorkload) { w.rate = 0 },
		"paused":      func(w *commitWorkload) { w.pause(time.Hour, schedule.FollowWorkload) },
		"by tenant":   func(w *commitWorkload) { w.random = false },
	} {
		t.Run(name, func(t *testing.T) {
			w := newUnstructuredWorkload(newModel(t, 1), 3)
			change(w)
			w.run(12 * time.Minute)
			assert.Less(t, w.outcome().leaderShare, 1.5)
		})
	}
}

// A group stays together when it has to leave its store.
func TestGroupLeavesStore(t *testing.T) {
	for name, change := range map[string]func(w *commitWorkload, s *modelStore){
		"used by a node": func(w *commitWorkload, _ *modelStore) { w.demand = map[uint64]hotspot.RegionDemand{3: {Queries: 100}} },
		"slow":           func(_ *commitWorkload, s *modelStore) { s.slow = true },
		"dead":           func(_ *commitWorkload, s *modelStore) { s.dead = true },
		"full":           func(_ *commitWorkload, s *modelStore) { s.others = s.capacity - 2*gibibyte },
		"removed":        func(_ *commitWorkload, s *modelStore) { s.meta.State = metapb.StoreState_Offline },
	} {
		t.Run(name, func(t *testing.T) {
			eachOtherSeed(t, func(m *model) {
				w := newUnstructuredWorkload(m, 4)
				require.EqualValues(m, timestampStore, w.outcome().busiest)
				change(w, w.stores[timestampStore])
				w.run(4 * time.Minute)
				o := w.outcome()
				assert.InDelta(m, 1, o.onePhase, 1e-6)
				assert.NotEqualValues(m, timestampStore, o.busiest)
				w.assertQuiet(time.Minute)
			})
		})
	}
}

// Groups spread over new stores, and keep their places under a new placement driver.
func TestGroupsSpreadOverNewStores(t *testing.T) {
	eachOtherSeed(t, func(m *model) {
		w := newCommitWorkload(m, 3, 36, 36, 36)
		w.run(time.Minute)
		for id := range uint64(3) {
			m.join(4+id, 1000*gibibyte)
		}
		w.run(5 * time.Minute)
		o := w.outcome()
		assert.InDelta(m, 1, o.onePhase, 1e-6)
		assert.Less(m, max(o.leaderShare, o.replicaShare), 1.25)
		w.replaceDriver()
		w.assertQuiet(2 * time.Minute)
	})
}

// While clients are served, a store receives about one replica a second, unless lost replicas have to be replaced.
func TestMovesArePaced(t *testing.T) {
	const seconds = 40
	for name, c := range map[string]struct {
		change func(w *commitWorkload)
		paced  bool
	}{
		"a store joins":      {func(w *commitWorkload) { w.join(5, 1000*gibibyte) }, true},
		"a store is removed": {func(w *commitWorkload) { w.stores[4].meta.State = metapb.StoreState_Offline }, true},
		"an idle cluster": {func(w *commitWorkload) {
			w.rate = 0
			w.run(2 * time.Minute)
			w.stores[4].meta.State = metapb.StoreState_Offline
		}, false},
		"a dead store is removed": {func(w *commitWorkload) {
			w.stores[4].dead, w.stores[4].meta.State = true, metapb.StoreState_Offline
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCommitWorkload(newModel(t, 1), 4, 300, 300, 300)
			w.run(5 * time.Minute)
			c.change(w)
			w.added = 0
			w.run(seconds * time.Second)
			if receivers := 3; c.paced {
				assert.Positive(t, w.added)
				assert.LessOrEqual(t, w.added, receivers*(seconds+1))
			} else {
				assert.Greater(t, w.added, receivers*(seconds+1))
			}
		})
	}
}

// Three tables get one policy, which has a replica in each zone and the leader in the first.
func TestGroupsObeyPlacementRules(t *testing.T) {
	eachOtherSeed(t, func(m *model) {
		w := newCommitWorkload(m, 6, 12, 12, 12)
		w.run(2 * time.Minute)
		for id := range m.stores {
			m.label(id, "zone", fmt.Sprint(id%3))
		}
		inFirstZone := []pdhttp.LabelConstraint{{Key: "zone", Op: pdhttp.In, Values: []string{"0"}}}
		for table := range uint64(3) {
			spec := &cluster.Spec{Rules: []cluster.Rule{
				{Role: pdhttp.Leader, Count: 1, Constraints: inFirstZone}, {Role: pdhttp.Follower, Count: 2},
			}}
			start, end := m.actual[12*table+1].Meta.StartKey, m.actual[12*table+12].Meta.EndKey
			m.places = append(m.places, cluster.Place{Start: start, End: end, Spec: spec})
		}
		w.run(5 * time.Minute)
		assert.InDelta(m, 1, w.outcome().onePhase, 1e-6)
		for _, r := range m.actual {
			require.Equal(m, 3, m.distinct(r, "zone"))
			require.Equal(m, "0", m.labelOf(r.Leader.StoreId, "zone"))
		}
		w.assertQuiet(2 * time.Minute)
	})
}

// TestColocationAtScale has three tables with different boundaries, and a tenth of the transactions crossing tenants.
func TestColocationAtScale(t *testing.T) {
	n := *scaleRegions
	w := newCommitWorkload(newModel(t, *first), *scaleStores, n*23/100+1, n*31/100+1, n*46/100-2)
	w.crossing = 0.1
	began := w.now
	for moved := -1; moved != w.added+w.transfers; w.outcome() {
		require.Less(t, w.now.Sub(began), 4*time.Hour, "the placement does not settle")
		moved = w.added + w.transfers
		w.run(5 * time.Minute)
	}
	t.Logf("settled within %v; a run took up to %v, and %v under the lock", w.now.Sub(began)-5*time.Minute, w.regroup, w.underLock)
	o := w.outcome()
	assert.Greater(t, o.onePhase, 0.75)
	assert.Less(t, max(o.leaderShare, o.replicaShare), 1.4)
	w.replaceDriver()
	for range 3 {
		w.run(3 * time.Minute)
		assert.Greater(t, w.outcome().onePhase, 0.95*o.onePhase)
	}
	assert.Less(t, w.added+w.transfers, n/20)
}

// Nearly half of TPC-C's transactions also append to one table. On three nodes, one group costs less than their second phase.
func TestOftenCrossingTenantsAreUnited(t *testing.T) {
	w := newCommitWorkload(newModel(t, 1), 3, 9, 9, 9)
	w.crossing = 0.5
	w.run(5 * time.Minute)
	assert.Greater(t, w.outcome().onePhase, 0.99)
}
