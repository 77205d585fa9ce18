package cost

import (
	"maps"
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// tableColumn identifies the table column from which a plan column derives.
type tableColumn struct {
	table  *schema.Table
	offset int
}

// statsOf returns the statistics of t, or nil if it has none. It caches them for the statement.
func (est *Estimator) statsOf(t *schema.Table) *catalog.TableStats {
	st, ok := est.tables[t.ID]
	if !ok {
		if t.Files != nil {
			st = &catalog.TableStats{Rows: t.Files.Statistics.Rows, Values: t.Files.Statistics}
		} else if found, known := est.schema.Stats(t.ID); known {
			st = &found
		}
		est.tables[t.ID] = st
	}
	return st
}

// valuesOf returns the results of ANALYZE for t, or nil if it was not analyzed or was empty.
func (est *Estimator) valuesOf(t *schema.Table) *statistics.Table {
	st := est.statsOf(t)
	if st != nil && st.Evicted {
		st.Values, st.Evicted = est.schema.LoadHistograms(t.ID), false
	}
	if st != nil && st.Values != nil && st.Values.Rows > 0 {
		return st.Values
	}
	return nil
}

// analyzed reports whether c derives from an analyzed table.
func (est *Estimator) analyzed(c *scalar.Column) bool {
	from, ok := est.columns[c]
	return ok && est.valuesOf(from.table) != nil
}

// TableRows returns the estimated number of rows of t. known is false if that is a default.
func (est *Estimator) TableRows(t *schema.Table) (rows float64, known bool) {
	if t.IsGenerated() {
		return 100, false
	}
	if st := est.statsOf(t); st != nil {
		return math.Max(float64(st.Rows), 1), true
	}
	return defaultRows, false
}

// Changed returns the number of rows of t that have changed since ANALYZE.
func (est *Estimator) Changed(t *schema.Table) float64 {
	if st := est.statsOf(t); st != nil {
		return float64(st.Changed)
	}
	return 0
}

// ColumnNDV estimates the number of distinct values of the column of t at offset off. It returns 0 if that is unknown.
func (est *Estimator) ColumnNDV(t *schema.Table, off int) float64 {
	if off < 0 {
		return 0
	}
	rows, _ := est.TableRows(t)
	if CoversUnique(t, map[int]bool{off: true}) {
		return rows
	}
	if t.IsGenerated() {
		return 0
	}
	if c := est.valuesOf(t).Column(t.Columns[off].ID); c != nil {
		return math.Max(c.Distinct, 1)
	}
	for _, ix := range t.Indexes { // assume that the leading column of an index is selective
		if len(ix.Columns) > 0 && ix.Columns[0].Offset == off {
			return math.Max(rows/rowsPerKey, math.Min(rows, rowsPerKey))
		}
	}
	return 0
}

// ValuesOf returns the number of distinct values of a single-column foreign key. It returns 0 if refs has several columns or its
// table was not analyzed.
func (est *Estimator) ValuesOf(refs []*scalar.Column) float64 {
	if len(refs) != 1 || !est.analyzed(refs[0]) {
		return 0
	}
	return est.ColumnNDV(est.columns[refs[0]].table, est.columns[refs[0]].offset)
}

// Key returns the statistics of index ix, or of the clustered key if ix is nil. It returns nil if there are none, as for a key of
// one column.
func (est *Estimator) Key(t *schema.Table, ix *schema.Index) *statistics.Key {
	for _, x := range t.Indexes {
		if x == ix || ix == nil && x.Clustered {
			return est.valuesOf(t).Key(x.ID)
		}
	}
	return nil
}

// Base returns the estimate for the unfiltered table of s. It also records the table columns from which the scan's columns derive.
func (est *Estimator) Base(s *logical.Scan) *Estimate {
	rows, _ := est.TableRows(s.Table)
	e := &Estimate{Rows: rows, Ndv: map[*scalar.Column]float64{}, of: est}
	for i, c := range s.Cols {
		if s.Offsets[i] >= 0 && !s.Table.IsGenerated() {
			est.columns[c] = tableColumn{s.Table, s.Offsets[i]}
		}
		if n := est.ColumnNDV(s.Table, s.Offsets[i]); n > 0 {
			e.Ndv[c] = n
		}
	}
	for _, g := range s.Generated {
		if est.valuesOf(s.Table).Column(s.Table.Columns[g.Offset].ID) != nil {
			est.columns[g.Col] = tableColumn{s.Table, g.Offset}
			e.Ndv[g.Col] = est.ColumnNDV(s.Table, g.Offset)
		}
		if e.Ndv[g.Col] == 0 {
			e.Ndv[g.Col] = math.Max(rows/rowsPerGeneratedValue, 1)
		}
	}
	return e
}

// rowsPerGeneratedValue is the assumed number of rows per value of an indexed generated column without statistics. The index
// suggests that the column is selective.
const rowsPerGeneratedValue = 10

func (est *Estimator) estimateScan(s *logical.Scan) *Estimate {
	s = est.LikelyScan(s)
	e := est.Base(s)
	equal := EquatedOffsets(s, s.Conds)
	if CoversUnique(s.Table, equal) {
		e.Rows = 1
		return e
	}
	correlation := est.sampledCorrelation(s, equal)
	share := math.Min(e.Selectivity(est.estimationConds(s))*math.Max(est.indexCorrelation(s.Table, equal), correlation), 1)
	share, sampled := est.sampledShare(s, e, share)
	if est.CountedShare != nil && !est.Brief {
		share = est.CountedShare(s, share)
	}
	e = e.scaled(share)
	e.Ndv = restrictNDV(e.Ndv, s.Conds)
	e.Sampled, e.Open = sampled || correlation > 1, hasRuntimeBounds(s)
	return e
}

// estimationConds returns the predicates of s for estimation. It replaces a predicate with its equivalent over a generated column
// if that column has statistics.
func (est *Estimator) estimationConds(s *logical.Scan) []*scalar.Expr {
	if len(s.Generated) == 0 || est.Restate == nil {
		return s.Conds
	}
	out := make([]*scalar.Expr, len(s.Conds))
	for i, c := range s.Conds {
		out[i] = c
		for _, r := range est.Restate(s, c) {
			if from, ok := est.columns[restricted(r)]; ok && est.valuesOf(from.table).Column(from.table.Columns[from.offset].ID) != nil {
				out[i] = r
			}
		}
	}
	return out
}

// indexCorrelation returns the factor by which equalities on the columns in equal select more rows than independence predicts: a
// city implies its country, for example. It uses the numbers of distinct prefixes of the indexes of t.
func (est *Estimator) indexCorrelation(t *schema.Table, equal map[int]bool) float64 {
	most := 1.0
	for _, ix := range t.Indexes {
		k := est.valuesOf(t).Key(ix.ID)
		if k == nil {
			continue
		}
		independent := 1.0
		for i, distinct := range k.Prefixes {
			if !equal[ix.Columns[i].Offset] {
				break
			}
			independent *= est.ColumnNDV(t, ix.Columns[i].Offset)
			most = math.Max(most, independent/math.Max(distinct, 1))
		}
	}
	return most
}

// valueShare estimates the selectivity of restriction r from the histogram of col, or from the model in having.go if col is the
// result of an aggregate function. ok is false if neither applies.
func (est *Estimator) valueShare(col *scalar.Column, r keyrange.Restriction) (share float64, ok bool) {
	if est == nil {
		return 0, false
	}
	if g, ok := est.groups[col]; ok {
		return est.groupShare(g, r)
	}
	w := est.histogramOf(col)
	if w == nil || !w.form.Supports(r) {
		return 0, false
	}
	if r.IsPoint() {
		share = est.pointsShare(col, w, r.Points)
	} else if share, ok = w.between(r.Bounds); !ok {
		return 0, false
	}
	if est.OnKeyColumn != nil && decidesIndex(est.columns[col]) {
		est.OnKeyColumn(ColumnEstimate{Rows: share * float64(w.now.Rows), Guess: est.IsGuess(col, r)})
	}
	return share, true
}

// longList is the number of values or branches from which a list is worth special treatment.
const longList = 256

// listKey identifies the values of a column in one predicate.
type listKey struct {
	col   *scalar.Column
	first **scalar.Expr
	n     int
}

// pointsShare is v.points for col. It looks a long list up only once, although each access path asks for it.
func (est *Estimator) pointsShare(col *scalar.Column, v *columnValues, list []*scalar.Expr) float64 {
	if len(list) < longList {
		return v.points(list)
	}
	key := listKey{col, &list[0], len(list)}
	share, ok := est.lists[key]
	if !ok {
		if est.lists == nil {
			est.lists = map[listKey]float64{}
		}
		share = v.points(list)
		est.lists[key] = share
	}
	return share
}

// ColumnEstimate is the number of rows that the predicates on one column select.
type ColumnEstimate struct {
	Rows  float64
	Guess bool // see IsGuess
}

// decidesIndex reports whether c is a column of an index, in a table that has a secondary one.
func decidesIndex(c tableColumn) bool {
	secondary, indexed := false, false
	for _, ix := range c.table.Indexes {
		secondary = secondary || !ix.Clustered
		indexed = indexed || ix.HasWhole(c.offset)
	}
	return secondary && indexed
}

// restrictNDV returns a copy of ndv in which each column has at most as many values as conds list for it.
func restrictNDV(ndv map[*scalar.Column]float64, conds []*scalar.Expr) map[*scalar.Column]float64 {
	left := maps.Clone(ndv)
	for _, c := range conds {
		for col, listed := range listedValues(c) {
			if left[col] == 0 || left[col] > listed {
				left[col] = listed
			}
		}
	}
	return left
}

// listedValues returns, for each column that c restricts to a list of constants, the length of that list. A column of an OR counts
// only if every branch restricts it, and the branches are few.
func listedValues(c *scalar.Expr) map[*scalar.Column]float64 {
	if and := scalar.SplitAnd(nil, c); len(and) > 1 {
		return restrictNDV(map[*scalar.Column]float64{}, and)
	}
	if or := scalar.SplitOr(nil, c); len(or) > longList {
		return nil
	} else if len(or) > 1 {
		sum := listedValues(or[0])
		for _, branch := range or[1:] {
			listed := listedValues(branch)
			for col := range sum {
				if sum[col] += listed[col]; listed[col] == 0 {
					delete(sum, col)
				}
			}
		}
		return sum
	}
	info, _ := scalar.CmpOpOf(c.Sig)
	if c.Kind != scalar.KindFunc || c.Name != "in" && info.Op != scalar.CmpEQ || !c.Args[0].IsCol() ||
		slices.ContainsFunc(c.Args[1:], func(e *scalar.Expr) bool { return !e.IsConst() }) {
		return nil
	}
	return map[*scalar.Column]float64{c.Args[0].Col: float64(len(c.Args) - 1)}
}
