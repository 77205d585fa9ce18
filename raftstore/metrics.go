package raftstore

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics are what Collect shows beside counts that the store keeps anyway. Loops note a figure for each sync, entry or batch,
// not for each write.
type metrics struct {
	sync, apply prometheus.Histogram
	group       prometheus.Histogram
	proposals   [kindEnd]prometheus.Counter // by commandKind
	counters    *prometheus.CounterVec
	regions     *prometheus.Desc
	peers       *prometheus.Desc
	pending     *prometheus.Desc
	refusing    *prometheus.Desc
	logBytes    *prometheus.Desc
	score       *prometheus.Desc
	delay       *prometheus.Desc
}

// proposalNames are TiKV's names for what is proposed, as far as it has any.
var proposalNames = [...]string{
	kindWrite: "normal", kindSplit: "split", kindMember: "conf_change",
	kindFlashbackWrite: "flashback_write", kindPrepareFlashback: "prepare_flashback", kindFinishFlashback: "finish_flashback",
	kindPrepareMerge: "prepare_merge", kindCommitMerge: "commit_merge", kindRollbackMerge: "rollback_merge",
	kindFenceMerge: "fence_merge", kindIngest: "ingest", kindPart: "atomic_part", kindDecision: "atomic_decision",
	kindCommitMap: "commit_map", kindHandover: "handover",
}

func newMetrics() *metrics {
	times := prometheus.ExponentialBuckets(0.00001, 2, 22)
	histogram := func(name, help string, buckets []float64) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets})
	}
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, labels, nil)
	}
	m := &metrics{
		sync:  histogram("tikv_raftstore_append_log_duration_seconds", "Duration of writing and syncing the raft log.", times),
		apply: histogram("tikv_raftstore_apply_log_duration_seconds", "Duration of applying a batch of committed entries.", times),
		group: histogram("tikv_raftstore_apply_proposal", "Number of writes in one raft log entry.", prometheus.ExponentialBuckets(1, 2, 12)),
		counters: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "tikv_raftstore_proposal_total", Help: "Number of raft proposals by type.",
		}, []string{"type"}),
		regions:  desc("tikv_raftstore_region_count", "Number of regions with a peer, and with the leader, on this store.", "type"),
		peers:    desc("tikv_raftstore_hibernated_peer_state", "Number of awake and hibernated peers.", "state"),
		pending:  desc("scree_raftstore_pending_bytes", "Size of pending writes in bytes."),
		refusing: desc("scree_raftstore_refuses_writes", "1 if the store refuses writes for the reason.", "reason"),
		logBytes: desc("tikv_raft_log_size_bytes", "Size of the raft log in bytes."),
		score:    desc("tikv_raftstore_slow_score", "1 if the store is healthy, 99 if it is slow, 100 if its disk hangs."),
		delay:    desc("scree_raftstore_probe_delay_seconds", "Mean delay of replication to a store, beyond distance and load.", "to"),
	}
	for kind := kindWrite; kind < kindEnd; kind++ {
		m.proposals[kind] = m.counters.WithLabelValues(proposalNames[kind])
	}
	return m
}

var _ prometheus.Collector = (*Store)(nil)

// Describe implements prometheus.Collector.
func (s *Store) Describe(ch chan<- *prometheus.Desc) {
	m := s.metrics
	for _, d := range []*prometheus.Desc{m.sync.Desc(), m.apply.Desc(), m.group.Desc(), m.regions, m.peers, m.pending, m.refusing, m.logBytes} {
		ch <- d
	}
	ch <- m.score
	ch <- m.delay
	m.counters.Describe(ch)
}

// Collect implements prometheus.Collector.
func (s *Store) Collect(ch chan<- prometheus.Metric) {
	m, st := s.metrics, s.Stats()
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	ch <- m.sync
	ch <- m.apply
	ch <- m.group
	m.counters.Collect(ch)
	gauge(m.regions, float64(st.RegionCount), "region")
	gauge(m.regions, float64(st.LeaderCount), "leader")
	awake := s.awake()
	gauge(m.peers, float64(awake), "awaken")
	gauge(m.peers, float64(max(st.RegionCount-awake, 0)), "hibernated")
	gauge(m.pending, float64(st.PendingBytes))
	gauge(m.refusing, oneIf(s.admission.overload.Load() != nil), "busy")
	gauge(m.refusing, oneIf(s.health.usage.Load() > 0), "disk_full")
	gauge(m.logBytes, float64(st.LogBytes))
	gauge(m.score, float64(s.health.slowScore()))
	for to, delay := range s.detector.Delays() {
		gauge(m.delay, delay.Seconds(), strconv.FormatUint(to, 10))
	}
}

// awake is the number of peers that need ticks.
func (s *Store) awake() (n int) {
	for _, l := range s.writeLoops {
		n += int(l.ticking.Load())
	}
	return n
}

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}
