package show

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Statements about the binary log.

// LogSource is the binary log, as the session sees it.
type LogSource interface {
	// Changes is the log; nil: there is none.
	Changes() changes.Log
	// LogMoment is where the log is in the session's transaction.
	LogMoment(ctx context.Context) (binlog.Moment, error)
	// LogWriter is who the events of the log come from.
	LogWriter() binlog.Source
	// Replicas are the readers of the log that have said who they are.
	Replicas() []binlog.Replica
}

var logStatusColumns = []string{"File", "#Position", "Binlog_Do_DB", "Binlog_Ignore_DB", "Executed_Gtid_Set"}

// logStatus is where a copy goes on that is made of what the session reads.
func logStatus(ctx context.Context, q *request, t *Result) error {
	log := q.Changes()
	if log == nil {
		return nil
	}
	at, err := q.LogMoment(ctx)
	if err != nil {
		return err
	}
	t.Add(binlog.FileName(at.File), int64(at.Offset), "", "", binlog.GTIDs(log.UUID(), 1, at.Last))
	return nil
}

// binaryLogs fails without a log, as MySQL does.
func binaryLogs(ctx context.Context, q *request, t *Result) error {
	log := q.Changes()
	if log == nil {
		return sqlerr.New(mysql.ErrNoBinaryLogging)
	}
	files, err := log.Files(ctx)
	for i, f := range files {
		t.Add(binlog.FileName(f.Number), int64(binlog.FileSize(f, i == len(files)-1)), "No")
	}
	return err
}

var logEventColumns = []string{"Log_name", "#Pos", "Event_type", "#Server_id", "#End_log_pos", "Info"}

// logEventsMax bounds a result, which is made in memory.
const logEventsMax = 100_000

// logEvents are those of a file, the first one if none is named.
func logEvents(ctx context.Context, q *request, t *Result) error {
	log := q.Changes()
	if log == nil {
		return nil
	}
	offset, count := limitNumbers(q.stmt.ShowProfileLimit)
	err := binlog.Describe(ctx, log, q.LogWriter(), q.stmt.DBName, uint64(q.stmt.Flag), func(d binlog.Description) bool {
		if offset > 0 {
			offset--
			return true
		}
		if count == 0 || len(t.rows) > logEventsMax {
			return false
		}
		count--
		t.Add(d.File, int64(d.Start), d.Type, int64(d.Server), int64(d.End), d.Info)
		return true
	})
	var refused binlog.Error
	switch {
	case errors.As(err, &refused):
		return sqlerr.New(mysql.ErrErrorWhenExecutingCommand, "SHOW BINLOG EVENTS", refused.Error())
	case len(t.rows) > logEventsMax:
		return sqlerr.New(mysql.ErrErrorWhenExecutingCommand, "SHOW BINLOG EVENTS", fmt.Sprintf("there are more than %d events: use LIMIT", logEventsMax))
	}
	return err
}

// replicas are those that read from this gateway.
func replicas(_ context.Context, q *request, t *Result) error {
	source := q.LogWriter().Server
	for _, r := range q.Replicas() {
		t.Add(int64(r.Server), r.Host, int64(r.Port), int64(source), r.UUID)
	}
	return nil
}
