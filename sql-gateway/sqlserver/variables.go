package sqlserver

import (
	"context"
	"maps"
	"net"
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
)

// fixedVars are the variables whose values are this server's alone.
func (s *Server) fixedVars() map[string]string {
	host, err := os.Hostname()
	if err != nil {
		host = "localhost"
	}
	zone, _ := time.Now().Zone()
	vars := map[string]string{
		"hostname": host, "datadir": s.cfg.DataDir, "system_time_zone": zone,
		"version_compile_os": runtime.GOOS, "version_compile_machine": runtime.GOARCH, "server_id": "1", "version": s.Version(),
		"max_connections": strconv.Itoa(s.cfg.ConnectionsMax), "slow_query_log_file": s.cfg.SlowLog.Path,
		"slow_query_log": sysvar.OnOff(s.cfg.SlowLog.Path != ""), "tidb_enable_slow_log": sysvar.OnOff(s.cfg.SlowLog.Path != ""),
		"long_query_time":         sysvar.FormatSeconds(s.gw.Insight.SlowAfter()),
		"tidb_slow_log_threshold": strconv.FormatInt(s.gw.Insight.SlowAfter().Milliseconds(), 10),
	}
	if limit := s.cfg.Memory.Limit(); limit > sysvar.MemQuotaDefault {
		vars["tidb_mem_quota_query"] = strconv.FormatInt(limit, 10)
	}
	if s.cfg.Files != nil {
		vars["secure_file_priv"] = s.cfg.Files.Dir()
	}
	s.describeTLS(vars)
	if s.cfg.Changes != nil {
		maps.Copy(vars, binlog.Variables(s.cfg.Changes))
	}
	if addr, ok := s.listeners.main.Addr().(*net.TCPAddr); ok {
		vars["port"] = strconv.Itoa(addr.Port)
	}
	if s.cfg.Socket != nil {
		vars["socket"] = s.cfg.Socket.Addr().String()
	}
	return vars
}

// checkGlobal rejects values of global variables that this server cannot support. For example, require_secure_transport without TLS
// would lock out all clients.
func (s *Server) checkGlobal(ctx context.Context, name, val string) error {
	if err := s.checkTLSSetting(name, val); err != nil {
		return err
	}
	switch name {
	case "init_connect":
		return session.CheckInitConnect(val)
	case "gtid_purged":
		if replica.CheckGTIDs(val) != nil {
			return sysvar.WrongValue(name, val)
		}
	}
	return binlog.CheckSetting(s.cfg.Changes, name, val)
}

// applyVariable applies a change of a global variable that controls recording. Aliases need no case, because they are linked to
// these variables.
func (s *Server) applyVariable(name, val string) {
	switch name {
	case "long_query_time":
		if d, err := sysvar.ParseSeconds(val); err == nil { // SET has validated the value
			s.gw.Insight.SetSlowAfter(d)
		}
	case "slow_query_log":
		s.gw.Insight.LogSlow(val == "ON")
	case "tidb_redact_log":
		s.gw.Redact.Store(val == "ON")
	case "tidb_enable_stmt_summary":
		s.gw.Insight.Summarise(val == "ON")
	case "tidb_stmt_summary_max_stmt_count", "tidb_stmt_summary_max_sql_length":
		s.gw.Insight.LimitSummary(
			s.gw.Globals.Int("tidb_stmt_summary_max_stmt_count"), s.gw.Globals.Int("tidb_stmt_summary_max_sql_length"))
	}
}
