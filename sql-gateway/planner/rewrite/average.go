package rewrite

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// inTwoSteps applies a rule that groups twice, also to groupings with averages of exact numbers, which follow from sums and counts. Those add up.
func (r *Rewriter) inTwoSteps(a *logical.Aggregate, rule func(*logical.Aggregate) logical.Node) logical.Node {
	if !slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return f.Tp == tipb.ExprType_Avg }) {
		return rule(a)
	}
	if len(a.Keys) == 0 || r.Estimate(a.Child).Rows < r.MinRows(firstLeast) {
		return nil
	}
	sums, averages := &logical.Aggregate{Child: a.Child, Keys: a.Keys, KeyCols: a.KeyCols}, map[*scalar.Column]*scalar.Expr{}
	for _, f := range a.Aggs {
		if f.Tp != tipb.ExprType_Avg {
			sums.Aggs = append(sums.Aggs, f)
		} else if averages[f.Out] = r.averageOf(sums, f); averages[f.Out] == nil {
			return nil
		}
	}
	first := rule(sums)
	if first == nil {
		return nil
	}
	p := computing(a.Columns(), averages)
	p.Child = first
	return p
}

// averageOf is an average from aggregates of the same numbers; nil if it would have other digits.
func (r *Rewriter) averageOf(to *logical.Aggregate, f *logical.AggFunc) *scalar.Expr {
	x := f.Args[0]
	if f.Distinct || x.IsVolatile() || scalar.EvalOf(x.Type) != scalar.EvalInt && scalar.EvalOf(x.Type) != scalar.EvalDecimal {
		return nil
	}
	count := r.shared(to, tipb.ExprType_Count, "count", x, countType())
	sum := r.shared(to, tipb.ExprType_Sum, "sum", x, scalar.SumType(x.Type))
	c := calculation{Rewriter: r}
	e := c.do(opcode.Div, sum, c.call("nullif", count, scalar.IntConst(0)))
	if c.err != nil || column.Scale(e.Type) != column.Scale(f.Out.Type) {
		return nil
	}
	e, err := r.CastTo(e, f.Out.Type)
	if err != nil {
		return nil
	}
	return e
}
