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

// tableColumn is where a statement's column comes from.
type tableColumn struct {
	table  *schema.Table
	offset int
}

// statsOf is what is known of a table, nil if nothing is.
func (est *Estimator) statsOf(t *schema.Table) *catalog.TableStats {
	st, ok := est.tables[t.ID]
	if !ok {
		if found, known := est.schema.Stats(t.ID); known {
			st = &found
		}
		est.tables[t.ID] = st
	}
	return st
}

// valuesOf is what ANALYZE knows of a table, nil if it has seen no rows of it.
func (est *Estimator) valuesOf(t *schema.Table) *statistics.Table {
	if st := est.statsOf(t); st != nil && st.Values != nil && st.Values.Rows > 0 {
		return st.Values
	}
	return nil
}

// analyzed reports whether ANALYZE has seen the values of a column.
func (est *Estimator) analyzed(c *scalar.Column) bool {
	from, ok := est.columns[c]
	return ok && est.valuesOf(from.table) != nil
}

// TableRows is the estimated number of rows of a table.
func (est *Estimator) TableRows(t *schema.Table) (rows float64, known bool) {
	if t.Virtual {
		return 100, false
	}
	if st := est.statsOf(t); st != nil {
		return math.Max(float64(st.Rows), 1), true
	}
	return defaultRows, false
}

// Changed is how many rows of a table have changed since ANALYZE.
func (est *Estimator) Changed(t *schema.Table) float64 {
	if st := est.statsOf(t); st != nil {
		return float64(st.Changed)
	}
	return 0
}

// ColumnNDV is the number of distinct values of a table's column; 0 if unknown.
func (est *Estimator) ColumnNDV(t *schema.Table, off int) float64 {
	if off < 0 {
		return 0
	}
	rows, _ := est.TableRows(t)
	if CoversUnique(t, map[int]bool{off: true}) {
		return rows
	}
	if t.Virtual {
		return 0
	}
	if c := est.valuesOf(t).Column(t.Columns[off].ID); c != nil {
		return math.Max(c.Distinct, 1)
	}
	for _, ix := range t.Indexes { // who makes an index expects it to tell rows apart
		if len(ix.Columns) > 0 && ix.Columns[0].Offset == off {
			return math.Max(rows/rowsPerKey, math.Min(rows, rowsPerKey))
		}
	}
	return 0
}

// ValuesOf is how many distinct values ANALYZE has found in a column that refers to records; 0 if that is not known, or there are several columns.
func (est *Estimator) ValuesOf(refs []*scalar.Column) float64 {
	if len(refs) != 1 || !est.analyzed(refs[0]) {
		return 0
	}
	return est.ColumnNDV(est.columns[refs[0]].table, est.columns[refs[0]].offset)
}

// Key is what is known of an index, or of the record keys where ix is nil; nil if nothing is, or the key has one column.
func (est *Estimator) Key(t *schema.Table, ix *schema.Index) *statistics.Key {
	for _, x := range t.Indexes {
		if x == ix || ix == nil && x.Clustered {
			return est.valuesOf(t).Key(x.ID)
		}
	}
	return nil
}

// Base is the estimate of all rows of a scan's table.
func (est *Estimator) Base(s *logical.Scan) *Estimate {
	rows, _ := est.TableRows(s.Table)
	e := &Estimate{Rows: rows, Ndv: map[*scalar.Column]float64{}, of: est}
	for i, c := range s.Cols {
		if s.Offsets[i] >= 0 && !s.Table.Virtual {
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
			e.Ndv[g.Col] = math.Max(rows/rowsOfIndexed, 1)
		}
	}
	return e
}

// rowsOfIndexed is how many rows are thought to have a value of a generated column that ANALYZE has not seen: somebody has found it worth an
// index.
const rowsOfIndexed = 10

func (est *Estimator) estimateScan(s *logical.Scan) *Estimate {
	s = est.LikelyScan(s)
	e := est.Base(s)
	equal := EquatedOffsets(s, s.Conds)
	if CoversUnique(s.Table, equal) {
		e.Rows = 1
		return e
	}
	together := est.sampledTogether(s, equal)
	share := math.Min(e.Selectivity(est.counted(s))*math.Max(est.together(s.Table, equal), together), 1)
	share, sampled := est.sampledShare(s, e, share)
	if est.CountedShare != nil && !est.Brief {
		share = est.CountedShare(s, share)
	}
	e = e.times(share)
	e.Ndv = valuesLeft(e.Ndv, s.Conds)
	e.Sampled, e.Open = sampled || together > 1, hasOpenBounds(s)
	return e
}

// counted are the conditions of a scan as estimates count them: where a generated column has statistics, what they say of that.
func (est *Estimator) counted(s *logical.Scan) []*scalar.Expr {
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

// together is how many times more rows have given values of several columns than if the columns had nothing to do with each other: a
// city is in one country. The keys know it of their first columns.
func (est *Estimator) together(t *schema.Table, equal map[int]bool) float64 {
	most := 1.0
	for _, ix := range t.Indexes {
		k := est.valuesOf(t).Key(ix.ID)
		if k == nil {
			continue
		}
		apart := 1.0
		for i, distinct := range k.Prefixes {
			if !equal[ix.Columns[i].Offset] {
				break
			}
			apart *= est.ColumnNDV(t, ix.Columns[i].Offset)
			most = math.Max(most, apart/math.Max(distinct, 1))
		}
	}
	return most
}

// valueShare is the part of a table's rows whose value of a column is within a restriction, as ANALYZE has seen them.
func (est *Estimator) valueShare(col *scalar.Column, r keyrange.Restriction) (share float64, ok bool) {
	if est == nil {
		return 0, false
	}
	if g, ok := est.groups[col]; ok {
		return est.groupShare(g, r)
	}
	from, ok := est.columns[col]
	if !ok {
		return 0, false
	}
	values := est.valuesOf(from.table)
	c := from.table.Columns[from.offset]
	v := values.Column(c.ID)
	if v == nil || !keyrange.Ordered(c.Type) {
		return 0, false
	}
	w := &columnValues{Column: v, form: keyrange.Form{Type: c.Type}, seen: float64(values.Rows), now: est.statsOf(from.table)}
	if r.IsPoint() {
		return w.points(r.Points), true
	}
	return w.between(r.Bounds)
}

// valuesLeft are the numbers of distinct values that are left of columns where conditions list them.
func valuesLeft(ndv map[*scalar.Column]float64, conds []*scalar.Expr) map[*scalar.Column]float64 {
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

// listedValues are the numbers of values that a condition lists of columns: in each branch of a disjunction, or in any part of a conjunction.
func listedValues(c *scalar.Expr) map[*scalar.Column]float64 {
	if and := scalar.SplitAnd(nil, c); len(and) > 1 {
		return valuesLeft(map[*scalar.Column]float64{}, and)
	}
	if or := scalar.SplitOr(nil, c); len(or) > 1 {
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
