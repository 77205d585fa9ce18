package session

import (
	"context"
	"errors"
	"io"
	"reflect"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// ownStatement is a statement that the server runs for itself: no client gets its result.
type ownStatement struct {
	s *Session
	*statement
}

// prepareOwn parses a text, whose ? markers get their values at execution; nil for one of comments alone.
func (s *Session) prepareOwn(text string) (*ownStatement, error) {
	st, err := s.parse(text)
	if err != nil || st == nil {
		return nil, err
	}
	numberMarkers(st.node)
	st.effect = effects[reflect.TypeOf(st.node)]
	return &ownStatement{s, st}, nil
}

// run executes the statement, and once more if others were in its way. It gives the rows of a query, and how many a change has affected.
func (o *ownStatement) run(ctx context.Context, params ...wire.Param) (rows [][]datum.Datum, affected uint64, err error) {
	st := *o.statement
	st.params = params
	for attempt := 1; ; attempt++ {
		e := o.s.newExecution(ctx, &st, new(measurement), nil, attempt)
		if rows, affected, err = e.runOwn(); !e.retry(err) {
			return rows, affected, err
		}
	}
}

func (e *execution) runOwn() (rows [][]datum.Datum, affected uint64, err error) {
	e.rows = func(res *result) (err error) {
		rows, err = e.gather(res)
		return err
	}
	res, err := e.perform()
	if err != nil {
		return nil, 0, err
	}
	e.txn.EndStatement()
	if !e.s.txn.MultiStatement() {
		err = e.s.txn.Commit(e.ctx)
	}
	return rows, res.ok.Affected, err
}

// gather reads all rows of a result.
func (e *execution) gather(res *result) (rows [][]datum.Datum, err error) {
	defer func() { err = errors.Join(err, res.rows.Close()) }()
	for {
		b, err := res.rows.Next(e.ctx)
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		for i := range b.Len() {
			row := make([]datum.Datum, len(b.Cols))
			for k, c := range b.Cols {
				row[k] = datum.FromColumn(c, b.Row(i), res.columns[k].Type).Clone()
			}
			rows = append(rows, row)
		}
	}
}
