package session

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// deliver passes the rows of a result to their destination: user variables, files, the statement's row sink or the client. It runs
// while the transaction that reads the rows is still open. The client gets the rows of a RETURNING clause from commitAndReply.
func (e *execution) deliver(res *result) error {
	if err := e.holdBack(res); err != nil {
		return err
	}
	switch {
	case e.into != nil:
		return e.assignRow(res)
	case e.exports != nil:
		return e.export(res)
	case e.statement.rowSink != nil:
		e.admission.markIrreversible()
		return e.statement.rowSink(res)
	case e.returning != nil:
		return nil
	}
	return e.send(res)
}

// commitAndReply completes a successful attempt. An autocommit statement commits before the client receives its OK packet or the
// rows of its RETURNING clause.
func (e *execution) commitAndReply(res *result) error {
	s := e.s
	e.collectLastWarnings()
	e.txn.EndStatement()
	if !s.txn.MultiStatement() {
		if err := s.txn.Commit(e.ctx); err != nil {
			e.m.affected = 0
			return e.discardReturning(err)
		}
		if !effect.UsesNoTransaction(e.node) || e.usesStoredTable() {
			s.txn.EndNext()
		}
	}
	if e.lastInsertID != nil {
		s.diagnostics.lastInsertID = *e.lastInsertID
	}
	switch {
	case res.rows == nil:
		s.rowCount = int64(res.ok.Affected)
		res.ok.Warnings = s.warningCount()
		e.w.OK(res.ok)
	case e.returning != nil:
		return e.send(res)
	}
	return nil
}

// discardReturning releases the rows of a RETURNING clause after the attempt has failed with err, and returns err.
func (e *execution) discardReturning(err error) error {
	if closeErr := e.returning.Close(); closeErr != nil {
		return errors.Join(err, closeErr)
	}
	return err
}

