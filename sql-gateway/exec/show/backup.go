package show

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// BackupResult returns an empty result with TiDB's columns for BACKUP or RESTORE.
func BackupResult(kind ast.BRIEKind) *Result {
	switch kind {
	case ast.BRIEKindBackup:
		return NewResult("Destination", "#Size", "#BackupTS", "@Queue Time", "@Execution Time")
	case ast.BRIEKindRestore:
		return NewResult("Destination", "#Size", "#BackupTS", "#Cluster TS", "@Queue Time", "@Execution Time")
	default:
		return NewResult()
	}
}

var backupScheduleColumns = []string{
	"Name", "Destination", "State", "Earliest_restorable", "Latest_restorable", "Last_full", "Next_full", "Owner", "Error", "Options",
}

// backupSchedules has the times in UTC and with their zone, because scree restore and RESTORE have different default zones. The
// restorable times are rounded inwards.
func backupSchedules(ctx context.Context, q *request, t *Result) error {
	all, now, err := q.BackupSchedules(ctx)
	for _, s := range all {
		var owner any
		if s.Expires > now {
			owner = s.Owner
		}
		options := fmt.Sprintf("FULL EVERY %s LOG EVERY %s RETENTION %s HOLD %s", dialect.FormatDuration(s.FullEvery),
			dialect.FormatDuration(s.LogEvery), dialect.FormatDuration(s.Retention), dialect.FormatDuration(s.Hold))
		if s.RateLimit > 0 {
			options += fmt.Sprintf(" RATE_LIMIT = %d MB/SECOND", s.RateLimit>>20)
		}
		if s.KeyFile != "" {
			options += " ENCRYPTION_KEYFILE = " + syntax.Quote(s.KeyFile, 0)
		}
		t.Add(s.Name, objectstore.Redact(s.Location), s.State(now), utcTime(s.Earliest, time.Millisecond), utcTime(s.Latest(), 0),
			utcTime(s.LastFull, 0), utcTime(s.NextFull(), 0), owner, cmp.Or(s.LogError, s.FullError), options)
	}
	return err
}

// utcTime returns the time of ts plus offset, truncated to milliseconds, or NULL if ts is zero.
func utcTime(ts uint64, offset time.Duration) any {
	if ts == 0 {
		return nil
	}
	return tso.Time(ts).Add(offset).UTC().Format("2006-01-02T15:04:05.000Z")
}
