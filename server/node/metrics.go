package node

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/storage/cachebudget"
	"github.com/scree-db/scree/storage/engine"
)

// engines shows what the two databases of a store tell of themselves, under the names that TiKV has for RocksDB's figures
// where they mean the same. They are read when somebody asks.
type engines struct {
	data, log *engine.Engine
	budget    *cachebudget.Budget
}

var _ prometheus.Collector = (*engines)(nil)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

var (
	engineSize        = desc("tikv_engine_size_bytes", "Size of SST files and write-ahead log in bytes.", "db", "type")
	engineMemory      = desc("tikv_engine_memory_bytes", "Size of the memtables in bytes.", "db", "type")
	engineCache       = desc("tikv_engine_block_cache_size_bytes", "Size of the block cache in bytes.", "db")
	engineCacheUse    = desc("tikv_engine_cache_efficiency", "Block cache hits and misses.", "db", "type")
	engineFiles       = desc("tikv_engine_num_files_at_level", "Number of SST files by level.", "db", "level")
	engineDebt        = desc("tikv_engine_pending_compaction_bytes", "Pending compaction in bytes.", "db")
	engineCompacting  = desc("tikv_engine_num_running_compactions", "Number of running compactions.", "db")
	engineEvents      = desc("tikv_engine_event_total", "Number of finished flushes and compactions.", "db", "type")
	engineFlow        = desc("tikv_engine_flow_bytes", "Bytes written to the write-ahead log.", "db", "type")
	engineSnapshots   = desc("tikv_engine_num_snapshots", "Number of open snapshots.", "db")
	engineStalls      = desc("scree_engine_write_stalls_total", "Number of write stalls.", "db")
	engineReadAmplify = desc("scree_engine_read_amplification", "Number of levels and sublevels that a point read may visit.", "db")
	storeSize         = desc("tikv_store_size_bytes", "Capacity and free space of the disk, and space used by the store, in bytes.", "type")

	cacheLimit = desc("scree_cache_limit_bytes", "Current limit of the cached blocks of rows and of columns, in bytes.", "cache")
)

// Describe implements prometheus.Collector.
func (e *engines) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		engineSize, engineMemory, engineCache, engineCacheUse, engineFiles, engineDebt, engineCompacting, engineEvents, engineFlow,
		engineSnapshots, engineStalls, engineReadAmplify, cacheLimit, storeSize,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (e *engines) Collect(ch chan<- prometheus.Metric) {
	data, log := e.data.Metrics(), e.log.Metrics()
	collectEngine(ch, "kv", data)
	collectEngine(ch, "raft", log)
	ch <- prometheus.MustNewConstMetric(cacheLimit, prometheus.GaugeValue, float64(e.budget.Limit(cachebudget.Rows)), "rows")
	ch <- prometheus.MustNewConstMetric(cacheLimit, prometheus.GaugeValue, float64(e.budget.Limit(cachebudget.Columns)), "columns")
	put := func(kind string, v uint64) {
		ch <- prometheus.MustNewConstMetric(storeSize, prometheus.GaugeValue, float64(v), kind)
	}
	put("used", data.DiskBytes+log.DiskBytes)
	if space, known, err := e.data.Space(); err == nil && known {
		put("capacity", space.Total)
		put("available", space.Free)
	}
}

func collectEngine(ch chan<- prometheus.Metric, db string, m *engine.Metrics) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, append([]string{db}, labels...)...)
	}
	counter := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, v, append([]string{db}, labels...)...)
	}
	gauge(engineSize, float64(m.DiskBytes), "all")
	gauge(engineMemory, float64(m.MemTableBytes), "mem-tables")
	gauge(engineCache, float64(m.CacheBytes))
	counter(engineCacheUse, float64(m.CacheHits), "block_cache_hit")
	counter(engineCacheUse, float64(m.CacheMisses), "block_cache_miss")
	for i, l := range m.Levels {
		gauge(engineFiles, float64(l.Files), strconv.Itoa(i))
	}
	gauge(engineDebt, float64(m.CompactionDebtBytes))
	gauge(engineCompacting, float64(m.CompactionsRunning))
	counter(engineEvents, float64(m.Flushes), "flush")
	counter(engineEvents, float64(m.Compactions), "compaction")
	counter(engineFlow, float64(m.WALBytesWritten), "wal_file_bytes")
	gauge(engineSnapshots, float64(m.SnapshotsOpen))
	counter(engineStalls, float64(m.WriteStalls))
	gauge(engineReadAmplify, float64(m.ReadAmplification))
}
