package kvclient

import (
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics are those of a Client, under the names that TiDB has for its own.
type metrics struct {
	localReads                                *prometheus.CounterVec
	localServed, localUncovered, localRefused prometheus.Counter

	shortcuts                                             *prometheus.CounterVec
	deferredSnapshots, speculations, floors, followerAcks prometheus.Counter
	multiRegionCommits, storeValidations, preparedWrites  prometheus.Counter

	requests     prometheus.Histogram
	timestamps   prometheus.Histogram
	commits      prometheus.Histogram
	onePhase     *prometheus.CounterVec // transactions by the way in which they commit, and how that ended
	async        *prometheus.CounterVec
	twoPhase     *prometheus.CounterVec
	locks        prometheus.Counter
	backoffs     *prometheus.HistogramVec
	regionErrors *prometheus.CounterVec
	waits        map[*backoffKind]prometheus.Observer
}

// backoffNames are TiDB's names for the reasons to wait.
var backoffNames = map[*backoffKind]string{
	backoffRegion: "regionMiss", backoffLeader: "updateLeader", backoffBusy: "tikvServerBusy", backoffStore: "tikvRPC",
	backoffLock: "txnLock", backoffPD: "pdRPC",
}

func newMetrics() *metrics {
	histogram := func(name, help string) prometheus.HistogramOpts {
		return prometheus.HistogramOpts{Name: name, Help: help, Buckets: prometheus.ExponentialBuckets(0.00001, 2, 22)}
	}
	transactions := func(name, help string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"type"})
	}
	m := &metrics{
		requests:   prometheus.NewHistogram(histogram("tidb_tikvclient_request_seconds", "Duration of requests to stores.")),
		timestamps: prometheus.NewHistogram(histogram("tidb_tikvclient_ts_future_wait_seconds", "Duration of getting a timestamp from the placement driver.")),
		commits:    prometheus.NewHistogram(histogram("tidb_tikvclient_txn_cmd_duration_seconds", "Duration of committing a transaction with writes.")),
		onePhase:   transactions("tidb_tikvclient_one_pc_txn_counter", "Number of transactions committed in one phase."),
		async:      transactions("tidb_tikvclient_async_commit_txn_counter", "Number of transactions committed by async commit."),
		twoPhase:   transactions("tidb_tikvclient_commit_txn_counter", "Number of transactions committed in two phases."),
		locks: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "tidb_tikvclient_lock_resolver_actions_total", Help: "Number of locks of other transactions by action.",
		}),
		backoffs: prometheus.NewHistogramVec(histogram("tidb_tikvclient_backoff_seconds", "Duration of back-off before retries."), []string{"type"}),
		regionErrors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "tidb_tikvclient_region_err_total", Help: "Number of region errors by type.",
		}, []string{"type"}),
		localReads: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "scree_local_reads_total", Help: "Number of reads for which a node has tried its own follower, by result.",
		}, []string{"result"}),
		shortcuts: transactions("scree_txn_optimizations_total", "Number of uses of the optimizations of transactions, by type."),
		waits:     make(map[*backoffKind]prometheus.Observer),
	}
	result := m.localReads.WithLabelValues
	m.localServed, m.localUncovered, m.localRefused = result("served"), result("no_barrier"), result("refused")
	shortcut := m.shortcuts.WithLabelValues
	m.deferredSnapshots, m.speculations = shortcut("deferred_snapshot"), shortcut("speculative_read")
	m.floors, m.followerAcks = shortcut("piggybacked_commit_timestamp"), shortcut("follower_acknowledgement")
	m.multiRegionCommits = shortcut("multi_region_commit")
	m.storeValidations, m.preparedWrites = shortcut("one_phase_validation"), shortcut("write_prepared")
	for k, name := range backoffNames {
		m.waits[k] = m.backoffs.WithLabelValues(name)
	}
	return m
}

func (m *metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{
		m.requests, m.timestamps, m.commits, m.onePhase, m.async, m.twoPhase, m.locks, m.backoffs, m.regionErrors, m.localReads,
		m.shortcuts,
	}
}

// committed counts a transaction whose Commit has ended with err.
func (m *metrics) committed(cm *committer, err error) {
	way, outcome := m.twoPhase, "ok"
	switch {
	case cm.onePCTS != 0, cm.onePC && err != nil:
		way = m.onePhase
	case cm.async:
		way = m.async
	}
	if err != nil {
		outcome = "err"
	}
	way.WithLabelValues(outcome).Inc()
}

// took notes the time since begin.
func (c *router) took(h prometheus.Observer, begin time.Time) {
	h.Observe(c.opts.Now().Sub(begin).Seconds())
}

// regionErrorName is TiDB's name for what a store complains of.
func regionErrorName(e *errorpb.Error) string {
	switch {
	case e.NotLeader != nil:
		return "not_leader"
	case e.RegionNotFound != nil:
		return "region_not_found"
	case e.EpochNotMatch != nil:
		return "epoch_not_match"
	case e.ServerIsBusy != nil:
		return "server_is_busy"
	case e.DiskFull != nil:
		return "disk_full"
	case e.StaleCommand != nil:
		return "stale_command"
	case e.StoreNotMatch != nil:
		return "store_not_match"
	case e.RaftEntryTooLarge != nil:
		return "raft_entry_too_large"
	case e.MaxTimestampNotSynced != nil:
		return "max_timestamp_not_synced"
	case e.ReadIndexNotReady != nil:
		return "read_index_not_ready"
	case e.DataIsNotReady != nil:
		return "data_is_not_ready"
	default:
		return "unknown"
	}
}

var _ prometheus.Collector = (*Client)(nil)

// Describe implements prometheus.Collector.
func (c *Client) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range c.metrics.collectors() {
		m.Describe(ch)
	}
}

// Collect implements prometheus.Collector.
func (c *Client) Collect(ch chan<- prometheus.Metric) {
	for _, m := range c.metrics.collectors() {
		m.Collect(ch)
	}
}
