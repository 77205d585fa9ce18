package cost

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file asks the rows that ANALYZE has kept of a table what its columns say together: estimates of single columns multiply as if a city
// had nothing to do with its country.

// rowSample has columns of sampled rows, as expressions over columns of a plan want them.
type rowSample struct {
	batch column.Batch
	types []*tipb.FieldType
	at    map[*scalar.Column]int
}

// rowsOf gives columns of the sampled rows of a table; nil if it lacks some of them, or there is no sample.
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
		return nil // of a column that has another type since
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

// filter selects the rows of the sample that meet all conditions.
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
	if found.Sel == nil { // all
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
	// sampledLeast is how many rows conditions must be able to leave for a sample to be asked.
	sampledLeast = 100
	// sampledBranches is how long a disjunction may be for that: to make a filter of it takes longer than to read what it leaves.
	sampledBranches = 256
)

// sampledShare corrects the share of a scan's rows that its conditions leave, if that was found for each column by itself: it is kept within
// what the sample allows.
func (est *Estimator) sampledShare(s *logical.Scan, all *Estimate, apart float64) (share float64, sampled bool) {
	conds := make([]*scalar.Expr, 0, len(s.Conds))
	columns, most := scalar.ColumnSet{}, 1.0
	for _, c := range s.Conds {
		if c.IsVolatile() || !c.Touches(scalar.SetOf(s.Cols)) {
			continue
		}
		if len(scalar.SplitOr(nil, c)) > sampledBranches {
			return apart, false
		}
		conds = append(conds, c)
		columns.AddColumns(c)
		most = math.Min(most, all.shareAtMost(c))
	}
	if len(columns) < 2 || most*all.Rows < sampledLeast || est.Brief {
		return apart, false
	}
	rows := est.rowsOf(s.Table, columns)
	if rows == nil {
		return apart, false
	}
	found, ok := rows.filter(conds, est.expr)
	if !ok {
		return apart, false
	}
	share = Within(apart, found.Len(), rows.batch.Rows)
	if share < apart { // rows that came since may have what the sample has not
		share = math.Min(apart, share+est.Changed(s.Table)/math.Max(all.Rows, 1))
	}
	return share, true
}

// shareAtMost is the part of the rows for which a condition may hold, if those of its parts go together as well as they can.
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

// Within corrects a share that was expected by what a sample of n has: it is kept where the sample may well come from it.
func Within(share float64, hits, n int) float64 {
	least, most := bounds(hits)
	return math.Min(math.Max(share, least/float64(n)), most/float64(n))
}

// SampledRows gives columns of at most so many sampled rows of a scan that meet its conditions; ok is false if there is no sample.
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
	if step := (len(found.Sel) + most - 1) / most; step > 1 { // from everywhere: they are in the order of their keys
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

// FilterRows selects the rows that meet conditions on their columns; ok is false where these cannot be evaluated.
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

// sampledTogether is what together is for columns without a common index.
func (est *Estimator) sampledTogether(s *logical.Scan, equal map[int]bool) float64 {
	if len(equal) < 2 || est.Brief {
		return 1
	}
	var keys []*scalar.Expr
	apart := 1.0
	for i, off := range s.Offsets {
		if equal[off] {
			keys = append(keys, scalar.Ref(s.Cols[i]))
			apart *= math.Max(est.ColumnNDV(s.Table, off), 1)
		}
	}
	if distinct := est.combinations(keys); distinct > 0 {
		return math.Max(apart/distinct, 1)
	}
	return 1
}

// GroupsOf is how many groups rows have by several columns of one table; 0 if a sample does not tell. Of the values that conditions have left of the columns, all
// groups are there; what else the rows have lost, they have lost from all groups alike.
func (est *Estimator) GroupsOf(keys []*scalar.Column, rows *Estimate) float64 {
	if est.Brief || len(keys) == 0 || est.columns[keys[0]].table == nil {
		return 0
	}
	refs := make([]*scalar.Expr, len(keys))
	left := 1.0
	for i, c := range keys {
		refs[i] = scalar.Ref(c)
		from := est.columns[c]
		if n := rows.NdvOf(c); n > 0 && from.table != nil {
			left *= math.Min(n/math.Max(est.ColumnNDV(from.table, from.offset), 1), 1)
		}
	}
	all, _ := est.TableRows(est.columns[keys[0]].table)
	groups := est.combinations(refs)
	kept := rows.Rows / math.Max(all*left, 1)
	if groups == 0 || kept >= 1 {
		return groups * left
	}
	return groups * left * (1 - math.Pow(1-kept, all/groups))
}

// combinations is how many combinations of values several keys have that are columns of one table; 0 if a sample does not tell.
func (est *Estimator) combinations(keys []*scalar.Expr) float64 {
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
		if from, ok := est.tableColumn(k); ok && distinct > 0 { // what is known of one column comes from many more rows
			distinct = math.Max(distinct, est.ColumnNDV(t, from.offset))
		}
	}
	return distinct
}

// bounds are the numbers of hits between which the expected one lies in nine of ten cases, by Byar's approximation of the Poisson distribution.
func bounds(hits int) (least, most float64) {
	const z = 1.645
	k := float64(hits)
	if hits > 0 {
		least = math.Max(k*math.Pow(1-1/(9*k)-z/(3*math.Sqrt(k)), 3), 0)
	}
	k++
	return least, k * math.Pow(1-1/(9*k)+z/(3*math.Sqrt(k)), 3)
}
