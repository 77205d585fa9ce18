package session

import (
	"maps"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
)

// restartPoint is the state from which a statement has begun to lock rows, and to which a conflict returns it. Only that part of
// the statement runs again, so the effects of earlier parts must stay: SET, DO and CALL evaluate their expressions one by one.
type restartPoint struct {
	warnings     expr.Warnings
	lastInsertID *uint64
	sideEffects  sideEffectMark
	// resumes is set if an earlier part has run a function or assigned a variable. Only then are the other fields set.
	resumes  bool
	writes   transaction.Mark
	userVars map[string]namedVar
}

// setRestartPoint returns the transaction's savepoint at that point.
func (e *execution) setRestartPoint() (savepoint int) {
	p := &e.restart
	*p = restartPoint{warnings: e.warnings, lastInsertID: e.lastInsertID, sideEffects: e.s.markSideEffects()}
	if e.savedUserVars == nil {
		return e.undoTo
	}
	p.resumes, p.writes, p.userVars = true, e.txn.Mark(), maps.Clone(e.s.userVars)
	return e.txn.Savepoint()
}

// Restart implements transaction.Session.
func (e *execution) Restart(keepUserLocks bool) error {
	p := &e.restart
	if p.resumes {
		e.s.txn.RollbackToMark(p.writes)
		e.s.userVars = maps.Clone(p.userVars)
	} else {
		e.s.txn.RollbackToMark(e.beforeNested)
		e.beforeNested = transaction.Mark{}
		e.undoAssignments()
	}
	e.autoIncRunsUsed = 0
	list := p.warnings.List
	e.warnings.List, e.warnings.Count, e.lastInsertID = list[:len(list):len(list)], p.warnings.Count, p.lastInsertID
	if keepUserLocks {
		e.s.userLocks.ReserveSince(p.sideEffects.userLocks)
	}
	return e.undoSideEffects(p.sideEffects)
}
