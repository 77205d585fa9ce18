package cost

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// IsGuess reports whether statistics cannot know how many rows a restriction leaves that least rows may depend on: its values came after
// ANALYZE, as those of keys do that only grow, or there was none.
func (est *Estimator) IsGuess(col *scalar.Column, r keyrange.Restriction, least float64) bool {
	from, ok := est.columns[col]
	if !ok {
		return false
	}
	now := est.statsOf(from.table)
	if now == nil || float64(now.Changed) < least {
		return false
	}
	values, ft := est.valuesOf(from.table), from.table.Columns[from.offset].Type
	v := values.Column(from.table.Columns[from.offset].ID)
	if v == nil || !keyrange.Ordered(ft) {
		return values == nil
	}
	w := &columnValues{Column: v, form: keyrange.Form{Type: ft}, seen: float64(values.Rows), now: now}
	if r.IsPoint() {
		return slices.ContainsFunc(r.Points, w.isNew)
	}
	end, some, _ := w.form.Between(nil, r.Bounds)
	return some && w.isBeyond(end.End)
}

// isNew reports whether ANALYZE has not met a value.
func (v *columnValues) isNew(pt *scalar.Expr) bool {
	if pt == nil {
		return false
	}
	key, fit := v.form.AppendPoint(nil, pt)
	if fit != keyrange.Fits {
		return false
	}
	rows, _ := v.Equal(key)
	return rows == 0
}
