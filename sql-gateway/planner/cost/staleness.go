package cost

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// MinGuessedRows is the number of changed rows from which statistics can be too stale for an estimate.
const MinGuessedRows = 1000

// IsGuess reports whether the statistics are too coarse or too stale to estimate restriction r on col. Staleness requires
// MinGuessedRows changed rows. In addition, either the table was never analyzed, or r admits values that ANALYZE did not see, such
// as new values of an ascending key.
func (est *Estimator) IsGuess(col *scalar.Column, r keyrange.Restriction) bool {
	from, ok := est.columns[col]
	if !ok {
		return false
	}
	now := est.statsOf(from.table)
	stale := now != nil && now.Changed >= MinGuessedRows
	if !stale && (r.IsPoint() || scalar.EvalOf(col.Type) != scalar.EvalString) { // only strings are truncated
		return false
	}
	w := est.histogramOf(col)
	if w == nil || !w.form.Supports(r) {
		return stale && est.valuesOf(from.table) == nil
	}
	if r.IsPoint() {
		return slices.ContainsFunc(r.Points, w.isUnseen)
	}
	keys, some, _ := w.form.Between(nil, r.Bounds)
	return some && (stale && w.isBeyond(keys.End) || w.IsTooCoarseFor(keys.Start, keys.End))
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
