package session

import (
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// statementStats records the statement statistics of a gateway. It is safe for concurrent use.
type statementStats struct {
	started   time.Time
	insight   *insight.Recorder // statement summaries, metrics and the slow log
	tables    insight.TableUsage
	queries   atomic.Uint64
	deadlocks deadlockHistory
	redact    atomic.Bool // tidb_redact_log: logs show ? in place of literals
}

// newStatementStats starts recording, and opens the slow log.
func newStatementStats(cfg Config) (*statementStats, error) {
	st := &statementStats{started: time.Now()}
	var err error
	st.insight, err = insight.New(insight.Options{
		SlowLog: cfg.SlowLog, SlowAfter: cfg.SlowAfter,
		Failed: func(err error) { cfg.Logger.Warn("cannot write the slow log", "err", err) },
	})
	return st, err
}

// loggable returns err for logging, or a placeholder if tidb_redact_log is on. Error texts can contain row values and literals.
func (st *statementStats) loggable(err error) any {
	if st.redact.Load() {
		return "redacted, see tidb_redact_log"
	}
	return err
}

// applyVariable applies a change of a global variable that controls recording. Aliases need no case, because they are linked to
// these variables.
func (st *statementStats) applyVariable(globals *sysvar.Globals, name, val string) {
	switch name {
	case "long_query_time":
		if d, err := sysvar.ParseSeconds(val); err == nil { // SET has validated the value
			st.insight.SetSlowAfter(d)
		}
	case "slow_query_log":
		st.insight.LogSlow(val == "ON")
	case "tidb_redact_log":
		st.redact.Store(val == "ON")
	case "tidb_enable_stmt_summary":
		st.insight.Summarise(val == "ON")
	case "tidb_stmt_summary_max_stmt_count", "tidb_stmt_summary_max_sql_length":
		st.insight.LimitSummary(globals.Int("tidb_stmt_summary_max_stmt_count"), globals.Int("tidb_stmt_summary_max_sql_length"))
	}
}
