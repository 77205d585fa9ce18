package session

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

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
