package logical

import (
	"slices"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Key is a text that equal functions share.
func (f *AggFunc) Key() string {
	k := f.Name
	if f.Distinct {
		k += " distinct"
	}
	if agg.IsPercentile(f.Tp) {
		k += " " + strconv.Quote(string(f.Description))
	}
	for _, a := range f.Args {
		k += "," + a.Key()
		if a.IsVolatile() { // SUM(RAND()) differs from another SUM(RAND())
			k += a.Identity()
		}
	}
	for _, o := range f.OrderBy {
		k += "/" + o.Expr.Key() + strconv.FormatBool(o.Desc)
	}
	return k
}

// AggFunc is one aggregate function of an Aggregate.
type AggFunc struct {
	Tp       tipb.ExprType
	Name     string
	Args     []*scalar.Expr
	Distinct bool
	Out      *scalar.Column
	OrderBy  []OrderItem // of GROUP_CONCAT; the separator is the last argument
	// Description is the marshalled wasm.Function of a user-defined aggregate, or the marshalled Percentile.
	Description []byte
	Percentile  agg.Percentile
}

// SumsFloats reports whether f adds up floating-point numbers. Its results for the parts of a group are rounded, so they do not
// give that for the whole group.
func (f *AggFunc) SumsFloats() bool { return len(f.Args) > 0 && agg.SumsFloats(f.Tp, f.Args[0].Type) }

// FirstRow returns the function that passes on the value of c in one row of each group.
func FirstRow(c *scalar.Column) *AggFunc {
	return &AggFunc{Tp: tipb.ExprType_First, Name: "firstrow", Args: []*scalar.Expr{scalar.Ref(c)}, Out: c}
}

// Aggregate groups by keys; without keys it gives exactly one row. KeyCols[i] carries Keys[i].
type Aggregate struct {
	Child   Node
	Keys    []*scalar.Expr
	KeyCols []*scalar.Column
	Aggs    []*AggFunc
}

func (n *Aggregate) Columns() []*scalar.Column {
	cols := make([]*scalar.Column, 0, len(n.Aggs)+len(n.KeyCols))
	for _, a := range n.Aggs {
		cols = append(cols, a.Out)
	}
	return append(cols, n.KeyCols...)
}
func (n *Aggregate) Inputs() []Node { return []Node{n.Child} }

// splittable are the functions that stores aggregate in part.
func splittable(tp tipb.ExprType) bool {
	switch tp {
	case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First,
		tipb.ExprType_Agg_BitAnd, tipb.ExprType_Agg_BitOr, tipb.ExprType_Agg_BitXor, tipb.ExprType_ApproxCountDistinct,
		agg.TypeWasm, agg.TypeMaxBy, agg.TypeMinBy, agg.TypeApproxPercentile: // the state of an exact percentile is all of its input
		return true
	}
	return agg.IsVariance(tp) || agg.IsBivariate(tp)
}

// Shape tells whether a grouping has DISTINCT aggregates, and whether all its functions can be split.
func (n *Aggregate) Shape() (distinct, split bool) {
	split = true
	for _, f := range n.Aggs {
		distinct = distinct || f.Distinct
		split = split && splittable(f.Tp)
	}
	return distinct, split
}

// SameDistinct reports whether all functions are DISTINCT ones of the same arguments, in no other order than theirs.
func (n *Aggregate) SameDistinct() bool {
	isArgument := func(e *scalar.Expr) bool {
		return slices.ContainsFunc(n.Aggs[0].Args, func(a *scalar.Expr) bool { return scalar.SameExpr(a, e) })
	}
	for _, f := range n.Aggs {
		if !f.Distinct || !splittable(f.Tp) && f.Tp != tipb.ExprType_GroupConcat || len(f.Args) != len(n.Aggs[0].Args) ||
			slices.ContainsFunc(f.OrderBy, func(o OrderItem) bool { return !isArgument(o.Expr) }) {
			return false
		}
		for i, a := range f.Args {
			if !scalar.SameExpr(a, n.Aggs[0].Args[i]) {
				return false
			}
		}
	}
	return true
}
