package dml

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// viewRule is the CHECK OPTION of a view that rows are written through.
type viewRule struct {
	*rule
	view *schema.Table
}

// insertThrough gives an INSERT into a view as one into the table behind it.
func insertThrough(env *Env, view *schema.Table, stmt *ast.InsertStmt) (*target, *ast.InsertStmt, error) {
	behind, err := planner.FindInsertTarget(env.Plan, view, stmt)
	if err != nil {
		return nil, nil, err
	}
	if stmt, err = behind.Insert(stmt); err != nil {
		return nil, nil, err
	}
	tg, err := newTarget(env, behind.Table)
	if err != nil {
		return nil, nil, err
	}
	return tg, stmt, tg.checkView(behind)
}

// loadTarget finds the table that gets the rows of a file. The statement that it returns names that table's columns, and not those of a view.
func loadTarget(env *Env, stmt *ast.LoadDataStmt) (*target, *ast.LoadDataStmt, error) {
	t, err := env.find(stmt.Table.Schema.O, stmt.Table.Name.O)
	switch {
	case err != nil:
		return nil, nil, err
	case t.Virtual:
		return nil, nil, errorf(mysql.ErrNonUpdatableTable, t.Name, "LOAD")
	case t.View == nil:
		tg, err := newTarget(env, t)
		return tg, stmt, err
	}
	behind, err := planner.FindViewTarget(env.Plan, t, "LOAD")
	if err != nil {
		return nil, nil, err
	}
	if stmt, err = behind.Load(stmt); err != nil {
		return nil, nil, err
	}
	tg, err := newTarget(env, behind.Table)
	if err != nil {
		return nil, nil, err
	}
	return tg, stmt, tg.checkView(behind)
}

// checkView has rows meet the CHECK OPTION of a view.
func (tg *target) checkView(behind *planner.ViewTarget) error {
	check, err := behind.Check(tg.env.Plan)
	if check == nil || err != nil {
		return err
	}
	if tg.rules == nil {
		tg.rules = &rules{tg: tg}
	}
	tg.rules.views = append(tg.rules.views, &viewRule{&rule{RowExpr: check.RowExpr, ctx: tg.env.Plan.Expr}, check.View})
	return nil
}

// changedThrough finds the CHECK OPTION for the rows of an UPDATE.
func (tg *target) changedThrough(view *schema.Table) error {
	if view == nil {
		return nil
	}
	behind, err := planner.FindViewTarget(tg.env.Plan, view, "UPDATE")
	switch {
	case err == nil:
		return tg.checkView(behind)
	case planner.ChecksRows(tg.env.Plan, view):
		return notSupported("UPDATE through a view of several tables WITH CHECK OPTION")
	}
	return nil // a join
}

// outsideViews adds the rows to bad that a view's CHECK OPTION does not allow. Without IGNORE the first one ends the statement.
func (ru *rules) outsideViews(rows [][]datum.Datum, bad []int) ([]int, error) {
	for _, v := range ru.views {
		if len(rows) == 0 {
			break
		}
		holds, err := ru.eval(v.rule, rows)
		if err != nil {
			return nil, err
		}
		ft := v.compiled.Type()
		for k := range rows {
			if d := datum.FromColumn(holds, k, ft); !d.IsNull() && isTrue(d) {
				continue
			}
			failed := value.Errorf(mysql.ErrViewCheckFailed, "CHECK OPTION failed '%s.%s'", v.view.DB, v.view.Name)
			if !ru.tg.env.ignores {
				return nil, failed
			}
			ru.tg.env.Plan.Expr.Warnings.Add(failed)
			bad = append(bad, k)
		}
	}
	return bad, nil
}

// isTrue reports whether a condition's value, which may be a number of any kind, is not 0.
func isTrue(d datum.Datum) bool {
	switch d.Kind() {
	case datum.Int64:
		return d.Int64() != 0
	case datum.Uint64:
		return d.Uint64() != 0
	case datum.Float64:
		return d.Float64() != 0
	}
	return !d.IsNull()
}
