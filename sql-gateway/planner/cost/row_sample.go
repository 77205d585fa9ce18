package cost

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file estimates correlated columns from the row sample that ANALYZE stores. Multiplying the selectivities of single columns
// assumes independence, which is wrong for columns such as city and country.

// rowSample holds some columns of sampled rows, and maps the columns of a plan to their positions.
type rowSample struct {
	batch column.Batch
	types []*tipb.FieldType
	at    map[*scalar.Column]int
}

// rowsOf returns the given columns of the row sample of t. It returns nil if there is no sample, or if it lacks one of the columns.
func (est *Estimator) rowsOf(t *schema.Table, columns scalar.ColumnSet) *rowSample {
	if t == nil || est.expr == nil {
		return nil
	}
	values := est.valuesOf(t)
	if values == nil || values.Sample == nil || values.Sample.Count == 0 {
		return nil
	}
	read, err := values.Sample.Read(t, func() map[int64]*tipb.FieldType {
		types := make(map[int64]*tipb.FieldType, len(t.Columns))
		for _, c := range t.Columns {
			types[c.ID] = c.Type
		}
		return types
	})
	if err != nil {
		return nil // a column's type has changed since ANALYZE
	}
	s := &rowSample{batch: column.Batch{Rows: values.Sample.Count}, at: make(map[*scalar.Column]int, len(columns))}
	for c := range columns {
		from, ok := est.columns[c]
		if !ok || from.table != t || read[t.Columns[from.offset].ID] == nil {
			return nil
		}
		s.at[c] = len(s.types)
		s.types = append(s.types, t.Columns[from.offset].Type)
		s.batch.Cols = append(s.batch.Cols, read[t.Columns[from.offset].ID])
	}
	return s
}

// filter selects the sampled rows that satisfy all conds. ok is false if they cannot be evaluated.
func (s *rowSample) filter(conds []*scalar.Expr, ctx *expr.Context) (found column.Batch, ok bool) {
	list, ok := s.translate(conds)
	if !ok {
		return found, false
	}
	f, err := expr.NewFilter(list, s.types, ctx)
	if err != nil {
		return found, false
	}
	found = s.batch
	if found.Sel, err = f.Apply(s.batch); err != nil {
		return found, false
	}
	if found.Sel == nil { // all rows match
		for i := range found.Rows {
			found.Sel = append(found.Sel, int32(i))
		}
	}
	return found, true
}

func (s *rowSample) translate(exprs []*scalar.Expr) (list []*tipb.Expr, ok bool) {
	for _, e := range exprs {
		pb, err := e.Plain().Pb(s.at)
		if err != nil {
			return nil, false
		}
		list = append(list, pb)
	}
	return list, true
}

const (
	// minSampledRows is the minimum upper bound on a scan's result for the sample to be consulted.
	minSampledRows = 100
	// maxSampledBranches is the maximum number of branches of an OR that is evaluated on the sample. Compiling a longer one takes
	// more time than reading the rows that it selects.
	maxSampledBranches = 256
)

// sampledShare corrects independent, the selectivity of a scan under the independence assumption. It clamps it to the confidence
// interval of the selectivity in the row sample. all is the estimate of the unfiltered table. sampled reports whether the sample
// was used.
func (est *Estimator) sampledShare(s *logical.Scan, all *Estimate, independent float64) (share float64, sampled bool) {
	conds := make([]*scalar.Expr, 0, len(s.Conds))
	columns := scalar.ColumnSet{}
	for _, c := range s.Conds {
		if est.Brief || len(scalar.SplitOr(nil, c)) > maxSampledBranches {
			return independent, false
		}
		if !c.IsVolatile() && c.Touches(scalar.SetOf(s.Cols)) {
			conds = append(conds, c)
			columns.AddColumns(c)
		}
	}
	selectsFew := func(c *scalar.Expr) bool { return all.shareAtMost(c)*all.Rows < minSampledRows }
	if len(columns) < 2 || all.Rows < minSampledRows || slices.ContainsFunc(conds, selectsFew) {
		return independent, false
	}
	rows := est.rowsOf(s.Table, columns)
	if rows == nil {
		return independent, false
	}
	found, ok := rows.filter(conds, est.expr)
	if !ok {
		return independent, false
	}
	share = Within(independent, found.Len(), rows.batch.Rows)
	if share < independent { // rows changed since ANALYZE may match, although the sample lacks them
		share = math.Min(independent, share+est.Changed(s.Table)/math.Max(all.Rows, 1))
	}
	return share, true
}

// shareAtMost returns an upper bound on the selectivity of c for any correlation between its terms.
func (e *Estimate) shareAtMost(c *scalar.Expr) float64 {
	if and := scalar.SplitAnd(nil, c); len(and) > 1 {
		most := 1.0
		for _, part := range and {
			most = math.Min(most, e.shareAtMost(part))
		}
		return most
	}
	if or := scalar.SplitOr(nil, c); len(or) > 1 {
		sum := 0.0
		for _, part := range or {
			sum += e.shareAtMost(part)
		}
		return math.Min(sum, 1)
	}
	return e.Share(c)
}

// Within clamps an expected selectivity to the 90% confidence interval of a sample of n rows with the given number of hits.
func Within(share float64, hits, n int) float64 {
	least, most := confidenceBounds(hits)
	return math.Min(math.Max(share, least/float64(n)), most/float64(n))
}

