package session

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// InternalStatement is a statement that the server issues itself. Its result goes to the caller instead of a client.
type InternalStatement struct {
	s *Session
	*statement
}

// prepareInternal parses text, which may contain ? markers, as an internal statement. It returns nil if text contains only
// comments.
func (s *Session) prepareInternal(text string) (*InternalStatement, error) {
	st, err := s.parseWithLiterals(text)
	if err != nil || st == nil {
		return nil, err
	}
	return s.newInternalStatement(st), nil
}

func (s *Session) newInternalStatement(st *statement) *InternalStatement {
	astutil.NumberMarkers(st.tree())
	st.effect = effect.Of(st.syntax())
	return &InternalStatement{s, st}
}

// Node returns the syntax tree, which the caller may modify before Run.
func (o *InternalStatement) Node() ast.StmtNode { return o.node }

// Effect classifies the statement.
func (o *InternalStatement) Effect() effect.Effect { return o.effect }

// SetText replaces the text that the binary log records for the statement.
func (o *InternalStatement) SetText(text string) { o.text = text }

// Run executes the statement and retries it after conflicts. It returns the rows of a query, or the number of rows that DML
// affected. It does not check privileges.
func (o *InternalStatement) Run(ctx context.Context, params ...wire.Param) (rows [][]datum.Datum, affected uint64, err error) {
	st := *o.statement
	st.params = params
	for attempt := 1; ; attempt++ {
		e := o.s.newExecution(ctx, &st, new(measurement), nil, attempt)
		if rows, affected, err = e.runInternalAttempt(); !e.retry(err) {
			return rows, affected, err
		}
	}
}

// runInternalAttempt makes one attempt to run an internal statement, and commits it in autocommit mode.
func (e *execution) runInternalAttempt() (rows [][]datum.Datum, affected uint64, err error) {
	e.rowSink = func(res *result) (err error) {
		rows, err = collectRows(e.ctx, res)
		return err
	}
	res, err := e.runOrUndo()
	if err != nil {
		return nil, 0, err
	}
	e.txn.EndStatement()
	if !e.s.txn.MultiStatement() {
		err = e.s.txn.Commit(e.ctx)
	}
	return rows, res.ok.Affected, err
}

// collectRows reads all rows of a result into memory and closes it.
func collectRows(ctx context.Context, res *result) (rows [][]datum.Datum, err error) {
	defer func() { err = errors.Join(err, res.rows.Close()) }()
	err = executor.EachBatch(ctx, res.rows, func(b executor.Batch) error {
		for i := range b.Len() {
			row := make([]datum.Datum, len(b.Cols))
			for k, c := range b.Cols {
				row[k] = datum.FromColumn(c, b.Row(i), res.columns[k].Type).Clone()
			}
			rows = append(rows, row)
		}
		return nil
	})
	return rows, err
}

// onlyRow returns the row of a query that has exactly one, and closes the result.
func onlyRow(ctx context.Context, res *result) ([]datum.Datum, error) {
	rows, err := collectRows(ctx, res)
	if err != nil || len(rows) == 0 {
		return nil, cmp.Or(err, io.ErrUnexpectedEOF)
	}
	return rows[0], nil
}
