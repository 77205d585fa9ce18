package session

import (
	"context"
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// This file implements the variables and statements that manage the binary log.

// checkLogBin checks an assignment to sql_log_bin. A transaction is logged whole or not at all.
func (s *Session) checkLogBin(ctx context.Context, val string) error {
	if val == s.vars.At(sysvar.SQLLogBin).Text {
		return nil
	}
	exists, err := changes.Exists(ctx, s.gw.Client)
	switch {
	case err != nil || !exists:
		return err
	case s.txn.Inner():
		return mysql.NewErr(mysql.ErrStoredFunctionPreventsSwitchSQLLogBin)
	case s.txn.Underway():
		return mysql.NewErr(mysql.ErrInsideTransactionPreventsSwitchSQLLogBin)
	}
	return nil
}

// withLogging applies sql_log_bin to the schema changes under the returned context.
func (s *Session) withLogging(ctx context.Context) context.Context {
	return changes.WithLogging(ctx, s.vars.At(sysvar.SQLLogBin).On)
}

// isLogVar reports whether name is a GTID set variable whose value is read from the binary log.
func (g *Gateway) isLogVar(name string) bool {
	return g.Changes != nil && (name == "gtid_executed" || name == "gtid_purged")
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
	release, err := e.s.instanceLock.ShareForPurge(e.ctx)
	if err != nil {
		return err
	}
	defer release()
	log := e.s.gw.Changes
	if log == nil {
		return mysql.NewErr(mysql.ErrNoBinaryLogging)
	}
	if !stmt.Before {
		name, _, err := evaluator(e).valueText(stmt.Bound)
		if err != nil {
			return err
		}
		return binlog.PurgeTo(e.ctx, log, name)
	}
	before, err := evaluator(e).timestamp(stmt.Bound)
	if err != nil {
		return err
	}
	return binlog.PurgeBefore(e.ctx, log, before)
}

// rotateLog runs FLUSH LOGS and FLUSH BINARY LOGS. It does nothing without a binary log, because the other logs are not buffered.
func (e command) rotateLog(stmt *ast.FlushStmt) error {
	log := e.s.gw.Changes
	if log == nil || stmt.LogType != ast.LogTypeDefault && stmt.LogType != ast.LogTypeBinary {
		return nil
	}
	return log.Rotate(e.ctx)
}

// Changes implements show.Source. Although max_execution_time otherwise applies only to queries, it bounds the wait of any
// statement for the log's writer.
func (src source) Changes() changes.Log {
	s := src.e.s
	log, limit := s.gw.Changes, time.Duration(s.vars.At(sysvar.MaxExecutionTime).Int)*time.Millisecond
	if log == nil || limit == 0 {
		return log
	}
	return timedLog{log, limit}
}

// timedLog is a log whose State waits for a limited time.
type timedLog struct {
	changes.Log
	limit time.Duration
}

// State implements changes.Log.
func (l timedLog) State(ctx context.Context) (changes.State, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, l.limit, sqlerr.ErrTimeout)
	defer cancel()
	state, err := l.Log.State(ctx)
	if e := clienterr.Interrupted(ctx, err); e != nil {
		return state, e
	}
	return state, err
}
