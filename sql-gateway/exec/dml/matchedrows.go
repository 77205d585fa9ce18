package dml

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// matchedRow is a row that an UPDATE or DELETE has matched.
type matchedRow struct {
	row      []datum.Datum
	rowID    int64 // the hidden row id, if the table has one
	batchIdx int   // position in the batch of the plan's output
}

// tableRows extracts the rows of one table from the output of a plan. The table's columns start at offset first.
type tableRows struct {
	tg    *target
	first int
	// seen holds the record keys of the rows so far. It is nil if the plan cannot return a row twice.
	seen *kvclient.KeySet
	// conditions and refills are set by followScan.
	conditions []bind.Condition
	refills    bool
	// skipped counts the matched rows that cascades have deleted or excluded. wanted is the number of rows yet to be extracted.
	skipped, wanted int
}

// followScan is for a statement that MySQL runs as one scan, so that a cascade can affect the rows ahead. Such a row is changed
// only if it still satisfies the conditions, and otherwise does not count towards LIMIT: the query runs again for as many further
// rows. It does not if it has subqueries, whose results the statement may have changed.
func (tr *tableRows) followScan(t *bind.DMLTable, where ast.ExprNode, limit *ast.Limit) {
	tr.conditions = t.Conditions
	if tr.refills = limit != nil && t.View == nil && (where == nil || !bind.HasSubquery(where)); tr.refills {
		tr.seen = tr.tg.env.Txn.Internal().NewKeySet()
	}
}

func newTableRows(env *Env, t *bind.DMLTable, res *Result, multiTable bool) (tr tableRows, err error) {
	if err := env.checkWritable(t.Table); err != nil {
		return tr, err
	}
	tg, err := newTarget(env, t.Table)
	if err != nil {
		return tr, err
	}
	tg.useWorkspace()
	tg.trackPartitionDeltas(res)
	tr = tableRows{tg: tg, first: t.First, wanted: math.MaxInt}
	if t.Partitions != nil {
		tg.partitions.selected = t.Partitions
	}
	if multiTable || t.View != nil { // a view may join
		tr.seen = env.Txn.Internal().NewKeySet()
	}
	return tr, nil
}

// done releases pooled resources for reuse by later statements.
func (tr *tableRows) done() {
	tr.seen.Clear()
	if tr.tg != nil {
		tr.tg.done()
	}
}

// eachChunk finds the rows that an UPDATE or DELETE matches, and calls do with each chunk of each table. from is the batch of the
// plan's output that the rows come from. ordered means that stmt has an ORDER BY. Without it, MySQL may change each row as it
// finds it.
//
// Most OLTP statements change a few rows whose record keys the plan knows. Those rows are read by point gets, because running the
// operators would take longer than the rest of the statement. from is then empty, since there are no columns besides the table's.
func eachChunk(
	ctx context.Context, env *Env, plan *planner.Plan, tables []*tableRows, stmt ast.StmtNode, ordered bool,
	do func(table int, rows []matchedRow, from rowBatch) error,
) (err error) {
	if keys := pointKeys(env, plan); keys != nil {
		rows, err := tables[0].tg.readRecords(ctx, keys)
		if err != nil {
			return err
		}
		return do(0, rows, rowBatch{})
	}
	for first := tables[0]; ; first.wanted, first.skipped = first.skipped, 0 {
		err := eachQueriedChunk(ctx, env, plan, tables, !ordered && !Joins(stmt) && interleavesChange(first.tg, plan), ordered, do)
		if err != nil || !first.refills || first.skipped == 0 {
			return err
		}
	}
}

// eachQueriedChunk runs the plan once for eachChunk. All rows of one table come before those of the next.
func eachQueriedChunk(
	ctx context.Context, env *Env, plan *planner.Plan, tables []*tableRows, interleave, ordered bool,
	do func(table int, rows []matchedRow, from rowBatch) error,
) (err error) {
	src, err := openPlan(ctx, env, plan.Query, interleave)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.close()) }()
	for i, t := range tables {
		chunk := func(b rowBatch) error {
			rows, err := t.extract(ctx, b, plan.Instants)
			if err == nil {
				err = do(i, rows, b)
			}
			if err != nil {
				return err
			}
			return cmp.Or(env.Txn.Relieve(ctx), overload.Checkpoint(ctx))
		}
		if i == len(tables)-1 {
			err = src.each(ctx, chunk)
		} else {
			err = src.visit(func(b column.Batch) error { return chunk(rowBatch{Batch: b, types: src.types, rows: b.Rows}) })
		}
		if err != nil {
			return err
		}
	}
	if !ordered {
		for _, t := range plan.Tables {
			warnOfUnseenWrites(env, plan, src, t.Table)
		}
	}
	return nil
}

