package process

import (
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// openAudit opens the gateway's audit log. It returns nil if audit logging is disabled.
func (l *logConfig) openAudit(dataDir string, log *slog.Logger) (*audit.Log, error) {
	if l.AuditFile == "" {
		return nil, nil
	}
	path := l.AuditFile
	if !filepath.IsAbs(path) {
		path = filepath.Join(dataDir, path)
	}
	file, err := insight.OpenLog(insight.LogFile{Path: path, MaxBytes: int64(l.AuditFileSize), Files: l.files})
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	return audit.New(file, func(err error) { log.Error("cannot write the audit log; events are lost", "err", err) }), nil
}
