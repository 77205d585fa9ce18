package coprocessor

import (
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/codec/dag"
)

// metrics are those of an Endpoint, under TiKV's names.
type metrics struct {
	durations *prometheus.HistogramVec
	keys      *prometheus.CounterVec
	errors    *prometheus.CounterVec
	requests  prometheus.GaugeFunc
	byType    map[int64]meter
	other     meter

	regionError, locked, otherError, cancelled prometheus.Counter
}

// meter measures requests of one type.
type meter struct {
	duration         prometheus.Observer
	total, processed prometheus.Counter
}

// newMetrics makes them; running is the number of requests under way.
func newMetrics(running func() int) metrics {
	m := metrics{
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "tikv_coprocessor_request_duration_seconds", Help: "Duration of requests, including the wait for a slot.",
			Buckets: prometheus.ExponentialBuckets(0.00005, 2, 22),
		}, []string{"req"}),
		keys: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "scree_coprocessor_scan_keys_total", Help: "Number of versions that scans visited and returned.",
		}, []string{"req", "kind"}),
		errors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "tikv_coprocessor_request_error", Help: "Number of failed requests by reason.",
		}, []string{"reason"}),
		requests: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "scree_coprocessor_running_requests", Help: "Number of running and waiting requests.",
		}, func() float64 { return float64(running()) }),
		byType: make(map[int64]meter),
	}
	for tp, name := range map[int64]string{
		dag.RequestSelect: "select", dag.RequestAnalyze: "analyze", dag.RequestChecksum: "checksum", dag.RequestColumns: "columns",
	} {
		m.byType[tp] = m.meter(name)
	}
	m.byType[dag.RequestSelectWithWrites] = m.byType[dag.RequestSelect]
	m.byType[dag.RequestSelectRaw] = m.byType[dag.RequestSelect]
	m.other = m.meter("other")
	m.regionError, m.locked = m.errors.WithLabelValues("region_error"), m.errors.WithLabelValues("meet_lock")
	m.otherError, m.cancelled = m.errors.WithLabelValues("other"), m.errors.WithLabelValues("cancelled")
	return m
}

func (m *metrics) meter(req string) meter {
	return meter{m.durations.WithLabelValues(req), m.keys.WithLabelValues(req, "total"), m.keys.WithLabelValues(req, "processed")}
}

// note counts a request. resp is nil if it ended with an error of the caller's.
func (m *metrics) note(tp int64, took time.Duration, resp *coprocessor.Response) {
	of, ok := m.byType[tp]
	if !ok {
		of = m.other
	}
	of.duration.Observe(took.Seconds())
	if d := resp.GetExecDetailsV2().GetScanDetailV2(); d != nil {
		of.total.Add(float64(d.TotalVersions))
		of.processed.Add(float64(d.ProcessedVersions))
	}
	switch {
	case resp == nil:
		m.cancelled.Inc()
	case resp.RegionError != nil:
		m.regionError.Inc()
	case resp.Locked != nil:
		m.locked.Inc()
	case resp.OtherError != "":
		m.otherError.Inc()
	}
}

// Describe implements prometheus.Collector.
func (e *Endpoint) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(e, ch) }

// Collect implements prometheus.Collector.
func (e *Endpoint) Collect(ch chan<- prometheus.Metric) {
	e.durations.Collect(ch)
	e.keys.Collect(ch)
	e.errors.Collect(ch)
	e.requests.Collect(ch)
	e.replicas.Collect(ch)
}
