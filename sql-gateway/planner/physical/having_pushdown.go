package physical

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// pushHaving copies predicates on the results of aggregation p into the stores (rule having_pushdown). A store that reads the rows
// of a group consecutively has almost all of its groups complete, and need not send those that fail the predicates. The caller
// still evaluates all predicates above p.
//
// Precondition: p merges the partial aggregates of one reader. The scan reads one partition, in ascending order of the first group
// key, which is an integer. The predicate is not volatile, and uses only keys and functions whose partial state is their result.
//
//	Select[s > 300](FinalAggregate(Reader(PartialAggregate[id; SUM(x) AS s](t))))
//	=>  Select[s > 300](FinalAggregate(Reader(Select[s > 300 if complete](PartialAggregate[id; SUM(x) AS s](t)))))
func (pl *Planner) pushHaving(p Node, conds []*scalar.Expr) {
	final, ok := p.(*Aggregate)
	if !ok || final.Mode != tipb.AggFunctionMode_FinalMode {
		return
	}
	r, ok := final.Child.(*Reader)
	if !ok || r.Scan.Path.Loose || r.Scan.Path.Wraps() {
		return
	}
	part, ok := r.Child.(*Aggregate)
	if !ok || len(part.Keys) == 0 || scalar.EvalOf(part.Keys[0].Type) != scalar.EvalInt || !r.Scan.Path.Pruning.One() {
		return
	}
	if backward, ok := r.Scan.Path.Direction(r.Scan.Scan, []logical.OrderItem{{Expr: part.Keys[0]}}); !ok || backward {
		return
	}
	same, results := partialEquivalents(final), scalar.SetOf(final.Cols)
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
	r.Rows, final.Rows = rows, math.Min(final.Rows, rows)
}

// partialEquivalents maps output columns of the final aggregation to the partial states that equal them for a complete group.
func partialEquivalents(final *Aggregate) map[*scalar.Column]*scalar.Expr {
	same := map[*scalar.Column]*scalar.Expr{}
	for _, f := range final.Aggs {
		switch f.Tp {
		case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			if !f.SumsFloats() {
				same[f.Out] = f.Args[0]
			}
		}
	}
	for i, k := range final.Keys {
		same[final.Cols[len(final.Aggs)+i]] = k
	}
	return same
}
