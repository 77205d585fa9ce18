package history

// Stat sums up the readings of a metric.
type Stat struct {
	Count int64   `json:"n"`
	Sum   float64 `json:"sum"`
	Max   float64 `json:"max"`
}

// Mean returns the mean of the readings, or 0 without any.
func (s Stat) Mean() float64 { return s.Sum / float64(max(s.Count, 1)) }

// Plus returns the sum of s and other. Readings are not negative.
func (s Stat) Plus(other Stat) Stat {
	return Stat{s.Count + other.Count, s.Sum + other.Sum, max(s.Max, other.Max)}
}

// The metrics of every process.
const (
	CPU        = "cpu_cores"
	Memory     = "memory_bytes"
	DiskReads  = "disk_read_bytes_per_second"
	DiskWrites = "disk_written_bytes_per_second"
)

// The metrics of a process with stores. Each store adds its own readings.
const (
	DiskFree          = "disk_free_bytes"
	LogSync           = "raft_log_sync_seconds"
	RaftLag           = "raft_lag_entries"
	ReadAmplification = "read_amplification"
	Leaders           = "region_leaders"
)

// The metrics of a process with a gateway.
const (
	StatementRate = "statements_per_second"
	ErrorRate     = "errors_per_second"
	LatencyP50    = "latency_p50_seconds"
	LatencyP95    = "latency_p95_seconds"
	LatencyP99    = "latency_p99_seconds"
	Longest       = "longest_statement_seconds" // includes statements that are still running
	Connections   = "connections"
	Running       = "running_statements"
)
