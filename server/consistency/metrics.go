package consistency

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/internal/net/checkrpc"
)

// Label values of the metrics.
const (
	resultFailed   = "failed"
	kindReplica    = "replica"
	kindNoMajority = "no_majority"
	kindColumnar   = "columnar"
)

type metrics struct {
	checks, differences *prometheus.CounterVec
	read                prometheus.Counter
}

func newMetrics() *metrics {
	counters := func(name, help, label string, values ...string) *prometheus.CounterVec {
		vec := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
		for _, v := range values { // an alert on an increase needs the zero before it
			vec.WithLabelValues(v)
		}
		return vec
	}
	return &metrics{
		checks: counters("scree_consistency_checks_total", "Consistency checks of regions that this store led, by result.", "result",
			string(checkrpc.Consistent), string(checkrpc.Inconsistent), string(checkrpc.Incomplete), resultFailed),
		differences: counters("scree_consistency_differences_total", "Differences that consistency checks have found, by kind.", "kind",
			kindReplica, kindNoMajority, kindColumnar),
		read: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "scree_consistency_read_bytes_total", Help: "Bytes that this store has read for consistency checks.",
		}),
	}
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	m.checks.Collect(ch)
	m.differences.Collect(ch)
	m.read.Collect(ch)
}
