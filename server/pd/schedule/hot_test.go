package schedule_test

import (
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
)

// workload simulates client load on a model. Each store reports its load every ten seconds.
type workload struct {
	*model
	rates  map[uint64]float64                 // queries per second, by region
	served map[uint64]map[uint64]hotspot.Load // by store and region, since the store's last report
	moves  int                                // leader changes of hot regions
}

func newWorkload(m *model) *workload {
	m.loads = cluster.NewLoads()
	return &workload{model: m, rates: map[uint64]float64{}, served: map[uint64]map[uint64]hotspot.Load{}}
}

// skew distributes the total rate over the regions with a Zipf distribution, in random order.
func (c *workload) skew(total float64) {
	sum := 0.0
	for i := range c.actual {
		sum += 1 / float64(i)
	}
	for i, n := range c.rng.Perm(len(c.actual)) {
		c.rates[uint64(i+1)] = total / sum / float64(n+1)
	}
}

func (c *workload) run(d time.Duration) {
	c.Helper()
	for range int(d / time.Second) {
		before := map[uint64]uint64{}
		for _, id := range slices.Sorted(maps.Keys(c.actual)) { // sorted, so that the random loads are reproducible
			store := c.actual[id].Leader.StoreId
			before[id] = store
			if c.served[store] == nil {
				c.served[store] = map[uint64]hotspot.Load{}
			}
			n := math.Round(c.rates[id] * (0.5 + c.rng.Float64()))
			c.served[store][id] = c.served[store][id].Add(hotspot.Load{Read: hotspot.Flow{Queries: n, Keys: n}}, 1)
		}
		c.report()
		_, err := c.s.Patrol(c.view(), func() (uint64, error) { return c.id(), nil })
		require.NoError(c, err)
		c.round()
		for id, r := range c.actual {
			if r.Leader.StoreId != before[id] && c.rates[id] >= hotspot.ReportMin {
				c.moves++
			}
		}
	}
}

func (c *workload) report() {
	for id := range c.stores {
		if now := uint64(c.now.Unix()); now%10 == id%10 {
			stats := &pdpb.StoreStats{StoreId: id, Interval: &pdpb.TimeInterval{StartTimestamp: now - 10, EndTimestamp: now}}
			for region, load := range c.served[id] {
				if c.actual[region].Leader.StoreId == id && load.Cost() >= 10*hotspot.ReportMin {
					stats.PeerStats = append(stats.PeerStats, load.Stat(region))
				}
			}
			c.loads.Report(c.now, stats, c.regions)
			delete(c.served, id)
		}
	}
}

// requireEvenLoad checks that no store's load is much above the mean or, if that is greater, the load of the hottest region.
func (c *workload) requireEvenLoad(slack float64) {
	c.Helper()
	led, total, largest := map[uint64]float64{}, 0.0, 0.0
	for id, r := range c.actual {
		led[r.Leader.StoreId] += c.rates[id]
		total += c.rates[id]
		largest = max(largest, c.rates[id])
	}
	mean := total / float64(len(c.stores))
	for id := range c.stores {
		require.Less(c, led[id], max(largest+slack*mean, (1+slack)*mean), "load of store %d: %v, mean %v", id, led, mean)
	}
}

// Hot regions spread over the stores, including stores that had no replica of them, and then stay in place although loads
// fluctuate. When other regions become hot, those spread too.
func TestHotRegionsSpread(t *testing.T) {
	if testing.Short() {
		t.Skip("long simulation")
	}
	eachSeed(t, func(m *model) {
		for id := range uint64(5) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(40, func() uint64 { return 64 * mebibyte })
		c := newWorkload(m)
		c.skew(50_000)
		for range 2 {
			c.run(6 * time.Minute)
			c.requireEvenLoad(0.4)
			c.moves = 0
			c.run(6 * time.Minute)
			require.LessOrEqual(m, c.moves, 10, "busy regions moved again")
			c.requireEvenLoad(0.4)
			c.skew(50_000)
		}
		m.requireFullyReplicated()
	})
}

// A single region with all the load does not move, because any other store would be just as loaded.
func TestOneHotRegionStays(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(4) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(20, func() uint64 { return 64 * mebibyte })
		c := newWorkload(m)
		c.run(2 * time.Minute)
		c.rates[7] = 10_000
		c.run(5 * time.Minute)
		require.Zero(m, c.moves)
	})
}

// Stores that join while every region is hot get their share of the replicas, not only of the leaders.
func TestReplicasOfHotRegionsAreBalanced(t *testing.T) {
	eachSeed(t, func(m *model) {
		for id := range uint64(3) {
			m.join(id+1, 100*gibibyte)
		}
		m.fill(10, func() uint64 { return mebibyte })
		c := newWorkload(m)
		for id := range m.actual {
			c.rates[id] = 1000
		}
		c.run(2 * time.Minute)
		m.join(4, 100*gibibyte)
		m.join(5, 100*gibibyte)
		c.run(5 * time.Minute)
		for id := range m.stores {
			require.InDelta(m, 6, m.regions.Held(id).Count, 1, "replicas on store %d", id)
		}
		c.requireEvenLoad(0.6)
		m.requireFullyReplicated()
	})
}
