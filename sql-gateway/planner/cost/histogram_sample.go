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

// UseContext sets the context in which expressions are evaluated on samples. The estimator uses a copy that tolerates truncation
// and overflow, and discards warnings. Without a context, no expressions are evaluated.
func (est *Estimator) UseContext(ctx *expr.Context) {
	if ctx == nil {
		return
	}
	own := *ctx
	own.Flags, own.Warnings = dag.FlagInSelect|dag.FlagIgnoreTruncate|dag.FlagOverflowAsWarning, &expr.Warnings{}
	est.expr = &own
}

// histogramSample is a weighted sample of the only column of an expression: the upper bound of each histogram bucket, weighted by
// the bucket's rows.
type histogramSample struct {
	*statistics.Column
	batch column.Batch
	rows  []float64
	types []*tipb.FieldType
	pb    *tipb.Expr
}

// sampleFor returns the histogram sample for e. It returns nil unless e is non-volatile and references exactly one column, whose
// values can be decoded from a histogram.
func (est *Estimator) sampleFor(e *scalar.Expr) *histogramSample {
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
	if v == nil || len(v.Buckets) == 0 || !keyrange.Ordered(c.Type) ||
		scalar.EvalOf(c.Type) == scalar.EvalString && !keyrange.IsBytewise(c.Type) {
		return nil
	}
	pb, err := e.Plain().Pb(map[*scalar.Column]int{col: 0})
	if err != nil {
		return nil
	}
	s := &histogramSample{Column: v, types: []*tipb.FieldType{c.Type}, pb: pb}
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

// sampleShare estimates the selectivity of c by evaluating it on the histogram sample of its column.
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
	floor := 0.5 / float64(len(s.rows)) // the resolution of a sample of this size
	return math.Min(math.Max(rows/all, floor), 1), true
}

// sampleDistinct estimates the number of distinct values of e by evaluating it on the histogram sample of its column. It returns 0
// if there is no such sample.
func (est *Estimator) sampleDistinct(e *scalar.Expr) float64 {
	s := est.sampleFor(e)
	if s == nil {
		return 0
	}
	compiled, err := expr.Compile(s.pb, s.types, est.expr)
	if err != nil {
		return 0
	}
	eval := func(b column.Batch) (texts []string) {
		results, err := compiled.Eval(b)
		for i := 0; i < b.Rows && err == nil; i++ {
			texts = append(texts, string(datum.FromColumn(results, i, e.Type).AppendText(nil, e.Type)))
		}
		return texts
	}
	results, seen := eval(s.batch), map[string]bool{}
	for _, text := range results {
		seen[text] = true
	}
	if 2*len(seen) <= len(s.rows) { // most values repeat, so the sample has probably seen all of them
		return float64(len(seen))
	}
	steps := math.Max(s.timeSteps(results, eval), float64(len(seen)))
	return math.Max(math.Min(s.Distinct*float64(len(seen))/float64(len(s.rows)), steps), 1)
}
