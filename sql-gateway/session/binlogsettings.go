package session

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// This file implements the variables and statements that manage the binary log.

// fixedBinlogVars describes the format of the binary log. If the log is enabled, these variables can have no other values.
var fixedBinlogVars = map[string]string{
	"binlog_checksum": "CRC32", "binlog_format": "ROW", "binlog_row_image": "FULL", "binlog_row_metadata": "FULL",
	"binlog_row_value_options":     "",
	"binlog_rows_query_log_events": "OFF", "binlog_transaction_compression": "OFF", "gtid_next": "AUTOMATIC",
}

// checkLogSetting rejects a variable assignment that would change how the binary log is written.
func (r *replication) checkLogSetting(name, val string) error {
	only, known := fixedBinlogVars[name]
	if r.changes != nil && known && !strings.EqualFold(val, only) {
		return errNotSupported("%s = %s with a binary log", name, val)
	}
	return nil
}

// checkLogBin checks an assignment to sql_log_bin. A transaction is logged whole or not at all, and a gateway of an older release
// would log it regardless.
func (s *Session) checkLogBin(ctx context.Context, val string) error {
	if val == s.vars.At(sysvar.SQLLogBin).Text {
		return nil
	}
	exists, err := changes.Exists(ctx, s.srv.client)
	switch {
	case err != nil || !exists:
		return err
	case s.txn.Inner():
		return errCode(mysql.ErrStoredFunctionPreventsSwitchSQLLogBin)
	case s.txn.Underway():
		return errCode(mysql.ErrInsideTransactionPreventsSwitchSQLLogBin)
	case val == "OFF":
		return s.srv.catalog.CheckGateways(ctx, schema.UnloggedProperty)
	}
	return nil
}

// withLogging applies sql_log_bin to the schema changes under the returned context.
func (s *Session) withLogging(ctx context.Context) context.Context {
	return changes.WithLogging(ctx, s.vars.At(sysvar.SQLLogBin).On)
}

// logVars returns the variables whose values are determined by the binary log.
func logVars(log changes.Log) map[string]string {
	uuid := log.UUID()
	return map[string]string{
		"log_bin": "ON", "log_bin_basename": binlog.BaseName, "binlog_row_metadata": "FULL",
		"gtid_mode": "ON", "enforce_gtid_consistency": "ON",
		"server_uuid": binlog.UUIDText(uuid), "server_id": serverIDOf(uuid),
	}
}

// serverIDOf derives a server_id from the log's UUID. It must be unlikely to collide, because replicas reject a source that has
// their own server_id.
func serverIDOf(uuid [16]byte) string {
	return strconv.FormatUint(uint64(binary.LittleEndian.Uint32(uuid[:])&math.MaxInt32|1), 10)
}

// isLogVar reports whether name is a GTID set variable whose value is read from the binary log.
func (r *replication) isLogVar(name string) bool {
	return r.changes != nil && (name == "gtid_executed" || name == "gtid_purged")
}

// logVar returns the value of gtid_purged or gtid_executed. gtid_executed is consistent with the session's snapshot.
func (src source) logVar(ctx context.Context, name string) (_ string, err error) {
	defer func() {
		if stalled, ok := errors.AsType[*changes.StalledError](err); ok {
			stalled.Cause = "" // every user may read these variables
		}
	}()
	log := src.Changes()
	if name == "gtid_purged" {
		state, err := log.State(ctx)
		return binlog.GTIDs(log.UUID(), 1, state.Oldest-1), err
	}
	at, err := src.LogMoment(ctx)
	return binlog.GTIDs(log.UUID(), 1, at.Last), err
}

// purgeLogs runs PURGE BINARY LOGS.
func (e command) purgeLogs(stmt *dialect.PurgeLogsStmt) error {
	release, err := e.shareInstanceForPurge()
	if err != nil {
		return err
	}
	defer release()
	log := e.s.srv.replication.changes
	if log == nil {
		return errCode(mysql.ErrNoBinaryLogging)
	}
	if !stmt.Before {
		name, _, err := evaluator(e).valueText(stmt.Bound)
		if err != nil {
			return err
		}
		return e.purgeTo(log, name)
	}
	before, err := evaluator(e).timestamp(stmt.Bound)
	if err != nil {
		return err
	}
	files, err := log.Files(e.ctx)
	if err != nil || len(files) == 0 {
		return err
	}
	// A file is entirely older than the given time if the next file began at or before that time.
	keep := files[0].Number
	for _, f := range files[1:] {
		if f.CommitTS != 0 && f.CommitTS <= before {
			keep = f.Number
		}
	}
	return log.Purge(e.ctx, keep)
}

func (e command) purgeTo(log changes.Log, name string) error {
	files, err := log.Files(e.ctx)
	if err != nil {
		return err
	}
	number, ok := binlog.FileNumber(name)
	if !ok || !slices.ContainsFunc(files, func(f changes.File) bool { return f.Number == number }) {
		return errCode(mysql.ErrUnknownTargetBinlog)
	}
	return log.Purge(e.ctx, number)
}

// rotateLog runs FLUSH LOGS and FLUSH BINARY LOGS. It does nothing without a binary log, because the other logs are not buffered.
func (e command) rotateLog(stmt *ast.FlushStmt) error {
	log := e.s.srv.replication.changes
	if log == nil || stmt.LogType != ast.LogTypeDefault && stmt.LogType != ast.LogTypeBinary {
		return nil
	}
	return log.Rotate(e.ctx)
}
