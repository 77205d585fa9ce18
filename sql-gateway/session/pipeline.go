package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Query implements wire.Session: it executes the statements of a text, one after the other. Each is parsed when those before it have run.
func (s *Session) Query(ctx context.Context, text string, w *wire.Writer) error {
	decoded := false
	for rest := ""; ; text = rest {
		if !decoded && s.clientSet() != nil { // since before the text, or since a statement of it
			text, decoded = s.fromClient(text), true
		}
		if s.conn.Has(mysql.ClientMultiStatements) {
			text, rest = program.Cut(text, s.parser.mode)
		}
		w.More = rest != ""
		if err := s.queryOne(ctx, text, w); err != nil || rest == "" {
			return err
		}
	}
}

// queryOne executes a text of one statement.
func (s *Session) queryOne(ctx context.Context, text string, w *wire.Writer) error {
	st, err := s.parse(text)
	switch {
	case err != nil:
		return s.refuse(ctx, err)
	case st == nil:
		w.OK(wire.OK{}) // nothing but comments
	default:
		if err := s.execute(ctx, st, w); err != nil {
			return err
		}
	}
	return w.Finish()
}

// execute takes a statement from its syntax tree to the client's answer. These are the steps, each in a file of its own:
//
//	parse      a text becomes statements; a prepared one comes with values for its parameters
//	authorize  what the statement does, and whether its user may
//	begin      the transaction that it runs in, and the time that it reads
//	plan       operators, or the plan that was kept of an earlier execution
//	run        the operators are opened: rows, or what a change has done
//	finish     rows are sent, the transaction committed or the statement undone, the outcome recorded
//
// A change outside of a transaction that met the writes of others takes the steps from begin on again.
func (s *Session) execute(ctx context.Context, st *statement, w *wire.Writer) error {
	st, err := s.resolve(st)
	hideSecrets(st, s.parser.mode)
	h := s.assume(ctx, st) // how long it may take is among them
	defer h.end()
	ctx, m := s.start(ctx, st)
	if err == nil {
		err = s.authorize(st)
	}
	if err == nil {
		err = s.govern(ctx, st, m, h.resourceGroup)
	}
	again := err == nil
	for attempt := 1; again; attempt++ {
		h.warn()
		e := s.newExecution(ctx, st, m, w, attempt)
		err = e.once()
		again = e.retry(err)
	}
	return s.finish(ctx, st, m, err)
}

// once takes the steps that may have to be taken again.
func (e *execution) once() error {
	res, err := e.perform()
	if err != nil {
		return err
	}
	return e.answer(res)
}

// perform runs the statement up to its last row, or undoes it. A panic fails the statement alone.
func (e *execution) perform() (res *result, err error) {
	err = executor.Guarded(func() (err error) {
		res, err = e.steps()
		return err
	})
	if err != nil {
		return nil, e.undo(err)
	}
	return res, nil
}

func (e *execution) steps() (*result, error) {
	if err := e.begin(); err != nil {
		return nil, err
	}
	p, err := e.plan()
	if err != nil {
		return nil, err
	}
	res, err := e.run(p)
	if err == nil && res.rows != nil {
		err = e.deliver(res)
	}
	return res, err
}

// runInner takes a statement of a program through the steps of execute. To others it is part of the statement that runs the program.
func (s *Session) runInner(ctx context.Context, st *statement, w *wire.Writer) error {
	st, err := s.resolve(st)
	if err != nil {
		return err
	}
	h := s.assume(ctx, st)
	defer h.end()
	if !st.keepsWarnings() {
		s.warnings = nil
	}
	if err := s.authorize(st); err != nil {
		return err
	}
	if s.txn.Inner() && endsTransaction(st) {
		return errCode(mysql.ErrCommitNotAllowedInSfOrTrg)
	}
	m := &measurement{begin: time.Now()}
	for attempt := 1; ; attempt++ {
		h.warn()
		e := s.newExecution(ctx, st, m, w, attempt)
		if err = e.once(); !e.retry(err) {
			return err
		}
	}
}

// runOwn runs a statement for the server, if the session's user may do what it does.
func (s *Session) runOwn(ctx context.Context, o *ownStatement, params ...wire.Param) (rows [][]datum.Datum, affected uint64, err error) {
	if err := s.authorize(o.statement); err != nil {
		return nil, 0, err
	}
	return o.run(ctx, params...)
}