// pointKeys returns the record keys of exactly the rows that a plan returns. It returns nil if the keys are unknown or may include
// other rows, or if the write needs the rows in the form in which the plan returns them.
func pointKeys(env *Env, plan *planner.Plan) [][]byte {
	if env.Txn.Bulk() || len(plan.Tables) != 1 || !plan.TakesKeyOrder() || plan.HasInstants() {
		return nil
	}
	t := &plan.Tables[0]
	if t.First != 0 || t.View != nil || t.Partitions != nil || t.Table.Computes() || len(t.Table.Triggers) > 0 {
		return nil
	}
	return plan.Records()
}

// readRecords reads the rows with the given record keys, and skips those that do not exist.
func (tg *target) readRecords(ctx context.Context, keys [][]byte) (rows []matchedRow, err error) {
	rows = tg.work.matched.alloc(len(keys))[:0]
	for it := record.Read(ctx, tg.env.Txn, keys, false); ; {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			if tg.env.Usage != nil {
				tg.env.Usage.CountExamined(len(rows))
				tg.counts.Fetched.Add(uint64(len(rows)))
			}
			return rows, err
		}
		handle, err := tablekey.RecordHandle(key)
		if err != nil {
			return nil, err
		}
		r := matchedRow{}
		if r.row, err = tg.decode(handle, val, true); err != nil {
			return nil, err
		}
		if len(tg.handles) == 0 {
			r.rowID = intHandle(handle)
		}
		rows = append(rows, r)
	}
}

// extract returns the table's rows in a batch. They alias the batch.
func (tr *tableRows) extract(ctx context.Context, b rowBatch, instants bind.Instants) ([]matchedRow, error) {
	rows, width := tr.tg.work.matched.alloc(b.rows)[:0], len(tr.tg.fields)
	values := tr.tg.work.datums.alloc(b.rows * width)
	for i := 0; i < b.rows && tr.wanted > 0; i++ {
		r := matchedRow{row: values[i*width : (i+1)*width : (i+1)*width], batchIdx: i}
		if tr.isNullExtended(b, i) {
			continue
		}
		for k := range r.row {
			r.row[k] = b.datum(i, tr.first+k)
		}
		for at := range instants {
			if k := at - tr.first; k >= 0 && k < width {
				r.row[k] = withInstant(tr.tg.env, instants, &b, i, at).Datum
			}
		}
		if len(tr.tg.handles) == 0 {
			r.rowID = b.datum(i, tr.first+width).Int64()
		}
		if err := tr.tg.resolveAmbiguousTimes(ctx, r.row, r.rowID); err != nil {
			return nil, err
		}
		if err := tr.tg.refuseMisplaced(ctx, r); err != nil {
			return nil, err
		}
		if again, err := tr.markSeen(r); err != nil {
			return nil, err
		} else if again {
			continue
		}
		if tr.tg.env.ignores { // the row may be skipped, which must not depend on a version that another transaction is changing
			if err := tr.found(r.row, r.rowID); err != nil {
				return nil, err
			}
		}
		rows = append(rows, r)
		tr.wanted--
	}
	return rows, nil
}

// found reports a row that has to be locked even if it stays as it is.
func (tr *tableRows) found(r []datum.Datum, rowID int64) error {
	if tr.tg.env.Found == nil {
		return nil
	}
	handle, err := tr.tg.handleOf(r, rowID)
	if err == nil {
		tr.tg.env.found(tr.tg.recordKey(handle))
	}
	return err
}

// isNullExtended reports whether row i of an outer join has no match in this table.
func (tr *tableRows) isNullExtended(b rowBatch, i int) bool {
	for _, c := range tr.tg.handles {
		if b.Cols[tr.first+c].IsNull(i) {
			return true
		}
	}
	return len(tr.tg.handles) == 0 && b.Cols[tr.first+len(tr.tg.fields)].IsNull(i)
}

// markSeen adds a row to seen, and reports whether it was there already.
func (tr *tableRows) markSeen(r matchedRow) (bool, error) {
	if tr.seen == nil {
		return false, nil
	}
	handle, err := tr.tg.handleOf(r.row, r.rowID)
	if err != nil {
		return false, err
	}
	key := tr.tg.recordKey(handle)
	again, err := tr.seen.Contains(key)
	if !again {
		tr.seen.Add(key)
	}
	return again, err
}
