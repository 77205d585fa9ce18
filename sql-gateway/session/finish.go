package session

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// deliver takes the rows of a result to where they belong, while the transaction that they are read in is open.
func (e *execution) deliver(res *result) error {
	switch {
	case e.into != nil:
		return e.assignRow(res)
	case e.statement.rows != nil:
		return e.statement.rows(res)
	}
	return e.send(res)
}

// answer ends an attempt that has succeeded so far. A statement that is a transaction by itself is committed before its client is told.
func (e *execution) answer(res *result) error {
	s := e.s
	e.collectWarnings()
	e.txn.EndStatement()
	if !s.txn.MultiStatement() {
		if err := s.txn.Commit(e.ctx); err != nil {
			return err
		}
		if !usesNoTransaction(e.node) {
			s.txn.EndNext()
		}
	}
	if e.lastInsertID != nil {
		s.diagnostics.lastInsertID = *e.lastInsertID
	}
	if res.rows == nil {
		s.rowCount = int64(res.ok.Affected)
		res.ok.Warnings = s.warningCount()
		e.w.OK(res.ok)
	}
	return nil
}

// usesNoTransaction reports whether what SET TRANSACTION has said is for a statement after this one.
func usesNoTransaction(n ast.Node) bool {
	switch stmt := n.(type) {
	case *ast.SetStmt:
		return true
	case *ast.SelectStmt:
		return stmt.From == nil
	}
	return false
}

// send sends a result. The first batch is there before the head of the result goes out, so that most errors come in its place.
func (e *execution) send(res *result) (err error) {
	defer func() { err = errors.Join(err, res.rows.Close()) }()
	b, err := res.rows.Next(e.ctx)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := e.w.Columns(res.columns); err != nil {
		return err
	}
	for ; err == nil; b, err = res.rows.Next(e.ctx) {
		if err := e.w.Rows(b); err != nil {
			return err
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	if !e.keepsWarnings() { // nor what else the statement before has left
		e.s.foundRows = res.plan.found(e.w.Sent)
	}
	e.s.rowCount = -1
	e.m.rows = e.w.Sent
	e.collectWarnings()
	return e.w.End(e.s.warningCount())
}

// undo ends an attempt that has failed with err: the statement's own writes are undone, and outside of a transaction so is everything.
func (e *execution) undo(err error) error {
	e.collectWarnings()
	e.txn.EndStatement()
	txn := e.s.txn
	switch {
	case !txn.Underway():
		txn.Rollback()
	case e.txn != nil && e.txn == txn.Current():
		e.txn.RollbackTo(e.undoTo)
	}
	return err
}

// collectWarnings takes over what evaluation warned of, here and on the stores.
func (e *execution) collectWarnings() {
	e.remote.Lock()
	defer e.remote.Unlock()
	for _, w := range slices.Concat(e.remote.list, e.warnings.List) {
		e.s.warn("Warning", uint16(w.Code), w.Msg)
	}
	e.remote.list, e.warnings.List = nil, nil
}

// finish ends a statement after its last attempt: its error becomes what the client sees, and what it took is recorded.
func (s *Session) finish(ctx context.Context, st *statement, m *measurement, err error) error {
	if err != nil {
		err = s.report(ctx, err)
	}
	s.cachedPlan = m.cached
	s.endGoverned(m)
	s.record(ctx, st, m, err)
	s.process.end()
	return err
}

// report notes an error for SHOW WARNINGS and the log, and gives it MySQL's code.
func (s *Session) report(ctx context.Context, err error) error {
	s.rowCount = -1
	e := toSQLError(ctx, err)
	s.warn("Error", e.Code, e.Message)
	s.srv.log.Log(ctx, failureLevel(e), "statement failed", "connection", s.id, "code", e.Code, "err", s.srv.stats.loggable(err))
	if bug := new(executor.PanicError); errors.As(err, &bug) {
		s.srv.log.Error("panic in a statement", "connection", s.id, "stack", string(bug.Stack))
	}
	if isUndetermined(err) {
		return errors.Join(wire.ErrNoAnswer, err)
	}
	// The cause stays in the chain: the protocol tells failures of the stream by it.
	return errors.Join(e, err)
}
