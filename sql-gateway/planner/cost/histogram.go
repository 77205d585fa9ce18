package cost

import (
	"bytes"
	"math"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// columnValues combines the histogram of a column with the current row counts of its table.
type columnValues struct {
	*statistics.Column
	form keyrange.Form
	seen float64 // the table's rows at the time of ANALYZE
	now  *catalog.TableStats
}

// histogramOf returns the histogram of a table's column, or nil.
func (est *Estimator) histogramOf(col *scalar.Column) *columnValues {
	from, ok := est.columns[col]
	if !ok {
		return nil
	}
	values, c := est.valuesOf(from.table), from.table.Columns[from.offset]
	v := values.Column(c.ID)
	if v == nil || from.table.Files != nil && len(v.Buckets) == 0 {
		return nil
	}
	w := &columnValues{Column: v, form: keyrange.Form{Type: c.Type}, seen: float64(values.Rows), now: est.statsOf(from.table)}
	if est.expr != nil && !col.InUTC {
		w.form.Zone = est.expr.Location
	}
	return w
}

// Skew returns how many more rows have the value of a random row of col than a random one of its values. It is 1 for a uniform or
// unknown column.
func (est *Estimator) Skew(col *scalar.Column) float64 {
	v := est.histogramOf(col)
	if v == nil {
		return 1
	}
	return math.Max(v.Collision()*v.Distinct, 1)
}

// MostRowsOfValues returns the highest estimate that any tuple of values of a scan's columns can get, including NULLs. ok is false
// if a column has no histogram.
func (est *Estimator) MostRowsOfValues(s *logical.Scan, cols []*scalar.Column) (rows float64, ok bool) {
	all, share, rarest, equal := est.Base(s).Rows, 1.0, 1.0, map[int]bool{}
	for _, col := range cols {
		v := est.histogramOf(col)
		if v == nil || len(v.Buckets) == 0 {
			return 0, false
		}
		most := max(v.Nulls, v.average())
		for _, b := range v.Buckets {
			most = max(most, b.Rows/max(b.Distinct, 1))
		}
		share, rarest, equal[est.columns[col].offset] = share*most/v.seen, min(rarest, most/v.seen), true
	}
	return all * min(share*est.indexCorrelation(s.Table, equal), rarest), true
}

// PrefixShare returns a lower bound on the fraction of the rows that an index of the first n characters of col cannot tell from
// the values and patterns of r.
func (est *Estimator) PrefixShare(col *scalar.Column, n int, r keyrange.Restriction) (share float64) {
	v := est.histogramOf(col)
	if v == nil {
		return 0
	}
	if v.form.Prefix = n; !r.IsPoint() {
		share, _ = v.between(r.Bounds)
	}
	for _, pt := range r.Points[:min(len(r.Points), longList)] {
		if pt == nil || !pt.IsConst() || pt.ValueKind() != datum.Bytes {
			continue
		}
		if len(pt.Peek().Bytes()) >= n {
			share = math.Max(share, v.Between(v.form.BeginningWith(nil, pt.Peek().Bytes())).Least/v.seen)
		}
		keys, _ := v.form.AppendKeys(nil, nil, pt) // these may be the keys of shorter values too
		for _, key := range keys {
			share = math.Max(share, v.Between(key, tablekey.PrefixNext(key)).Least/v.seen)
		}
	}
	return share
}

// minStringBucketShare is the minimum fraction of a partly covered bucket that a range of strings is assumed to contain.
const minStringBucketShare = 0.25

// average returns the average number of rows per non-NULL value.
func (v *columnValues) average() float64 {
	return (v.seen - v.Nulls) / math.Max(v.Distinct, 1)
}

// points estimates the fraction of the rows that have one of the values in list.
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
	if !ok || rows == 0 { // ANALYZE did not sample the value, or it was inserted later
		unseen := float64(v.now.Changed)
		if !ok { // the sample would probably have a value with more rows than one sampled row represents
			unseen += math.Max(v.seen/statistics.SampleRows, 1)
		}
		return math.Min(v.average(), unseen)
	}
	return rows
}

// between estimates the fraction of the rows within bounds. ok is false if a bound is not a constant.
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
	if scalar.EvalOf(v.form.Type) == scalar.EvalString { // interpolation within a bucket is unreliable for strings
		rows = math.Max(rows, span.Least+(span.Most-span.Least)*minStringBucketShare)
	}
	// Assume an ascending column: a range that extends beyond the histogram contains all rows added since ANALYZE.
	if grown := float64(v.now.Rows) - v.seen; grown > 0 && v.isBeyond(r.End) {
		return math.Min((rows+grown)/float64(v.now.Rows), 1), true
	}
	return math.Min(rows/v.seen, 1), true
}

// isBeyond reports whether the upper bound end is above all values in the histogram.
func (v *columnValues) isBeyond(end []byte) bool {
	n := len(v.Buckets)
	return end == nil || n == 0 || bytes.Compare(end, v.Buckets[n-1].Upper) > 0
}
