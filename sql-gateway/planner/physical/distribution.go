package physical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// distribution describes how rows are divided among the stores.
type distribution struct {
	// keys has, for each partitioning key of a stage, the columns that hold its value. Rows that agree in one column of each are in
	// the same task. It is nil for a scan, and if nothing is known.
	keys []scalar.ColumnSet
	// rangesOf is a scan whose regions divide the rows by ranges of each of rangeCols. Results do not depend on it, only costs.
	rangesOf  *Scan
	rangeCols scalar.ColumnSet
	// single says that one task has all rows.
	single bool
}

func haveSameRepresentation(a, b *scalar.Expr) bool { return sameRepresentation(a.Type, b.Type) }

// isOneOf reports whether e is one of cols, and compares its values as that column does.
func isOneOf(e *scalar.Expr, cols scalar.ColumnSet) bool {
	return e.IsCol() && cols[e.Col] && sameRepresentation(e.Type, e.Col.Type)
}

// through returns the distribution after an operator that computes the columns out from exprs.
func (d distribution) through(exprs []*scalar.Expr, out []*scalar.Column) distribution {
	passed := func(cols scalar.ColumnSet) scalar.ColumnSet {
		kept := scalar.ColumnSet{}
		for i, e := range exprs {
			if isOneOf(e, cols) && sameRepresentation(e.Type, out[i].Type) {
				kept[out[i]] = true
			}
		}
		return kept
	}
	next := distribution{rangesOf: d.rangesOf, rangeCols: passed(d.rangeCols), single: d.single}
	for _, cols := range d.keys {
		next.keys = append(next.keys, passed(cols))
	}
	return next
}

// hasCompleteGroups reports whether rows with equal values of keys are in the same task.
func (d distribution) hasCompleteGroups(keys []*scalar.Expr) bool {
	return d.single || len(d.keys) > 0 && !slices.ContainsFunc(d.keys, func(cols scalar.ColumnSet) bool {
		return !slices.ContainsFunc(keys, func(k *scalar.Expr) bool { return isOneOf(k, cols) })
	})
}

// rangeKey returns the partitioning by one of keys that leaves the rows on their stores, or nil.
func (d distribution) rangeKey(keys []*scalar.Expr) *RangeKey {
	if at := slices.IndexFunc(keys, func(k *scalar.Expr) bool { return isOneOf(k, d.rangeCols) }); at >= 0 {
		return &RangeKey{Key: at, Scan: d.rangesOf}
	}
	return nil
}

// staysUnder reports whether an exchange leaves the rows on their stores. by is nil for an exchange by hash.
func (d distribution) staysUnder(keys []*scalar.Expr, by *RangeKey) bool {
	if by != nil {
		return d.rangesOf == by.Scan && isOneOf(keys[by.Key], d.rangeCols)
	}
	return d.rangesOf == nil && len(keys) > 0 && slices.EqualFunc(keys, d.keys, isOneOf)
}

// exchangedBy returns the distribution after an exchange. Each list in sides has expressions whose values equal those of the keys.
func exchangedBy(by *RangeKey, sides ...[]*scalar.Expr) (d distribution) {
	for _, keys := range sides {
		for i, k := range keys {
			if i == len(d.keys) {
				d.keys = append(d.keys, scalar.ColumnSet{})
			}
			if k.IsCol() && sameRepresentation(k.Type, k.Col.Type) {
				d.keys[i][k.Col] = true
			}
		}
	}
	if by != nil && d.keys != nil {
		d.rangesOf, d.rangeCols = by.Scan, d.keys[by.Key]
	}
	return d
}
