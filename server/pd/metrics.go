package pd

import (
	"context"
	"strconv"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/schedule"
)

// The figures of a Core, under PD's names where they mean the same. They are read when somebody asks.
var (
	clusterStatus = prometheus.NewDesc("pd_cluster_status", "Number of stores by state, number of regions, and total disk space.", []string{"type"}, nil)
	regionsStatus = prometheus.NewDesc("pd_regions_status", "Number of regions by problem, such as a missing replica.", []string{"type"}, nil)
	storeStatus   = prometheus.NewDesc("pd_scheduler_store_status", "Status of each store: regions, leaders, disk space.", []string{"address", "store", "type"}, nil)
	operatorCount = prometheus.NewDesc("pd_schedule_operators_count", "Number of running scheduling operators.", nil, nil)
	pausedStatus  = prometheus.NewDesc("scree_pd_scheduler_paused", "1 if the scheduler or checker is paused.", []string{"name"}, nil)
	evictedStores = prometheus.NewDesc("scree_pd_evicted_stores", "Number of stores whose leaders are evicted.", nil, nil)
	withoutQuorum = prometheus.NewDesc("scree_pd_regions_without_quorum", "Regions whose majority is on silent stores.", nil, nil)
	upgradeOpen   = prometheus.NewDesc("scree_pd_upgrade_pending", "1 until an upgrade is finalized.", nil, nil)
	tsoPhysical   = prometheus.NewDesc("pd_tso_tso", "Physical part of the last timestamp, in milliseconds.", []string{"type"}, nil)
	tsoCount      = prometheus.NewDesc("scree_pd_timestamps_total", "Number of timestamps allocated since the start.", nil, nil)
)

var _ prometheus.Collector = (*Core)(nil)

// Describe implements prometheus.Collector.
func (c *Core) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{clusterStatus, regionsStatus, storeStatus, operatorCount, tsoPhysical, tsoCount} {
		ch <- d
	}
	ch <- pausedStatus
	ch <- evictedStores
	ch <- upgradeOpen
	ch <- withoutQuorum
}

// Collect implements prometheus.Collector.
func (c *Core) Collect(ch chan<- prometheus.Metric) {
	last, given := c.oracle.given()
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(tsoPhysical, float64(last.Physical()), "tso")
	ch <- prometheus.MustNewConstMetric(tsoCount, prometheus.CounterValue, float64(given))
	c.mu.Lock()
	defer c.mu.Unlock()
	gauge(operatorCount, float64(c.scheduler.Len()))
	gauge(upgradeOpen, oneIf(c.cluster != nil && c.features.Version() < feature.Latest()))
	c.collectStores(gauge)
	c.collectRegions(gauge)
	steering := c.currentSteering()
	gauge(evictedStores, float64(len(steering.Evicted)))
	for _, name := range append(steering.Schedulers(), schedule.Checkers()...) {
		gauge(pausedStatus, oneIf(steering.IsPaused(name, c.now())), name)
	}
}

var zoneCritical = prometheus.NewDesc("scree_pd_zone_critical",
	"1 if the loss of the zone would leave the placement drivers or a region without a majority.", []string{"domain"}, nil)

// leaderMetrics adds the metric that depends on the members to those of a Core.
type leaderMetrics struct {
	server *Server
	core   *Core
}

// Describe implements prometheus.Collector.
func (m leaderMetrics) Describe(ch chan<- *prometheus.Desc) {
	m.core.Describe(ch)
	ch <- zoneCritical
}

// Collect implements prometheus.Collector.
func (m leaderMetrics) Collect(ch chan<- prometheus.Metric) {
	m.core.Collect(ch)
	for _, z := range m.server.zones(context.Background(), m.core) {
		ch <- prometheus.MustNewConstMetric(zoneCritical, prometheus.GaugeValue, oneIf(z.Survival == pdclient.Fails), z.Name)
	}
}

type gaugeFunc func(d *prometheus.Desc, v float64, labels ...string)

func (c *Core) collectStores(gauge gaugeFunc) {
	var up, disconnected, down, tombstone, used, capacity float64
	for id, s := range c.stores {
		switch {
		case s.Meta.State == metapb.StoreState_Tombstone:
			tombstone++
			continue
		case c.view().Connected(s):
			up++
		case c.view().DownTooLong(s):
			down++
		default:
			disconnected++
		}
		labels := func(kind string) []string { return []string{s.Meta.Address, strconv.FormatUint(id, 10), kind} }
		gauge(storeStatus, float64(c.regions.Held(id).Count), labels("region_count")...)
		gauge(storeStatus, float64(c.regions.Led(id).Count), labels("leader_count")...)
		gauge(storeStatus, float64(s.Stats.GetCapacity()), labels("store_capacity")...)
		gauge(storeStatus, float64(s.Stats.GetAvailable()), labels("store_available")...)
		used += float64(s.Stats.GetUsedSize())
		capacity += float64(s.Stats.GetCapacity())
	}
	gauge(clusterStatus, up, "store_up_count")
	gauge(clusterStatus, disconnected, "store_disconnected_count")
	gauge(clusterStatus, down, "store_down_count")
	gauge(clusterStatus, tombstone, "store_tombstone_count")
	gauge(clusterStatus, used, "storage_size")
	gauge(clusterStatus, capacity, "storage_capacity")
}

func (c *Core) collectRegions(gauge gaugeFunc) {
	var leaders, missing, down, pending, leaderless, lost float64
	v := c.view()
	want := c.scheduler.WantedReplicas(v)
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		if r.Leader == nil {
			leaderless++
		} else {
			leaders++
		}
		missing += oneIf(len(r.Meta.Peers) < want)
		lost += oneIf(!hasLiveMajority(v, r))
		down += oneIf(len(r.Down) > 0)
		pending += oneIf(len(r.Pending) > 0)
		return true
	})
	gauge(clusterStatus, float64(c.regions.Len()), "region_count")
	gauge(clusterStatus, leaders, "leader_count")
	gauge(regionsStatus, missing, "miss-peer-region-count")
	gauge(regionsStatus, down, "down-peer-region-count")
	gauge(regionsStatus, pending, "pending-peer-region-count")
	gauge(regionsStatus, leaderless, "no-leader-region-count")
	gauge(withoutQuorum, lost)
}

// hasLiveMajority reports whether most voters of a region are on stores that send heartbeats.
func hasLiveMajority(v *cluster.View, r *cluster.Region) bool {
	voters, live := 0, 0
	for _, p := range r.Meta.Peers {
		if p.Role == metapb.PeerRole_Learner {
			continue
		}
		voters++
		if s := v.Stores[p.StoreId]; s != nil && v.Reports(s) {
			live++
		}
	}
	return live > voters/2
}

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}
