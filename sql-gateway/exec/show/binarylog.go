package show

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file implements the SHOW statements for the binary log.

// LogSource gives access to the binary log from a session.
type LogSource interface {
	// Changes returns the log, or nil if there is none.
	Changes() changes.Log
	// LogMoment returns the log position that corresponds to the snapshot of the session's transaction, or to the current time
	// outside a transaction.
	LogMoment(ctx context.Context) (binlog.Moment, error)
	// LogWriter returns the identity of the server that the log events originate from.
	LogWriter() binlog.Source
	// Replicas returns the log readers that have registered as replicas.
	Replicas() []binlog.Replica
}

var logStatusColumns = []string{"File", "#Position", "Binlog_Do_DB", "Binlog_Ignore_DB", "Executed_Gtid_Set"}

// logStatus implements SHOW BINARY LOG STATUS and SHOW MASTER STATUS. It shows the position at which replication continues for a
// dump of the session's snapshot.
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

// binaryLogs implements SHOW BINARY LOGS. As in MySQL, it fails if there is no binary log.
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

// logEventsMax limits the rows of SHOW BINLOG EVENTS, because the result is built in memory.
const logEventsMax = 100_000

// logEvents implements SHOW BINLOG EVENTS. It lists the first log file if the statement names none.
func logEvents(ctx context.Context, q *request, t *Result) error {
	log := q.Changes()
	if log == nil {
		return nil
	}
	_, from := dialect.ShowClauses(q.stmt)
	offset, count := from.Offset, from.Count
	err := binlog.Describe(ctx, log, q.LogWriter(), from.File, from.Position, func(d binlog.Description) bool {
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
		return sqlerr.New(mysql.ErrErrorWhenExecutingCommand, "SHOW BINLOG EVENTS",
			fmt.Sprintf("there are more than %d events: use LIMIT", logEventsMax))
	}
	return err
}

// replicas implements SHOW REPLICAS. It lists only the replicas that read from this gateway.
func replicas(_ context.Context, q *request, t *Result) error {
	source := q.LogWriter().Server
	for _, r := range q.Replicas() {
		t.Add(int64(r.Server), r.Host, int64(r.Port), int64(source), r.UUID)
	}
	return nil
}
