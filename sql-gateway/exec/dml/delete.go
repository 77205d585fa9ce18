package dml

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/storage/kvclient"
)

// Delete runs DELETE on the rows of its plan.
func Delete(ctx context.Context, env *Env, stmt *ast.DeleteStmt, plan *planner.Plan) (*Result, error) {
	env.cascade = nil // that of an earlier attempt
	if stmt.IgnoreErr {
		env.Relax()
	}
	res := newResult(env)
	tables, err := deletedTables(env, plan.Tables, res, stmt.IsMultiTable)
	if err != nil {
		return nil, err
	}
	defer func() {
		for _, t := range tables {
			t.done()
		}
	}()
	if t := tables[0]; len(tables) == 1 && t.tg.cascadeTarget && t.tg.hasIndexFor(stmt.Order) {
		t.followScan(&plan.Tables[0], stmt.Where, stmt.Limit)
	}
	return res, eachChunk(ctx, env, plan, tables, stmt, stmt.Order != nil, func(table int, rows []matchedRow, _ rowBatch) error {
		return tables[table].remove(ctx, rows, res)
	})
}

// deletedTables finds the tables' rows in the output of a plan. A table may be named twice: its rows are deleted once.
func deletedTables(env *Env, list []bind.DMLTable, res *Result, several bool) (tables []*tableRows, err error) {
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
	return childrenFirst(tables), nil
}

// childrenFirst orders tables so that each precedes those that it references, unless the references form a cycle. Matched children
// are then deleted and counted by the statement, instead of being refused or removed by a cascade.
func childrenFirst(tables []*tableRows) []*tableRows {
	for done := range len(tables) - 1 {
		rest := tables[done:]
		next := slices.IndexFunc(rest, func(parent *tableRows) bool {
			return !slices.ContainsFunc(rest, func(child *tableRows) bool { return child.tg.references(parent.tg) })
		})
		for ; next > 0; next-- {
			rest[next], rest[next-1] = rest[next-1], rest[next]
		}
	}
	return tables
}

// references reports whether the table has a foreign key to another table, parent, that the statement enforces.
func (tg *target) references(parent *target) bool {
	return tg.keys != nil && tg.table != parent.table && slices.ContainsFunc(tg.table.ForeignKeys, func(f *schema.ForeignKey) bool {
		return strings.EqualFold(f.RefDB, parent.table.DB) && strings.EqualFold(f.RefTable, parent.table.Name)
	})
}

// hasIndexFor reports whether an index has the columns of an ORDER BY clause with one direction, or there is no such clause.
func (tg *target) hasIndexFor(order *ast.OrderByClause) bool {
	if order == nil {
		return true
	}
	var columns []int
	for _, item := range order.Items {
		name, ok := item.Expr.(*ast.ColumnNameExpr)
		if !ok || item.Desc != order.Items[0].Desc {
			return false
		}
		columns = append(columns, tg.columnByName(name.Name.Name.O))
	}
	return tg.table.KeyIndex(columns) != nil
}

// remove deletes rows.
func (tr *tableRows) remove(ctx context.Context, rows []matchedRow, res *Result) error {
	was, doomed := tr.tg.work.rows.alloc(len(rows)), tr.tg.work.encoded.alloc(len(rows))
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
		e, err := tr.tg.latestEncoded(&doomed[i])
		matches := e != nil
		if err == nil && matches && e != &doomed[i] {
			matches, err = tr.stillMatches(doomed[i].row, e.row)
		}
		if err != nil {
			return err
		}
		if !matches {
			tr.skipped++
			continue
		}
		if done, err := tr.tg.removeWithTriggers(ctx, e, res, tr.tg.env.ignores); err != nil {
			return err
		} else if done {
			res.Affected++
		}
	}
	return nil
}
