package session

import (
	"cmp"
	"context"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Query implements wire.Session. It executes the statements in text in order. Each statement is parsed only after the previous ones
// have run.
func (s *Session) Query(ctx context.Context, text string, w *wire.Writer) error {
	// text and rest are the statements that have not run yet, with and without the comments to skip. They have the same length.
	decoded, mode, rest := false, s.parser.mode, s.skipLaterComments(text)
	for {
		// An earlier statement of the text may have changed the character set or the SQL mode.
		decodes := !decoded && s.clientCharset() != nil
		if decodes {
			text, decoded = s.fromClient(text), true
		}
		if decodes || mode != s.parser.mode {
			mode, rest = s.parser.mode, s.skipLaterComments(text)
		}
		first := rest
		if rest = ""; s.conn.Has(mysql.ClientMultiStatements) {
			first, rest = program.Cut(first, mode)
		}
		text, w.More = text[len(text)-len(rest):], rest != ""
		if err := s.queryOne(ctx, first, w); err != nil || rest == "" {
			return err
		}
	}
}

// queryOne executes a text that contains one statement.
func (s *Session) queryOne(ctx context.Context, text string, w *wire.Writer) error {
	if err := s.admitText(ctx, text, false); err != nil {
		return err
	}
	st, err := s.parse(text)
	switch {
	case err != nil:
		return s.refuse(ctx, err)
	case st == nil:
		w.OK(wire.OK{}) // the text contains only comments
	default:
		if err := s.execute(ctx, st, w); err != nil {
			return err
		}
	}
	return w.Finish()
}

// execute runs a parsed statement and responds to the client. The pipeline has these steps, each in its own file:
//
//	parse      turn text into statements, or bind the parameters of a prepared statement
//	authorize  classify the statement and check the user's privileges
//	slot       wait while the gateway is overloaded
//	begin      choose the transaction and the read timestamp
//	plan       build a plan, or reuse one from the plan cache
//	run        open the operators of a query, or apply a change
//	finish     send the rows, commit or undo the statement, and record the outcome
//
// Autocommit DML that conflicts with another transaction is retried from begin. So is a statement that needs memory which
// others hold; see admission.go.
func (s *Session) execute(ctx context.Context, st *statement, w *wire.Writer) error {
	st, err := s.resolve(st)
	if st.db != nil && *st.db != s.db {
		defer s.setDB(s.db)
		s.setDB(*st.db)
	}
	st.text = redact.Statement(st.tree(), st.text, s.parser.mode)
	h := s.applyHints(ctx, st) // before start, because a hint may set max_execution_time
	defer h.restore()
	ctx, m := s.start(ctx, st)
	if err = cmp.Or(err, h.refusal); err == nil {
		err = s.authorize(ctx, st)
	}
	if err == nil { // before govern, because a queued statement is no runaway query
		s.groups.hinted = h.resourceGroup
		err = s.admit(ctx, st)
	}
	if err == nil {
		err = s.govern(ctx, st, m)
	}
	if err == nil {
		err = s.runAttempts(ctx, st, m, w, h.reportWarnings)
	}
	if err = s.finish(ctx, st, m, err); err == nil {
		m.frame.release()
	}
	return err
}

// runAttempts runs a statement until it succeeds or fails permanently. It calls before at the start of each attempt.
func (s *Session) runAttempts(ctx context.Context, st *statement, m *measurement, w *wire.Writer, before func()) error {
	ctx = s.withLogging(ctx)
	outermost := s.beginAdmission(st, m)
	if outermost {
		defer s.endAdmission()
	}
	if !s.txn.Inner() {
		s.undoLog = nil
	}
	for attempt := 1; ; {
		before()
		e := s.newExecution(ctx, st, m, w, attempt)
		first := s.txn.TablesInUse() == 0
		if first {
			s.blocksRename = nil // a stored program may have handled an earlier deadlock
		}
		if outermost {
			e.allowReoptimization()
		}
		err := e.runAttempt()
		if err != nil {
			e.resultRoom.Reset() // its operators keep buffers, which must not wait with the statement
		}
		if e.cleanup != nil { // the client's next change could time out on the remaining locks
			e.cleanup.Await(ctx)
		}
		again := e.retry(err)
		switch {
		case again:
			attempt++ // only conflicts count
		case ctx.Err() != nil && e.canRerun() && err != nil && clienterr.IsRetryable(err): // the retry was interrupted
			err = context.Cause(ctx)
		case errors.Is(err, errLockFirst), e.reoptimizes(err), e.retypesFiles(err):
			again = true
		case first && s.blocksRename != nil:
			again, err = e.yieldToRename(err)
		case outermost:
			again, err = e.retryWithMemory(err)
		}
		if !again {
			e.recordContention()
			return err
		}
		if err := e.resetForRetry(); err != nil {
			return err
		}
	}
}

// runAttempt runs the steps that a retry repeats.
func (e *execution) runAttempt() error {
	e.chargeBuffers()
	defer e.m.buffers.Release()
	res, err := e.runOrUndo()
	if err != nil {
		return err
	}
	e.admission.setPaused(true) // a commit may wait for locks
	defer e.admission.setPaused(false)
	return e.commitAndReply(res)
}

// chargeBuffers makes the attempt's expressions charge their long results. The caller releases m.buffers.
func (e *execution) chargeBuffers() {
	e.m.buffers.Init(statementValues{e})
	e.m.buffers.ChargeRows(e.memory.Values().Ceiling() / 5 * 3) // the rest is left to smaller values
	e.expr.Buffers = &e.m.buffers
}

func computesOnce(node ast.StmtNode) bool {
	switch node.(type) {
	case *ast.DoStmt, *dialect.SetStmt:
		return true
	}
	return false
}

// runOrUndo runs the statement through its last row, and undoes it if it fails. A panic fails only the statement.
func (e *execution) runOrUndo() (res *result, err error) {
	err = executor.Guarded(func() (err error) {
		res, err = e.runSteps()
		return err
	})
	if err != nil {
		return nil, e.undo(e.confirmFailure(cmp.Or(e.variableErr, err)))
	}
	return res, nil
}

func (e *execution) runSteps() (*result, error) {
	if err := e.begin(); err != nil {
		return nil, err
	}
	e.m.buffers.KeepConstants(true)
	p, err := e.plan()
	e.m.buffers.KeepConstants(computesOnce(e.node)) // other statements fold values for each row
	if err == nil && (p == nil || !p.Locks) {
		err = e.s.txn.Settle(e.ctx, &e.reads.Access)
	}
	if err != nil {
		return nil, err
	}
	if p != nil && e.mustLockFirst(p) {
		e.m.locksFirst = true
		return nil, errLockFirst
	}
	e.definitions.running = true
	res, err := e.run(p)
	if err == nil && res.rows != nil {
		err = e.deliver(res)
	}
	// send has checked the rows for the client. An autocommit change is checked by its commit.
	consumed := e.into != nil || e.statement.rowSink != nil && e.exports == nil // export has checked its rows too
	if err == nil && (e.effect == effect.WritesRows && e.s.txn.MultiStatement() || consumed) {
		err = e.s.txn.ConfirmLease(e.ctx)
	}
	return res, err
}

// runProgramStatement runs a statement of a stored program through the steps of execute. In the process list and the statistics, it
// is part of the statement that invoked the program.
func (s *Session) runProgramStatement(ctx context.Context, st *statement, w *wire.Writer) error {
	st, err := s.resolve(st)
	if err != nil {
		return err
	}
	if st.db != nil {
		defer func(db string) { s.db = db }(s.db)
		s.db = *st.db
	}
	h := s.applyHints(ctx, st)
	defer h.restore()
	s.beginDiagnostics(st.keepsWarnings())
	if h.refusal != nil {
		return h.refusal
	}
	if err := s.authorize(ctx, st); err != nil {
		return err
	}
	if err := s.admit(ctx, st); err != nil {
		return err
	}
	if s.txn.Inner() && effect.EndsTransaction(st.node) {
		return mysql.NewErr(mysql.ErrCommitNotAllowedInSfOrTrg)
	}
	m := newMeasurement()
	if err = s.runAttempts(ctx, st, m, w, h.reportWarnings); err == nil {
		m.frame.release()
	}
	return err
}

// runInternal authorizes an internal statement as the session's user, and runs it.
func (s *Session) runInternal(
	ctx context.Context, o *InternalStatement, params ...wire.Param,
) (rows [][]datum.Datum, affected uint64, err error) {
	if err := s.authorize(ctx, o.statement); err != nil {
		return nil, 0, err
	}
	return o.Run(ctx, params...)
}
