package session

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// LogSettings returns the retention settings of the binary log: binlog_expire_logs_seconds, max_binlog_size, and MariaDB's
// max_binlog_total_size.
func (s *Server) LogSettings() changes.Settings {
	return changes.Settings{
		FileBytes: uint64(s.globals.Int("max_binlog_size")),
		Expire:    time.Duration(s.globals.Int("binlog_expire_logs_seconds")) * time.Second,
		BytesMax:  uint64(s.globals.Int("max_binlog_total_size")),
	}
}
