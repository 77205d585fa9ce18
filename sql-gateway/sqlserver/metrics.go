package sqlserver

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

var (
	connectionsDesc = prometheus.NewDesc("tidb_server_connections", "Number of connected clients.", nil, nil)
	runningDesc     = prometheus.NewDesc("scree_gateway_running_statements", "Number of running statements.", nil, nil)
	memoryDesc      = prometheus.NewDesc("scree_query_memory_bytes",
		"Memory used by query operators, and its limit.", []string{"type"}, nil)
	queueDesc = prometheus.NewDesc("scree_query_memory_statements",
		"Number of large statements that are waiting for memory, or have been admitted.", []string{"state"}, nil)
	waitedDesc = prometheus.NewDesc("scree_query_memory_wait_seconds_total",
		"Time that statements have waited for memory.", nil, nil)
	retriesDesc = prometheus.NewDesc("scree_query_memory_retries_total",
		"Number of times that a statement was queued again because others held the memory that it needed.", nil, nil)
	timeoutsDesc = prometheus.NewDesc("scree_query_memory_timeouts_total",
		"Number of statements that failed after waiting for memory for scree_memory_wait_timeout.", nil, nil)
	slotsDesc = prometheus.NewDesc("scree_admission_slots",
		"Number of slots for statements that are held, and their current limit.", []string{"type"}, nil)
	admissionDesc = prometheus.NewDesc("scree_admission_waiting_statements",
		"Number of statements that are waiting for a slot or for the memory of their packet.",
		[]string{"resource"}, nil)
	admissionWaitDesc = prometheus.NewDesc("scree_admission_wait_seconds_total",
		"Time that statements have waited for a slot or for the memory of their packet.",
		[]string{"resource"}, nil)
	uptimeDesc = prometheus.NewDesc("scree_gateway_start_time_seconds",
		"Start time of the gateway in seconds since the Unix epoch.", nil, nil)
	restorableDesc = prometheus.NewDesc("scree_backup_restorable_time_seconds",
		"Latest time that the backups of a schedule can restore, in seconds since the Unix epoch; 0 before its first full backup.",
		[]string{"schedule"}, nil)
	logIntervalDesc = prometheus.NewDesc("scree_backup_log_interval_seconds",
		"Interval at which a backup schedule writes its log.", []string{"schedule"}, nil)
	backupFailingDesc = prometheus.NewDesc("scree_backup_failing",
		"1 if the last attempt of a schedule to write its log, take a full backup or delete expired backups has failed.",
		[]string{"schedule"}, nil)
	replicationDelayDesc = prometheus.NewDesc("scree_replication_delay_seconds",
		"Time for which a replication channel may lack its source's transactions. It keeps growing while the channel is not connected.",
		[]string{"channel"}, nil)
	replicatingDesc = prometheus.NewDesc("scree_replication_connected",
		"1 if a replication channel reads the log of its source, and 0 if it is stopped or cannot connect.", []string{"channel"}, nil)
)

var _ prometheus.Collector = (*Server)(nil)

// Describe implements prometheus.Collector.
func (s *Server) Describe(ch chan<- *prometheus.Desc) {
	s.gw.Insight.Describe(ch)
	for _, d := range []*prometheus.Desc{
		connectionsDesc, runningDesc, memoryDesc, queueDesc, waitedDesc, retriesDesc, timeoutsDesc, uptimeDesc,
		slotsDesc, admissionDesc, admissionWaitDesc, restorableDesc, logIntervalDesc, backupFailingDesc,
		replicationDelayDesc, replicatingDesc,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (s *Server) Collect(ch chan<- prometheus.Metric) {
	s.gw.Insight.Collect(ch)
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	connected, running := s.gw.Connections.Load()
	gauge(connectionsDesc, float64(connected))
	gauge(runningDesc, float64(running))
	gauge(memoryDesc, float64(s.cfg.Memory.Used()), "used")
	gauge(memoryDesc, float64(s.cfg.Memory.Limit()), "limit")
	queue := s.gw.Admission.Stats()
	gauge(queueDesc, float64(queue.Waiting), "waiting")
	gauge(queueDesc, float64(queue.Admitted), "admitted")
	ch <- prometheus.MustNewConstMetric(waitedDesc, prometheus.CounterValue, queue.Waited.Seconds())
	ch <- prometheus.MustNewConstMetric(retriesDesc, prometheus.CounterValue, float64(queue.Retries))
	ch <- prometheus.MustNewConstMetric(timeoutsDesc, prometheus.CounterValue, float64(queue.Timeouts))
	slots, packets := s.gw.Slots.Stats(), s.gw.Packets.Stats()
	gauge(slotsDesc, float64(slots.Held), "held")
	gauge(slotsDesc, float64(slots.Limit), "limit")
	gauge(admissionDesc, float64(slots.Waiting), "slot")
	gauge(admissionDesc, float64(packets.Waiting), "packet")
	ch <- prometheus.MustNewConstMetric(admissionWaitDesc, prometheus.CounterValue, slots.Waited.Seconds(), "slot")
	ch <- prometheus.MustNewConstMetric(admissionWaitDesc, prometheus.CounterValue, packets.Waited.Seconds(), "packet")
	gauge(uptimeDesc, float64(s.gw.Started.Unix()))
	for _, schedule := range s.jobs.BackupSchedules() {
		failing := 0.0
		if schedule.Failing() {
			failing = 1
		}
		gauge(restorableDesc, float64(tso.Time(schedule.Latest()).Unix()), schedule.Name)
		gauge(logIntervalDesc, schedule.LogEvery.Seconds(), schedule.Name)
		gauge(backupFailingDesc, failing, schedule.Name)
	}
	now := s.gw.Clock.Now()
	for _, c := range s.gw.Channels.Known() {
		connected := 0.0
		if c.IsAlive(now) && c.State.Connected {
			connected = 1
		}
		name := strings.ToValidUTF8(c.Channel.Name, "?")
		gauge(replicatingDesc, connected, name)
		if !c.State.Complete.IsZero() {
			gauge(replicationDelayDesc, max(now.Sub(c.State.Complete).Seconds(), 0), name)
		}
	}
}

// Load returns the server's cumulative statement statistics, the number of connected clients, and the number of those that are
// running a statement.
func (s *Server) Load() (done insight.Load, connected, running int) {
	connected, running = s.gw.Connections.Load()
	return s.gw.Insight.Load(), connected, running
}
