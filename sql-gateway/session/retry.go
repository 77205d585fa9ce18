package session

import (
	"errors"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Autocommit DML is retried after a conflict, with exponential backoff.
const (
	attemptsMax = 10
	retryPause  = 2 * time.Millisecond
)

// isRerunnable reports whether the statement is DML that may be retried. LOAD DATA may not, because the client sends the file only
// once. Neither may a statement of a multi-statement transaction, because a deadlock aborts that transaction and loses the work of
// its earlier statements.
func (e *execution) isRerunnable() bool {
	_, once := e.node.(*ast.LoadDataStmt)
	return e.effect == effect.WritesRows && !once && !e.s.txn.MultiStatement()
}

// canRerun is isRerunnable after an attempt. A bulk write that tidb_dml_type requested is not retried once it has flushed rows,
// because they might not fit in the memory of the next attempt, which is pessimistic.
func (e *execution) canRerun() bool {
	flushed := e.reads.Mode == transaction.Bulk && e.txn != nil && e.txn.Flushed()
	return e.rerunnable && !flushed
}

// retry reports whether the statement should be retried after this attempt ended with err. If so, it first backs off.
func (e *execution) retry(err error) bool {
	if err == nil || e.attempt == attemptsMax || !e.canRerun() || !clienterr.IsRetryable(err) {
		return false
	}
	defer waits.Enter(e.ctx, waits.Backoff).Leave()
	return clock.Sleep(e.ctx, retryPause<<min(e.attempt, 6)) == nil
}

// allowReoptimization lets a query stop for a better plan, once. Its rows must go straight to the client, so that it cannot stop
// after this attempt has ended.
func (e *execution) allowReoptimization() {
	if e.effect != effect.WritesRows && e.m.underestimate == nil && !e.retainsRows() {
		e.reads.Irreversible = &e.admission.irreversible
	}
}

// reoptimizes reports whether err has stopped this attempt for a better plan. If so, it prepares the next attempt.
func (e *execution) reoptimizes(err error) bool {
	if err == nil || !e.reads.CanRestart() {
		return false
	}
	e.m.underestimate, _ = errors.AsType[*logical.UnderestimateError](err)
	return e.m.underestimate != nil
}

// resetForRetry reverts what a failed attempt has changed in the session.
func (e *execution) resetForRetry() error {
	e.s.warnings = nil
	e.undoAssignments()
	return e.undoSideEffects(e.firstSideEffect)
}
