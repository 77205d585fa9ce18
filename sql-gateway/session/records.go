package session

import (
	"context"
	"math"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// storedRows gives columns of records as they are stored, if a kept plan knows the keys: no operators are needed then.
type storedRows struct {
	table   *schema.Table
	columns []row.Column
	decoder *record.Decoder // nil: there was no execution yet
}

// newStoredRows gives nil for plans of other queries.
func newStoredRows(p *plan) *storedRows {
	if p.Plan == nil || len(p.Tables) > 0 || len(p.Source) > 0 {
		return nil
	}
	if of := p.Stored(); of != nil {
		return &storedRows{table: of.Table, columns: of.Columns}
	}
	return nil
}

// open gives the records of some keys, as far as they exist, as an operator.
func (s *storedRows) open(e *execution, keys [][]byte) (executor.Operator, error) {
	b, err := s.read(e, keys)
	if err != nil || b.Rows == 0 {
		return executor.NewValues(nil), err
	}
	return executor.NewValues(nil, b), nil
}

func (s *storedRows) read(e *execution, keys [][]byte) (b column.Batch, err error) {
	if err := (tables{e}).checkAge(s.table); err != nil {
		return b, err
	}
	if s.decoder == nil || s.decoder.Zone() != e.s.location {
		if s.decoder, err = record.NewDecoder(s.columns, s.table.PrimaryIDs(), e.s.location); err != nil {
			return b, err
		}
	}
	from, err := reader{e}.records(e.ctx, len(keys) == 1)
	if err != nil {
		return b, err
	}
	return s.decoder.Batch(record.Read(e.ctx, from, keys, false), e.keepsRows())
}

// keepsRows reports whether rows may be needed when the statement is over: a client takes them before, unless it has a cursor.
func (e *execution) keepsRows() bool {
	return e.w == nil || e.w.HasCursor() || e.into != nil || e.statement.rows != nil
}

// records is where single records are read. A statement outside of a transaction that reads one record and nothing else, which alone says, asks
// for the newest version there is, and so needs no timestamp: one value is a snapshot by itself.
func (r reader) records(ctx context.Context, alone bool) (record.Getter, error) {
	if txn := r.e.s.txn; alone && txn.Current() == nil && !txn.MultiStatement() {
		return r.e.s.srv.client.Snapshot(math.MaxUint64).From(r.replicas(0)), nil
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	return txn.Txn, nil
}

// sampledRecords reads columns of some records for the planner, see planner.Context.
func (e *execution) sampledRecords(t *schema.Table, keys [][]byte, columns []int) ([]column.Batch, error) {
	stored := &storedRows{table: t, columns: make([]row.Column, len(columns))}
	for i, off := range columns {
		stored.columns[i] = record.Column(t, off)
	}
	b, err := stored.read(e, keys)
	if err != nil || b.Rows == 0 {
		return nil, err
	}
	return []column.Batch{b}, nil
}

// countKeys counts the newest keys in ranges for the planner, see planner.Context. If they cannot be read now, the statement itself will tell.
func (e *execution) countKeys(ranges []kvclient.KeyRange, most int) (n int, ok bool) {
	n, err := e.s.srv.client.Snapshot(math.MaxUint64).Count(e.ctx, ranges, most)
	return n, err == nil
}

// trial runs subqueries for the planner, see planner.Trial. It is nil for statements that do not run their plan, or whose transaction begins later.
func (e *execution) trial() planner.Trial {
	if e.w == nil {
		return nil
	}
	switch e.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.ExplainStmt:
	default:
		return nil
	}
	return func(q *planner.Query, limit int) ([][]datum.Datum, error) {
		aside := e.s.newExecution(e.ctx, e.statement, new(measurement), nil, e.attempt) // its warnings are not the statement's
		aside.now, aside.mode, aside.locks = e.now, e.mode, e.locks
		return q.First(e.ctx, reader{aside}, limit)
	}
}
