package session

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

var (
	connectionsDesc = prometheus.NewDesc("tidb_server_connections", "Clients that are connected.", nil, nil)
	runningDesc     = prometheus.NewDesc("scree_gateway_running_statements", "Statements under way.", nil, nil)
	memoryDesc      = prometheus.NewDesc("scree_query_memory_bytes", "Memory that operators hold, and what they may hold.", []string{"type"}, nil)
	uptimeDesc      = prometheus.NewDesc("scree_gateway_start_time_seconds", "When the gateway started, in seconds since 1970.", nil, nil)
)

var _ prometheus.Collector = (*Server)(nil)

// Describe implements prometheus.Collector.
func (s *Server) Describe(ch chan<- *prometheus.Desc) {
	s.insight.Describe(ch)
	for _, d := range []*prometheus.Desc{connectionsDesc, runningDesc, memoryDesc, uptimeDesc} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (s *Server) Collect(ch chan<- prometheus.Metric) {
	s.insight.Collect(ch)
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	connected, running := s.load()
	gauge(connectionsDesc, float64(connected))
	gauge(runningDesc, float64(running))
	gauge(memoryDesc, float64(s.cfg.Memory.Used()), "used")
	gauge(memoryDesc, float64(s.cfg.Memory.Limit()), "limit")
	gauge(uptimeDesc, float64(s.started.Unix()))
}

// load is the number of connections, and of those that run a statement.
func (s *Server) load() (connected, running int) {
	sessions := s.all()
	for _, ses := range sessions {
		if ses.process.busy() {
			running++
		}
	}
	return len(sessions), running
}

// Load is what the server has executed so far, and how many clients are connected and run a statement now.
func (s *Server) Load() (done insight.Load, connected, running int) {
	connected, running = s.load()
	return s.insight.Load(), connected, running
}

// openInsight starts to record what is executed.
func openInsight(cfg Config) (*insight.Recorder, error) {
	return insight.New(insight.Options{
		SlowLog: cfg.SlowLog, SlowAfter: cfg.SlowAfter,
		Failed: func(err error) { cfg.Logger.Warn("cannot write the slow log", "err", err) },
	})
}

// loggable is an error as the log may have it: its text can have values of rows and literals.
func (s *Server) loggable(err error) any {
	if s.redact.Load() {
		return "left out, see tidb_redact_log"
	}
	return err
}

// setInsight lets global variables take effect on what is recorded. Their other names are linked with them.
func (s *Server) setInsight(name, val string) {
	switch name {
	case "long_query_time":
		if d, err := sysvar.ParseSeconds(val); err == nil { // was checked
			s.insight.SetSlowAfter(d)
		}
	case "slow_query_log":
		s.insight.LogSlow(val == "ON")
	case "tidb_redact_log":
		s.redact.Store(val == "ON")
	case "tidb_enable_stmt_summary":
		s.insight.Summarise(val == "ON")
	case "tidb_stmt_summary_max_stmt_count", "tidb_stmt_summary_max_sql_length":
		s.insight.LimitSummary(s.globals.Int("tidb_stmt_summary_max_stmt_count"), s.globals.Int("tidb_stmt_summary_max_sql_length"))
	}
}
