package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// Delete runs DELETE on the rows of its plan.
func Delete(ctx context.Context, env *Env, stmt *ast.DeleteStmt, plan *planner.Plan) (*Result, error) {
	env.cascade = nil // that of an earlier attempt
	if stmt.IgnoreErr {
		env.Relax()
	}
	res := newResult()
	tables, err := deletedTables(env, plan.Tables, res, stmt.IsMultiTable)
	if err != nil {
		return nil, err
	}
	defer func() {
		for _, t := range tables {
			t.done()
		}
	}()
	return res, eachChunk(ctx, env, plan, tables, stmt, stmt.Order != nil, func(table int, rows []matchedRow, _ rowBatch) error {
		return tables[table].remove(ctx, rows, res)
	})
}

// deletedTables finds the tables' rows in the output of a plan. A table may be named twice: its rows are deleted once.
func deletedTables(env *Env, list []planner.DMLTable, res *Result, several bool) (tables []*tableRows, err error) {
	seen := map[int64]*kvclient.KeySet{}
	for i := range list {
		rows, err := newTableRows(env, &list[i], res, several)
		if err != nil {
			return nil, err
		}
		if before, ok := seen[rows.tg.table.ID]; ok {
			rows.seen = before
		}
		seen[rows.tg.table.ID] = rows.seen
		tables = append(tables, &rows)
	}
	return tables, nil
}

// remove deletes rows.
func (tr *tableRows) remove(ctx context.Context, rows []matchedRow, res *Result) error {
	was, doomed := make([][]datum.Datum, len(rows)), make([]EncodedRow, len(rows))
	for i, r := range rows {
		err := tr.tg.computeVirtual(r.row)
		if err == nil {
			was[i] = r.row
			doomed[i], err = tr.tg.encodeOld(r.row, r.rowID)
		}
		if err != nil {
			return err
		}
	}
	if err := tr.tg.prefetchReferences(ctx, was, nil); err != nil {
		return err
	}
	for i := range doomed {
		e, err := tr.tg.current(ctx, &doomed[i])
		if err != nil {
			return err
		}
		if e == nil {
			continue
		}
		done, err := tr.tg.tryChange(func() error { return tr.tg.removeWithTriggers(ctx, e) })
		if err != nil {
			return err
		}
		if done {
			res.Affected++
			res.RowDelta[tr.tg.table.ID]--
		}
	}
	return nil
}