// send writes a result set to the client. It reads the first batch before it sends the column definitions, so that most errors
// replace the result set instead of interrupting it.
func (e *execution) send(res *result) (err error) {
	defer func() { err = errors.Join(err, res.rows.Close()) }()
	b, err := e.nextToSend(res)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := e.confirmLease(); err != nil {
		return err
	}
	e.admission.markIrreversible()
	if err := e.w.Columns(res.columns); err != nil {
		return err
	}
	for ; err == nil; b, err = e.nextToSend(res) {
		e.admission.setPaused(true)
		span := e.enterSending(b)
		err := e.w.Rows(b)
		span.Leave()
		if e.admission.setPaused(false); err != nil {
			return err
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	if err := e.confirmLease(); err != nil {
		return err
	}
	if !e.keepsWarnings() && e.returning == nil { // such statements preserve FOUND_ROWS()
		e.s.foundRows = res.plan.foundRows(e.w.Sent)
	}
	e.s.rowCount = -1
	e.m.rows = e.w.Sent
	e.collectLastWarnings()
	return e.w.End(e.s.warningCount())
}

// nextToSend returns the next batch of a result. It charges wide rows, which a slow client may hold for long.
func (e *execution) nextToSend(res *result) (column.Batch, error) {
	b, err := res.rows.Next(e.ctx)
	if err != nil || e.returning != nil { // those rows may be committed already
		return b, err
	}
	if bytes := int(column.Size(b)); bytes > b.Rows*expr.WideRow {
		err = e.expr.Buffers.CoverRows(bytes)
	}
	return b, err
}

// confirmLease checks that the rows of a result were read under the session's locks. Those of a RETURNING clause may be committed
// already, and have been checked before.
func (e *execution) confirmLease() error {
	if e.returning != nil {
		return nil
	}
	return e.s.txn.ConfirmLease(e.ctx)
}

// undo ends an attempt that failed with err, and returns err. Inside a multi-statement transaction it rolls back the statement's
// writes. Otherwise it rolls back the whole transaction.
func (e *execution) undo(err error) error {
	e.collectWarnings()
	e.txn.EndStatement()
	txn := e.s.txn
	txn.RollbackToMark(e.beforeNested)
	switch {
	case !txn.Underway(), transaction.Aborts(err) && !txn.Inner():
		txn.Rollback()
	case e.txn != nil && e.txn == txn.Current():
		e.txn.RollbackTo(e.undoTo)
	}
	return e.discardReturning(err)
}

// collectWarnings moves the evaluation warnings from the gateway and the stores to the session's diagnostics.
func (e *execution) collectWarnings() {
	for _, w := range slices.Concat(e.reads.TakeWarnings(), e.warnings.List) {
		if e.inProgram {
			e.s.warnInProgram(w, e.expr.Assigns)
		} else {
			e.s.warn("Warning", uint16(w.Code), w.Msg)
		}
	}
	e.warnings.List = nil
}

// collectLastWarnings is collectWarnings at the end of a statement.
func (e *execution) collectLastWarnings() {
	if e.collectWarnings(); e.inProgram || len(e.s.programs.enclosing) > 0 {
		return
	}
	for _, w := range e.s.programs.lasting {
		if !hasWarning(e.s.warnings, w) {
			e.s.warn(w.Level, w.Code, w.Message)
		}
	}
}

// finish ends a statement after its last attempt. It records the statement's statistics and returns the error for the client.
func (s *Session) finish(ctx context.Context, st *statement, m *measurement, err error) error {
	if err != nil {
		if s.blocksRename != nil && clienterr.Code(ctx, err) == mysql.ErrLockDeadlock {
			s.txn.Rollback()
		}
		err = s.report(ctx, err)
	}
	s.blocksRename = nil
	s.cachedPlan, s.boundPlan, s.programs.lasting = m.cached, m.outline != nil, nil
	s.endGoverned(m)
	s.record(ctx, st, m, err)
	s.admitted.ReleaseSlot()
	s.queuedFor = 0
	if _, commit := st.node.(*ast.CommitStmt); commit && err == nil { // its secondary keys use the client's context
		s.process.KeepContext()
	}
	s.process.End()
	return err
}

// report records err for SHOW WARNINGS, logs it, and returns it joined with the corresponding MySQL error.
func (s *Session) report(ctx context.Context, err error) error {
	s.rowCount = -1
	e := clienterr.Of(ctx, err)
	s.warn("Error", e.Code, e.Message)
	s.gw.Log.Log(ctx, clienterr.LogLevel(e), "statement failed", "connection", s.id, "code", e.Code, "err", err)
	if bug := new(executor.PanicError); errors.As(err, &bug) {
		s.gw.Log.Error("panic in a statement", "connection", s.id, "stack", string(bug.Stack))
	}
	// As in MySQL, a connection loses its named locks and table locks only by ending.
	if kvutil.IsUndetermined(err) || errors.Is(err, liveness.ErrEnded) && s.hasLocks() {
		return errors.Join(wire.ErrNoAnswer, err)
	}
	// Keep the cause in the chain: package wire uses it to detect a broken connection.
	return errors.Join(e, err)
}

// assignRow replaces send for SELECT ... INTO. It assigns the single row to user variables, and the client receives an OK packet.
// As in MySQL, a second row raises an error after the first has been assigned.
func (e *execution) assignRow(res *result) (err error) {
	rows := res.rows
	res.rows = nil
	defer func() { err = errors.Join(err, rows.Close()) }()
	if len(res.columns) != len(e.into) {
		return mysql.NewErr(mysql.ErrWrongNumberOfColumnsInSelect)
	}
	found := 0
	err = executor.EachBatch(e.ctx, rows, func(b executor.Batch) error {
		if found == 0 && b.Len() > 0 {
			e.setVariables(b, res.columns)
		}
		if found += b.Len(); found > 1 {
			return mysql.NewErr(mysql.ErrTooManyRows)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if found == 0 {
		e.s.warn("Warning", mysql.ErrSpFetchNoData, mysql.MySQLErrName[mysql.ErrSpFetchNoData].Raw)
	}
	res.ok = wire.OK{Affected: uint64(found)}
	e.s.foundRows, e.m.rows = res.plan.foundRows(uint64(found)), uint64(found)
	return nil
}

// setVariables assigns the first row of b to the INTO variables.
func (e *execution) setVariables(b column.Batch, columns []wire.Column) {
	for i, name := range e.into {
		v := varFromColumn(b.Cols[i], b.Row(0), columns[i].Type)
		functions{e}.SetUserVar(name, v.val, v.ft)
	}
}
