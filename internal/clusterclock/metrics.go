package clusterclock

import "github.com/prometheus/client_golang/prometheus"

var (
	offsetDesc = prometheus.NewDesc("scree_clock_offset_seconds",
		"Time by which this machine's clock is ahead of the cluster's time; 0 if a majority agrees with it.", nil, nil)
	outlierDesc     = prometheus.NewDesc("scree_clock_outlier", "1 if this machine's clock is known to be wrong.", nil, nil)
	unconfirmedDesc = prometheus.NewDesc("scree_clock_unconfirmed",
		"1 if this process finds no majority of clocks that agree.", nil, nil)
)

// Describe implements prometheus.Collector.
func (c *Clock) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *Clock) Collect(ch chan<- prometheus.Metric) {
	v := c.verdict.Load()
	flag := func(d *prometheus.Desc, set bool) {
		value := 0.0
		if set {
			value = 1
		}
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value)
	}
	ch <- prometheus.MustNewConstMetric(offsetDesc, prometheus.GaugeValue, v.offset.Seconds())
	flag(outlierDesc, v.state == Outlier)
	flag(unconfirmedDesc, v.state == Unknown || v.state == Unconfirmed)
}
