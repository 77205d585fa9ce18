package physical

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// selectGroups lets stores decide conditions over an aggregation, too, if they read the rows of a group one after another: then they have almost
// all groups whole, and need not send those that are not wanted. It is of no consequence for what stands above.
func (pl *Planner) selectGroups(p Node, conds []*scalar.Expr) {
	whole, ok := p.(*Aggregate)
	if !ok || whole.Mode != tipb.AggFunctionMode_FinalMode {
		return
	}
	r, ok := whole.Child.(*Reader)
	if !ok {
		return
	}
	part, ok := r.Child.(*Aggregate)
	if !ok || len(part.Keys) == 0 || scalar.EvalOf(part.Keys[0].Type) != scalar.EvalInt || !r.Scan.Path.Pruning.One() ||
		!r.Scan.Path.Follows(r.Scan.Scan, []logical.OrderItem{{Expr: part.Keys[0]}}) {
		return
	}
	same, results := sameInParts(whole), scalar.SetOf(whole.Cols)
	var known []*scalar.Expr
	for _, c := range conds {
		cols := scalar.ColumnSet{}
		cols.AddColumns(c)
		decidable := !c.IsVolatile()
		for col := range cols {
			decidable = decidable && (same[col] != nil || !results[col])
		}
		if decidable {
			known = append(known, c.Substitute(same))
		}
	}
	if len(known) == 0 || !pl.Apply(optimization.HavingPushdown) {
		return
	}
	rows := math.Min(part.Rows, part.Rows*pl.Selectivity(conds)+2*r.Scan.Rows/column.BatchSize)
	r.Child = &Select{Base: pl.newBase("Selection", part.Basics().Cols, rows), Child: part, Conds: known, Groups: true}
	r.Rows, whole.Rows = rows, math.Min(whole.Rows, rows)
}

// sameInParts are the results of an aggregation that a group has in its partial state already, if all of its rows are in there, and where.
func sameInParts(whole *Aggregate) map[*scalar.Column]*scalar.Expr {
	same := map[*scalar.Column]*scalar.Expr{}
	for _, f := range whole.Aggs {
		switch f.Tp {
		case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			same[f.Out] = f.Args[0]
		}
	}
	for i, k := range whole.Keys {
		same[whole.Cols[len(whole.Aggs)+i]] = k
	}
	return same
}
