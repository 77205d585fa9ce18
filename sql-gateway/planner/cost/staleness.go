package cost

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// MinGuessedRows is the number of changed rows from which statistics can be too stale for an estimate.
const MinGuessedRows = 1000

// IsGuess reports whether the statistics are too stale to estimate restriction r on col. That requires MinGuessedRows changed rows.
// In addition, either the table was never analyzed, or r admits values that ANALYZE did not see, such as new values of an ascending
// key.
func (est *Estimator) IsGuess(col *scalar.Column, r keyrange.Restriction) bool {
	from, ok := est.columns[col]
	if !ok {
		return false
	}
	now := est.statsOf(from.table)
	if now == nil || now.Changed < MinGuessedRows {
		return false
	}
	w := est.histogramOf(col)
	if w == nil || !w.form.Supports(r) {
		return est.valuesOf(from.table) == nil
	}
	if r.IsPoint() {
		return slices.ContainsFunc(r.Points, w.isUnseen)
	}
	end, some, _ := w.form.Between(nil, r.Bounds)
	return some && w.isBeyond(end.End)
}

// isUnseen reports whether the histogram has no rows with the value pt.
func (v *columnValues) isUnseen(pt *scalar.Expr) bool {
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
