package dml

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// viewCheck is the CHECK OPTION of a view that rows are written through.
type viewCheck struct {
	*tableExpr
	view *schema.Table
}

// insertThroughView rewrites an INSERT into a view as an INSERT into its base table.
func insertThroughView(env *Env, view *schema.Table, stmt *ast.InsertStmt) (*target, *ast.InsertStmt, error) {
	base, err := planner.FindInsertTarget(env.Plan, view, stmt)
	if err != nil {
		return nil, nil, err
	}
	if stmt, err = base.Insert(stmt); err != nil {
		return nil, nil, err
	}
	tg, err := newTarget(env, base.Table)
	if err != nil {
		return nil, nil, err
	}
	return tg, stmt, tg.addViewCheck(base)
}

// loadTarget returns the target of a LOAD DATA statement. If stmt names a view, the returned statement names the columns of the
// base table.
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
	base, err := planner.FindViewTarget(env.Plan, t, "LOAD")
	if err != nil {
		return nil, nil, err
	}
	if stmt, err = base.Load(stmt); err != nil {
		return nil, nil, err
	}
	tg, err := newTarget(env, base.Table)
	if err != nil {
		return nil, nil, err
	}
	return tg, stmt, tg.addViewCheck(base)
}

// addViewCheck makes the target enforce a view's CHECK OPTION, if it has one.
func (tg *target) addViewCheck(base *planner.ViewTarget) error {
	check, err := base.Check(tg.env.Plan)
	if check == nil || err != nil {
		return err
	}
	if tg.rules == nil {
		tg.rules = &tableExprs{tg: tg}
	}
	tg.rules.views = append(tg.rules.views, &viewCheck{&tableExpr{RowExpr: check.RowExpr, ctx: tg.env.Plan.Expr}, check.View})
	return nil
}

// updateThroughView makes the target enforce the CHECK OPTION of the view that an UPDATE names. view may be nil.
func (tg *target) updateThroughView(view *schema.Table) error {
	if view == nil {
		return nil
	}
	base, err := planner.FindViewTarget(tg.env.Plan, view, "UPDATE")
	switch {
	case err == nil:
		return tg.addViewCheck(base)
	case planner.ChecksRows(tg.env.Plan, view):
		return notSupported("UPDATE through a view of several tables WITH CHECK OPTION")
	}
	return nil // a join view without CHECK OPTION
}

// checkViews appends to bad the positions of the rows that violate a view's CHECK OPTION. Without IGNORE, the first violation is an
// error.
func (te *tableExprs) checkViews(rows [][]datum.Datum, bad []int) ([]int, error) {
	for _, v := range te.views {
		if len(rows) == 0 {
			break
		}
		holds, err := te.eval(v.tableExpr, rows)
		if err != nil {
			return nil, err
		}
		ft := v.compiled.Type()
		for k := range rows {
			if d := datum.FromColumn(holds, k, ft); !d.IsNull() && isTrue(d) || slices.Contains(bad, k) {
				continue
			}
			failed := value.Errorf(mysql.ErrViewCheckFailed, "CHECK OPTION failed '%s.%s'", v.view.DB, v.view.Name)
			if !te.tg.env.ignores {
				return nil, failed
			}
			te.tg.env.Plan.Expr.Warnings.Add(failed)
			bad = append(bad, k)
		}
	}
	return bad, nil
}

// isTrue reports whether the value of a condition, which may have any numeric type, is not 0.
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
