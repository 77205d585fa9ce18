package dml

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// viewCheck is the CHECK OPTION of a view that rows are written through.
type viewCheck struct {
	*tableExpr
	view *schema.Table
}

// addViewCheck makes the target enforce a view's CHECK OPTION, if it has one. err is the error of binding it.
func (tg *target) addViewCheck(check *bind.ViewCheck, err error) error {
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
	return tg.addViewCheck(bind.UpdateCheck(tg.env.Plan, view))
}

// codeReplaceInaccessible is MySQL's ER_REPLACE_INACCESSIBLE_ROWS.
const codeReplaceInaccessible = 3059

// checkReplaceable returns an error if REPLACE names a view, and r, which it is about to delete, is not a row of that view.
func (in *inserter) checkReplaceable(ctx context.Context, r []datum.Datum, handle []byte) error {
	tg := in.tg
	if tg.bound.View == nil {
		return nil
	}
	if in.inView == nil {
		q, err := planner.PlanInView(tg.env.Plan, &tg.bound)
		if err != nil {
			return err
		}
		if in.inView, err = q.Evaluator(ctx, tg.env.Runtime); err != nil {
			return err
		}
	}
	var rowID int64
	if len(tg.handles) == 0 {
		rowID = intHandle(handle)
	}
	if found, err := in.inView.Eval(append(slices.Clip(r), datum.NewInt64(rowID))); err != nil || !found.IsNull() {
		return err
	}
	return value.Errorf(codeReplaceInaccessible, "REPLACE cannot be executed as it requires deleting rows that are not in the view")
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
