package channel

import "github.com/prometheus/client_golang/prometheus"

var relayedConnections = prometheus.NewDesc("scree_relayed_connections",
	"Number of connections that pass through another member because the direct link is broken.", []string{"target"}, nil)

var _ prometheus.Collector = (*Router)(nil)

// Describe implements prometheus.Collector.
func (r *Router) Describe(ch chan<- *prometheus.Desc) { ch <- relayedConnections }

// Collect implements prometheus.Collector.
func (r *Router) Collect(ch chan<- prometheus.Metric) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for target, n := range r.tunnels {
		ch <- prometheus.MustNewConstMetric(relayedConnections, prometheus.GaugeValue, float64(n), target)
	}
}
