package dml

import (
	"context"
	"errors"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// foundRow is a row that an UPDATE or DELETE is about.
type foundRow struct {
	row   []datum.Datum
	rowID int64 // the hidden one, of tables that have it
	place int   // in the batch of the plan's rows
}

// tableRows are the rows of one table among those that a plan gives.
type tableRows struct {
	tg    *target
	first int
	// seen are the rows met so far; nil where the plan cannot give one twice.
	seen map[string]struct{}
}

func newTableRows(env *Env, t *planner.DMLTable, res *Result, several bool) (tr tableRows, err error) {
	if err := env.mayWrite(t.Table); err != nil {
		return tr, err
	}
	tg, err := newTarget(env, t.Table)
	if err != nil {
		return tr, err
	}
	tg.countIn(res)
	tr = tableRows{tg: tg, first: t.First}
	if t.Partitions != nil {
		tg.partitions.selected = t.Partitions
	}
	if several {
		tr.seen = map[string]struct{}{}
	}
	return tr, nil
}

// done lets later statements have what this one does not need any more.
func (tr *tableRows) done() {
	if tr.tg != nil {
		tr.tg.done()
	}
}

// eachChunk finds the rows that a change is about, and hands out those of each table, a chunk at a time. from are the plan's rows that they come of.
//
// Most changes of applications are about a few rows whose record keys the plan knows. Those are read by their keys: operators would take more
// time than all the rest. Then from is empty, as there are no other columns than the table's.
func eachChunk(ctx context.Context, env *Env, plan *planner.Plan, tables []*tableRows, do func(table int, rows []foundRow, from rowBatch) error) (err error) {
	if keys := recordsOf(env, plan); keys != nil {
		rows, err := tables[0].tg.readRecords(ctx, keys)
		if err != nil {
			return err
		}
		return do(0, rows, rowBatch{})
	}
	src, err := openPlan(ctx, env, plan.Query)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.close()) }()
	return src.each(ctx, func(b rowBatch) error {
		for i, t := range tables {
			rows, err := t.in(ctx, b)
			if err == nil {
				err = do(i, rows, b)
			}
			if err != nil {
				return err
			}
		}
		return env.Txn.Relieve(ctx)
	})
}

// recordsOf are the record keys of the rows that a plan gives, nil if others may be among them, or if what the table asks of a change needs
// the rows as the plan gives them.
func recordsOf(env *Env, plan *planner.Plan) [][]byte {
	if env.Txn.Bulk() || len(plan.Tables) != 1 || !plan.TakesKeyOrder() {
		return nil
	}
	t := &plan.Tables[0]
	if t.First != 0 || t.View != nil || t.Partitions != nil || t.Table.Computes() || len(t.Table.Triggers) > 0 {
		return nil
	}
	return plan.Records()
}

// readRecords reads those rows of the table that are there.
func (tg *target) readRecords(ctx context.Context, keys [][]byte) (rows []foundRow, err error) {
	rows = make([]foundRow, 0, len(keys))
	for it := record.Read(ctx, tg.env.Txn, keys, false); ; {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return rows, err
		}
		handle, err := tablekey.RecordHandle(key)
		if err != nil {
			return nil, err
		}
		r := foundRow{}
		if r.row, err = tg.read(handle, val); err != nil {
			return nil, err
		}
		if len(tg.handles) == 0 {
			r.rowID = intHandle(handle)
		}
		rows = append(rows, r)
	}
}

// in gives the table's rows of a batch. They alias it.
func (tr *tableRows) in(ctx context.Context, b rowBatch) ([]foundRow, error) {
	rows, width := make([]foundRow, 0, b.rows), len(tr.tg.fields)
	values := make([]datum.Datum, b.rows*width)
	for i := range b.rows {
		r := foundRow{row: values[i*width : (i+1)*width : (i+1)*width], place: i}
		if tr.isMissing(b, i) {
			continue
		}
		for k := range r.row {
			r.row[k] = b.datum(i, tr.first+k)
		}
		if len(tr.tg.handles) == 0 {
			r.rowID = b.datum(i, tr.first+width).Int64()
		}
		if err := tr.tg.restoreMoments(ctx, r.row, r.rowID); err != nil {
			return nil, err
		}
		if again, err := tr.isAgain(r); err != nil {
			return nil, err
		} else if !again {
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// isMissing reports a row for which an outer join found none of this table.
func (tr *tableRows) isMissing(b rowBatch, i int) bool {
	for _, c := range tr.tg.handles {
		if b.Cols[tr.first+c].IsNull(i) {
			return true
		}
	}
	return len(tr.tg.handles) == 0 && b.Cols[tr.first+len(tr.tg.fields)].IsNull(i)
}

// isAgain reports a row that was met before.
func (tr *tableRows) isAgain(r foundRow) (bool, error) {
	if tr.seen == nil {
		return false, nil
	}
	handle, err := tr.tg.handleOf(r.row, r.rowID)
	if err != nil {
		return false, err
	}
	key := string(tr.tg.recordKey(handle))
	_, again := tr.seen[key]
	tr.seen[key] = struct{}{}
	return again, nil
}