// SampledRows returns the columns wanted of up to most sampled rows that satisfy the predicates of s. ok is false if there is no
// sample or the predicates cannot be evaluated.
func (est *Estimator) SampledRows(s *logical.Scan, wanted []*scalar.Column, most int) (rows column.Batch, ok bool) {
	columns := scalar.SetOf(wanted)
	columns.AddColumns(s.Conds...)
	sample := est.rowsOf(s.Table, columns)
	if sample == nil || scalar.AnyVolatile(s.Conds) {
		return rows, false
	}
	found, ok := sample.filter(s.Conds, est.expr)
	if !ok {
		return rows, false
	}
	if step := (len(found.Sel) + most - 1) / most; step > 1 { // select evenly, because the sample is in key order
		spread := make([]int32, 0, most)
		for i := 0; i < len(found.Sel); i += step {
			spread = append(spread, found.Sel[i])
		}
		found.Sel = spread
	}
	found.Cols = nil
	for _, c := range wanted {
		found.Cols = append(found.Cols, sample.batch.Cols[sample.at[c]])
	}
	return column.Compact(found), true
}

// FilterRows selects the rows that satisfy conds, which reference columns. ok is false if conds cannot be evaluated.
func (est *Estimator) FilterRows(columns []*scalar.Column, rows column.Batch, conds []*scalar.Expr) (found column.Batch, ok bool) {
	if est.expr == nil || scalar.AnyVolatile(conds) {
		return rows, false
	}
	s := &rowSample{batch: rows, at: scalar.OffsetsOf(columns)}
	for _, c := range columns {
		s.types = append(s.types, c.Type)
	}
	return s.filter(conds, est.expr)
}

// sampledCorrelation is indexCorrelation for columns without a common index. It uses the row sample.
func (est *Estimator) sampledCorrelation(s *logical.Scan, equal map[int]bool) float64 {
	if len(equal) < 2 || est.Brief {
		return 1
	}
	var keys []*scalar.Expr
	independent := 1.0
	for i, off := range s.Offsets {
		if equal[off] {
			keys = append(keys, scalar.Ref(s.Cols[i]))
			independent *= math.Max(est.ColumnNDV(s.Table, off), 1)
		}
	}
	if distinct := est.jointNDV(keys); distinct > 0 {
		return math.Max(independent/distinct, 1)
	}
	return 1
}

// GroupsOf estimates the number of groups in rows by several columns of one table. It returns 0 if the sample cannot answer.
//
// It assumes that predicates on the keys remove whole groups, and that all other predicates remove rows uniformly from all groups.
func (est *Estimator) GroupsOf(keys []*scalar.Column, rows *Estimate) float64 {
	if est.Brief || len(keys) == 0 || est.columns[keys[0]].table == nil {
		return 0
	}
	refs := make([]*scalar.Expr, len(keys))
	keySelectivity := 1.0
	for i, c := range keys {
		refs[i] = scalar.Ref(c)
		from := est.columns[c]
		if n := rows.NdvOf(c); n > 0 && from.table != nil {
			keySelectivity *= math.Min(n/math.Max(est.ColumnNDV(from.table, from.offset), 1), 1)
		}
	}
	all, _ := est.TableRows(est.columns[keys[0]].table)
	groups := est.jointNDV(refs)
	kept := rows.Rows / math.Max(all*keySelectivity, 1)
	if groups == 0 || kept >= 1 {
		return groups * keySelectivity
	}
	return groups * keySelectivity * (1 - math.Pow(1-kept, all/groups))
}

// jointNDV estimates the number of distinct value combinations of two or more keys over one table. It returns 0 if the sample
// cannot answer.
func (est *Estimator) jointNDV(keys []*scalar.Expr) float64 {
	if len(keys) < 2 {
		return 0
	}
	columns := scalar.ColumnSet{}
	columns.AddColumns(keys...)
	var t *schema.Table
	for c := range columns {
		t = est.columns[c].table
	}
	if t == nil {
		return 0
	}
	rows := est.rowsOf(t, columns)
	if rows == nil {
		return 0
	}
	list, ok := rows.translate(keys)
	if !ok {
		return 0
	}
	values, types := make([]arrow.Array, len(keys)), make([]*tipb.FieldType, len(keys))
	for i, pb := range list {
		compiled, err := expr.Compile(pb, rows.types, est.expr)
		if err != nil {
			return 0
		}
		if values[i], err = compiled.Eval(rows.batch); err != nil {
			return 0
		}
		types[i] = compiled.Type()
	}
	distinct := statistics.Distinct(values, types, rows.batch.Rows, est.valuesOf(t).Rows)
	for _, k := range keys {
		if from, ok := est.tableColumn(k); ok && distinct > 0 { // single-column statistics are based on many more rows
			distinct = math.Max(distinct, est.ColumnNDV(t, from.offset))
		}
	}
	return distinct
}

// confidenceBounds returns the 90% confidence interval for the expected number of hits, by Byar's approximation for the Poisson
// distribution.
func confidenceBounds(hits int) (least, most float64) {
	const z = 1.645
	k := float64(hits)
	if hits > 0 {
		least = math.Max(k*math.Pow(1-1/(9*k)-z/(3*math.Sqrt(k)), 3), 0)
	}
	k++
	return least, k * math.Pow(1-1/(9*k)+z/(3*math.Sqrt(k)), 3)
}
