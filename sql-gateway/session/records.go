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
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// storedRows decodes stored columns directly from records, without operators. It serves cached plans that know their record keys.
type storedRows struct {
	table   *schema.Table
	columns []row.Column
	decoder *record.Decoder    // created on first use
	counts  *insight.RowCounts // set on first use
	sample  bool               // no result depends on the rows, so a serializable transaction need not validate them
}

// newStoredRows returns a storedRows for p, or nil if p needs operators.
func newStoredRows(p *plan) *storedRows {
	if p.Plan == nil || len(p.Tables) > 0 || len(p.Source) > 0 || len(p.Instants) > 0 {
		return nil
	}
	if of := p.Stored(); of != nil {
		return &storedRows{table: of.Table, columns: of.Columns}
	}
	return nil
}

// open returns an operator over the records with the given keys. It skips records that do not exist.
func (s *storedRows) open(e *execution, keys [][]byte) (executor.Operator, error) {
	b, err := s.read(e, keys)
	if err != nil || b.Rows == 0 {
		return executor.NewValues(nil), err
	}
	if s.counts == nil {
		s.counts = tables{e}.RowCounts(s.table)
	}
	s.counts.Fetched.Add(uint64(b.Rows))
	e.m.tally.Examine(uint64(b.Rows))
	return executor.NewValues(nil, b), nil
}

func (s *storedRows) read(e *execution, keys [][]byte) (b column.Batch, err error) {
	if err := (tables{e}).checkSchemaTS(s.table); err != nil {
		return b, err
	}
	if s.decoder == nil || s.decoder.Zone() != e.s.location {
		if s.decoder, err = record.NewDecoder(s.columns, s.table.PrimaryIDs(), e.s.location); err != nil {
			return b, err
		}
	}
	from, err := reader{e}.recordGetter(e.ctx, len(keys) == 1)
	if err != nil {
		return b, err
	}
	if txn, ok := from.(*kvclient.Txn); ok && s.sample && txn.Serializable() {
		from = e.s.srv.client.Snapshot(txn.ReadTS())
	}
	return s.decoder.Batch(record.Read(e.ctx, from, keys, false), e.retainsRows())
}

var _ exec.RecordReader = reader{}

// ReadRecord implements exec.RecordReader.
func (r reader) ReadRecord(ctx context.Context, of *exec.StoredColumns, key []byte) (b column.Batch, err error) {
	if err := tables(r).checkSchemaTS(of.Table); err != nil {
		return b, err
	}
	decoder, err := record.NewDecoder(of.Columns, of.Table.PrimaryIDs(), r.e.expr.Location)
	if err != nil {
		return b, err
	}
	from, err := r.recordGetter(ctx, false)
	if err != nil {
		return b, err
	}
	b, err = decoder.Batch(record.Read(ctx, from, [][]byte{key}, false), true)
	r.e.tallyOf(of.Table).Examine(uint64(b.Rows))
	return b, err
}

// retainsRows reports whether the result rows may be needed after the statement ends. Rows that are sent to a client are consumed
// earlier, unless the client uses a cursor.
func (e *execution) retainsRows() bool {
	return e.w == nil || e.w.HasCursor() || e.into != nil || e.statement.rowSink != nil
}

// recordGetter returns the source for point gets. alone means that the statement reads one record and nothing else. In autocommit
// mode such a statement reads the latest version without fetching a timestamp, because a single value is always a consistent
// snapshot.
func (r reader) recordGetter(ctx context.Context, alone bool) (record.Getter, error) {
	if txn := r.e.s.txn; alone && txn.Current() == nil && !txn.MultiStatement() {
		return r.e.s.srv.client.Snapshot(math.MaxUint64).From(r.readFrom(0)), nil
	}
	txn, err := r.e.transaction(ctx)
	if err != nil {
		return nil, err
	}
	// A bulk write runs its query while it writes, and the query must not see those rows. The statements of a stored function that
	// it calls have another mode, and do see them.
	if r.e.mode == transaction.Bulk && txn.Bulk() {
		return txn.Txn.Snapshot(), nil
	}
	return txn.Txn, nil
}

// sampledRecords reads columns of the given records for the planner; see planner.Context.
func (e *execution) sampledRecords(t *schema.Table, keys [][]byte, columns []int) ([]column.Batch, error) {
	stored := &storedRows{table: t, columns: make([]row.Column, len(columns)), sample: true}
	for i, off := range columns {
		stored.columns[i] = record.Column(t, off)
	}
	b, err := stored.read(e, keys)
	if err != nil || b.Rows == 0 {
		return nil, err
	}
	return []column.Batch{b}, nil
}

// countKeys counts the keys in ranges at the latest version and those that the transaction has written, up to limit, for the
// planner; see planner.Context. If the read fails it returns false, and leaves it to the execution to report the error.
func (e *execution) countKeys(ranges []kvclient.KeyRange, limit int) (n int, ok bool) {
	own := 0
	if txn := e.s.txn.Current(); txn != nil {
		for _, r := range ranges {
			own += txn.CountWrites(r)
		}
	}
	if own >= limit {
		return limit, true
	}
	n, err := e.s.srv.client.Snapshot(math.MaxUint64).Count(e.ctx, ranges, limit-own)
	return own + n, err == nil
}

// trial returns the function with which the planner runs subqueries during planning; see planner.Trial. It returns nil for
// statements that do not run their plan, or whose transaction begins later.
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
		sub := e.s.newExecution(e.ctx, e.statement, new(measurement), nil, e.attempt) // discard its warnings
		sub.now, sub.mode, sub.locks = e.now, e.mode, e.locks
		return q.First(e.ctx, reader{sub}, limit)
	}
}
