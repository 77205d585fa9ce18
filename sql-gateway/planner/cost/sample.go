package cost

import (
	"maps"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// UseContext tells in which context the statement evaluates expressions.
func (est *Estimator) UseContext(ctx *expr.Context) {
	if ctx == nil {
		return
	}
	own := *ctx
	own.Flags, own.Warnings = dag.FlagInSelect|dag.FlagIgnoreTruncate|dag.FlagOverflowAsWarning, &expr.Warnings{}
	est.expr = &own
}

// sample has values of the only column of an expression, and for how many rows each of them stands.
type sample struct {
	*statistics.Column
	batch column.Batch
	rows  []float64
	types []*tipb.FieldType
	pb    *tipb.Expr
}

// sampleFor gives what the histogram of e's column has as a sample of its values; nil if e has not just one column, or
// its values are not known.
func (est *Estimator) sampleFor(e *scalar.Expr) *sample {
	if est == nil || est.expr == nil || e.IsVolatile() {
		return nil
	}
	cols := scalar.ColumnSet{}
	if cols.AddColumns(e); len(cols) != 1 {
		return nil
	}
	col := slices.Collect(maps.Keys(cols))[0]
	from, ok := est.columns[col]
	if !ok {
		return nil
	}
	c := from.table.Columns[from.offset]
	v := est.valuesOf(from.table).Column(c.ID)
	if v == nil || len(v.Buckets) == 0 || !keyrange.Ordered(c.Type) || scalar.EvalOf(c.Type) == scalar.EvalString && !keyrange.IsBytewise(c.Type) {
		return nil
	}
	pb, err := e.Plain().Pb(map[*scalar.Column]int{col: 0})
	if err != nil {
		return nil
	}
	s := &sample{Column: v, types: []*tipb.FieldType{c.Type}, pb: pb}
	values := column.NewBuilder(c.Type, len(v.Buckets))
	for _, b := range v.Buckets {
		if err := statistics.Value(b.Upper, c.Type).AppendTo(values); err != nil {
			return nil
		}
		s.rows = append(s.rows, b.Rows)
	}
	s.batch = column.Batch{Rows: len(s.rows), Cols: []arrow.Array{values.Detach()}}
	return s
}

// sampleShare tries a condition on the values of its column.
func (est *Estimator) sampleShare(c *scalar.Expr) (share float64, ok bool) {
	s := est.sampleFor(c)
	if s == nil {
		return 0, false
	}
	f, err := expr.NewFilter([]*tipb.Expr{s.pb}, s.types, est.expr)
	if err != nil {
		return 0, false
	}
	hits := s.batch
	if hits.Sel, err = f.Apply(s.batch); err != nil {
		return 0, false
	}
	rows, all := 0.0, s.Nulls
	for i := range hits.Len() {
		rows += s.rows[hits.Row(i)]
	}
	for _, n := range s.rows {
		all += n
	}
	few := 0.5 / float64(len(s.rows)) // what a sample of this size does not see
	return math.Min(math.Max(rows/all, few), 1), true
}

// sampleDistinct is how many values an expression has, by those of its column; 0 if that cannot be said.
func (est *Estimator) sampleDistinct(e *scalar.Expr) float64 {
	s := est.sampleFor(e)
	if s == nil {
		return 0
	}
	compiled, err := expr.Compile(s.pb, s.types, est.expr)
	if err != nil {
		return 0
	}
	results, err := compiled.Eval(s.batch)
	if err != nil {
		return 0
	}
	seen := map[string]bool{}
	for i := range s.rows {
		seen[string(datum.FromColumn(results, i, e.Type).AppendText(nil, e.Type))] = true
	}
	if 2*len(seen) <= len(s.rows) { // most came more than once
		return float64(len(seen))
	}
	return math.Max(s.Distinct*float64(len(seen))/float64(len(s.rows)), 1)
}
