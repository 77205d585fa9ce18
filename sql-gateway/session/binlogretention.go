package session

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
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

// BeginLogExpiry reports whether files of the binary log may expire, which LOCK INSTANCE FOR BACKUP at any gateway prevents. If so,
// that statement waits until end is called.
func (s *Server) BeginLogExpiry() (end func(), ok bool) {
	locks := s.catalog.Locks()
	holder := locks.NewHolder(0)
	return func() { locks.Release(holder) }, locks.TryShare(holder, catalog.InstanceID)
}
