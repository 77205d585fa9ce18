package rewrite

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// withDecomposedAverages applies a rule that aggregates in two phases. AVG is not decomposable, so it first replaces each AVG with
// SUM and COUNT, which are:
//
//	Aggregate[k; AVG(x)](t)
//	=>  Project[k, s / NULLIF(n, 0)](rule(Aggregate[k; COUNT(x) AS n, SUM(x) AS s](t)))
//
// Averages are replaced only in an aggregation with keys and a large input. It returns nil if an average cannot be replaced or the
// rule does not apply.
func (r *Rewriter) withDecomposedAverages(a *logical.Aggregate, rule func(*logical.Aggregate) logical.Node) logical.Node {
	if !slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return f.Tp == tipb.ExprType_Avg }) {
		return rule(a)
	}
	if len(a.Keys) == 0 || r.Estimate(a.Child).Rows < r.MinRows(largeAggregationRows) {
		return nil
	}
	sums, averages := &logical.Aggregate{Child: a.Child, Keys: a.Keys, KeyCols: a.KeyCols}, map[*scalar.Column]*scalar.Expr{}
	for _, f := range a.Aggs {
		if f.Tp != tipb.ExprType_Avg {
			sums.Aggs = append(sums.Aggs, f)
		} else if averages[f.Out] = r.decomposeAverage(sums, f); averages[f.Out] == nil {
			return nil
		}
	}
	first := rule(sums)
	if first == nil {
		return nil
	}
	p := projectionOf(a.Columns(), averages)
	p.Child = first
	return p
}

// decomposeAverage adds the COUNT and SUM of f's argument to the aggregation to, and returns their quotient. It returns nil unless
// f is a non-DISTINCT average of non-volatile integers or decimals and the quotient has the scale of f.
func (r *Rewriter) decomposeAverage(to *logical.Aggregate, f *logical.AggFunc) *scalar.Expr {
	x := f.Args[0]
	if f.Distinct || x.IsVolatile() || scalar.EvalOf(x.Type) != scalar.EvalInt && scalar.EvalOf(x.Type) != scalar.EvalDecimal {
		return nil
	}
	count := r.addAggregate(to, tipb.ExprType_Count, "count", x, countType())
	sum := r.addAggregate(to, tipb.ExprType_Sum, "sum", x, scalar.SumType(x.Type))
	c := exprChain{Rewriter: r}
	e := c.arithmetic(opcode.Div, sum, c.call("nullif", count, scalar.IntConst(0)))
	if c.err != nil || column.Scale(e.Type) != column.Scale(f.Out.Type) {
		return nil
	}
	e, err := r.CastTo(e, f.Out.Type)
	if err != nil {
		return nil
	}
	return e
}
