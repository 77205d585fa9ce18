package cost

import (
	"bytes"
	"math"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// columnValues is what is known of a column's values: what ANALYZE has seen, and how many rows have changed since.
type columnValues struct {
	*statistics.Column
	form keyrange.Form
	seen float64 // the rows that ANALYZE met
	now  *catalog.TableStats
}

// wordShare is the part of a bucket that a range of strings within it is taken to have, at least.
const wordShare = 0.25

// average is the number of rows of one value.
func (v *columnValues) average() float64 {
	return (v.seen - v.Nulls) / math.Max(v.Distinct, 1)
}

// points is the share of the rows that have one of several values.
func (v *columnValues) points(list []*scalar.Expr) float64 {
	rows := 0.0
	for _, pt := range list {
		rows += v.point(pt)
	}
	return math.Min(rows/v.seen, 1)
}

func (v *columnValues) point(pt *scalar.Expr) float64 {
	if pt == nil {
		return v.Nulls
	}
	key, fit := v.form.AppendPoint(nil, pt)
	switch fit {
	case keyrange.Unknown:
		return v.average()
	case keyrange.Never:
		return 0
	}
	rows, ok := v.Equal(key)
	if !ok || rows == 0 { // one that ANALYZE has not met, or that came later
		unseen := float64(v.now.Changed)
		if !ok {
			unseen = math.Inf(1)
		}
		return math.Min(v.average(), unseen)
	}
	return rows
}

// between is the share of the rows within bounds; ok is false where their values are not known yet.
func (v *columnValues) between(bounds []*scalar.Expr) (share float64, ok bool) {
	for _, c := range bounds {
		if keyrange.NotNull(c) == nil && !c.Args[1].IsConst() {
			return 0, false
		}
	}
	r, some, _ := v.form.Between(nil, bounds)
	if !some {
		return 0, true
	}
	span := v.Between(r.Start, r.End)
	rows := span.Likely
	if scalar.EvalOf(v.form.Type) == scalar.EvalString { // words are no numbers: where they are between two others nobody knows
		rows = math.Max(rows, span.Least+(span.Most-span.Least)*wordShare)
	}
	// Values that grow are above those that were there: of rows that came since, a range without an end has all.
	if grown := float64(v.now.Rows) - v.seen; grown > 0 && v.isBeyond(r.End) {
		return math.Min((rows+grown)/float64(v.now.Rows), 1), true
	}
	return math.Min(rows/v.seen, 1), true
}

// isBeyond reports whether a bound is above all values that were there.
func (v *columnValues) isBeyond(end []byte) bool {
	n := len(v.Buckets)
	return end == nil || n == 0 || bytes.Compare(end, v.Buckets[n-1].Upper) > 0
}
