package session

import (
	"context"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/kv/userlock"
	"github.com/scree-db/scree/storage/kvclient"
)

// An attempt has side effects that the rollback of its writes does not undo. The next attempt repeats them, so every kind of retry
// first calls undoSideEffects. A statement that fails keeps them, as in MySQL.

// sideEffectMark is a position among the side effects on a session.
type sideEffectMark struct {
	userLocks userlock.Mark
	undoLog   int
}

func (s *Session) markSideEffects() sideEffectMark {
	return sideEffectMark{s.userLocks.Mark(), len(s.undoLog)}
}

// logUndo records how to undo the running statement, if it belongs to a trigger or function.
func (s *Session) logUndo(undo func(retried *execution) error) {
	if s.txn.Inner() {
		s.undoLog = append(s.undoLog, undo)
	}
}

// OnRetry implements ddl.Session.
func (c schemaChange) OnRetry(undo func(context.Context) error) {
	c.s.logUndo(func(retried *execution) error { return undo(retried.ctx) })
}

// programVariables are the system variables that runAs and runNested restore when a stored program ends.
var programVariables = []string{
	"sql_mode", "character_set_client", "character_set_connection", "collation_connection", "last_insert_id", "identity",
}

// logVariable precedes the change of a session's system variable.
func (s *Session) logVariable(name string) {
	if old := s.vars.Text(name); !slices.Contains(programVariables, name) {
		s.logUndo(func(retried *execution) error { return setTarget{e: retried}.Apply(name, old) })
	}
}

// undoSideEffects undoes the side effects since a mark. If it fails, the statement must end with that error.
//
// The release of an earlier user-level lock cannot be undone, because another connection may have taken it. With range locks,
// that fails with the error that applications retry.
func (e *execution) undoSideEffects(m sideEffectMark) error {
	s := e.s
	if !s.userLocks.CanReturnTo(m.userLocks) && s.txn.UsesRangeLocks() {
		return &kvclient.SerializationError{}
	}
	e.releaseUserLocks(s.userLocks.TakeSince(m.userLocks))
	for i := len(s.undoLog) - 1; i >= m.undoLog; i-- {
		err := s.undoLog[i](e)
		if s.undoLog = s.undoLog[:i]; err != nil { // this also drops what the undo itself has logged
			return err
		}
	}
	return nil
}

// releaseUserLocks releases acquisitions of a failed attempt, even if the statement has been cancelled.
func (e *execution) releaseUserLocks(names []datum.Datum) {
	s := e.s
	for _, name := range names {
		if _, err := s.gw.UserLocks.Of(s.gw.Peers.Member, s.id).Release(e.ctx, name); err != nil {
			s.gw.Log.Warn("cannot release the user-level lock of a failed attempt", "connection", s.id, "err", err)
		}
	}
}
