package replicas

import "github.com/prometheus/client_golang/prometheus"

// The metrics are computed at each scrape.
var (
	columnSegments = prometheus.NewDesc("scree_columnar_segments", "Number of columnar segments.", nil, nil)
	columnPending  = prometheus.NewDesc("scree_columnar_pending", "Number of tables and indexes whose segments are being built.", nil, nil)
	columnBytes    = prometheus.NewDesc("scree_columnar_size_bytes", "Size of columnar segments in bytes.", []string{"where"}, nil)
	columnCacheUse = prometheus.NewDesc("scree_columnar_cache_total", "Columnar cache hits and misses.", []string{"type"}, nil)
	columnRows     = prometheus.NewDesc("scree_columnar_scan_rows_total", "Number of rows read by scans that may use columnar segments, by source.", []string{"from"}, nil)
	columnEvents   = prometheus.NewDesc("scree_columnar_event_total",
		"Number of columnar segments by event: built, merged, attached, detached, failed, dropped, evicted.", []string{"type"}, nil)
	columnMerged = prometheus.NewDesc("scree_columnar_merged_bytes_total", "Bytes written by merges of deltas.", nil, nil)
)

// Collect sends the metrics of the columnar replicas.
func (m *Manager) Collect(ch chan<- prometheus.Metric) {
	s := m.Status()
	gauge := func(d *prometheus.Desc, v int64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v), labels...)
	}
	counter := func(d *prometheus.Desc, v uint64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
	}
	gauge(columnSegments, int64(s.Segments))
	gauge(columnPending, int64(s.Pending))
	gauge(columnBytes, s.DiskBytes, "disk")
	gauge(columnBytes, s.CacheBytes, "cache")
	gauge(columnBytes, s.DeltaBytes, "delta")
	counter(columnMerged, s.MergedBytes)
	counter(columnCacheUse, s.CacheHits, "hit")
	counter(columnCacheUse, s.CacheMisses, "miss")
	counter(columnRows, s.RowsFromColumns, "columns")
	counter(columnRows, s.RowsFromDeltas, "delta")
	counter(columnRows, s.RowsFromRows, "rows")
	counter(columnRows, s.RowsSkipped, "skipped")
	counter(columnEvents, s.Built, "built")
	counter(columnEvents, s.Merged, "merged")
	counter(columnEvents, s.Attached, "attached")
	counter(columnEvents, s.Detached, "detached")
	counter(columnEvents, s.BuildsFailed, "failed")
	counter(columnEvents, s.Erased, "dropped")
	counter(columnEvents, s.Evicted, "evicted")
}
