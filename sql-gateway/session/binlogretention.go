package session

import (
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// LogSettings returns the retention settings of the binary log.
func (s *Server) LogSettings() changes.Settings { return binlog.Retention(s.globals) }

// BeginLogExpiry reports whether files of the binary log may expire, which LOCK INSTANCE FOR BACKUP at any gateway prevents. If so,
// that statement waits until end is called.
func (s *Server) BeginLogExpiry() (end func(), ok bool) {
	return (&tablelock.Instance{Catalog: s.catalog}).TryShare()
}
