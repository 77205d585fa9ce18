package rewrite

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// varianceMinGroupRows is the minimum average group size. For smaller groups, computing the variance from the sums costs more
	// than it saves.
	varianceMinGroupRows = 4
	// varianceMaxDigits bounds the argument type, so that DOUBLE holds all of its values.
	varianceMaxDigits = 15
)

// decomposeVariances computes variances and standard deviations from a count, a sum and a sum of squares (rule
// variance_decomposition). Sums of integers cost less than those of floating-point numbers, and eager aggregation can compute them
// in parts. The result has the same digits, because it is rounded at the same steps.
//
// Precondition: the function is not DISTINCT, and its argument is a non-volatile integer that DOUBLE holds exactly. The input is
// large. The groups are not tiny, or eager aggregation can keep many string keys out of them.
//
//	Aggregate[k; VAR_POP(x)](t)
//	=>  Project[k, (n*q - s*s) / n / n](Aggregate[k; COUNT(x) AS n, SUM(x) AS s, SUM(x*x) AS q](t))
//
// It changes a in place and returns the projection, whose child the caller sets. It returns nil if the rule does not apply.
func (r *Rewriter) decomposeVariances(a *logical.Aggregate) *logical.Project {
	if !slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return exactVarianceArg(f) != nil }) {
		return nil
	}
	below := r.Estimate(a.Child).Rows
	if below < r.MinRows(largeAggregationRows) || below < varianceMinGroupRows*r.countGroups(a, a.Child) && !r.hasWideJoinKeys(a) {
		return nil
	}
	made, kept := map[*scalar.Column]*scalar.Expr{}, logical.Aggregate{}
	for _, f := range a.Aggs {
		x := exactVarianceArg(f)
		if x == nil {
			kept.Aggs = append(kept.Aggs, f)
			continue
		}
		e, err := r.varianceOf(&kept, f.Tp, x)
		if err != nil {
			return nil // the original function reports the error
		}
		made[f.Out] = e
	}
	if !r.Apply(optimization.VarianceDecomposition) {
		return nil
	}
	p, rows := projectionOf(a.Columns(), made), r.Estimate(a)
	a.Aggs, r.Known[a] = kept.Aggs, rows
	return p
}

// exactVarianceArg returns the argument of f without its cast to DOUBLE. It returns nil if f does not meet the precondition of
// decomposeVariances.
func exactVarianceArg(f *logical.AggFunc) *scalar.Expr {
	switch f.Tp {
	case tipb.ExprType_VarPop, tipb.ExprType_VarSamp, tipb.ExprType_StddevPop, tipb.ExprType_StddevSamp:
	default:
		return nil
	}
	e := f.Args[0]
	if f.Distinct || e.Kind != scalar.KindFunc ||
		e.Sig != tipb.ScalarFuncSig_CastIntAsReal && e.Sig != tipb.ScalarFuncSig_CastDecimalAsReal {
		return nil
	}
	digits, scale := scalar.DecimalShape(e.Args[0].Type)
	if digits > varianceMaxDigits || scale > 0 || e.Args[0].IsVolatile() {
		return nil
	}
	return e.Args[0]
}

// varianceOf adds the required aggregates of x to the aggregation to, and returns the function tp in terms of them. The population
// variance is (n·Σx² - (Σx)²) / n². The sample variance divides by n(n - 1) instead. A standard deviation is the square root.
func (r *Rewriter) varianceOf(to *logical.Aggregate, tp tipb.ExprType, x *scalar.Expr) (*scalar.Expr, error) {
	exact, err := r.As(x, scalar.EvalDecimal)
	if err != nil {
		return nil, err
	}
	square, err := r.Arithmetic(opcode.Mul, exact, exact)
	if err != nil {
		return nil, err
	}
	n := r.addAggregate(to, tipb.ExprType_Count, "count", x, countType())
	sum := r.addAggregate(to, tipb.ExprType_Sum, "sum", x, scalar.SumType(x.Type))
	squares := r.addAggregate(to, tipb.ExprType_Sum, "sum", square, scalar.SumType(square.Type))
	correction := scalar.IntConst(0)
	if tp == tipb.ExprType_VarSamp || tp == tipb.ExprType_StddevSamp {
		correction = scalar.IntConst(1)
	}
	c := exprChain{Rewriter: r}
	numerator := c.arithmetic(opcode.Minus, c.arithmetic(opcode.Mul, n, squares), c.arithmetic(opcode.Mul, sum, sum))
	divide := func(x, by *scalar.Expr) *scalar.Expr {
		return c.arithmetic(opcode.Div, x, c.call("nullif", c.asReal(by), scalar.IntConst(0)))
	}
	e := divide(divide(c.asReal(numerator), n), c.arithmetic(opcode.Minus, n, correction))
	if tp == tipb.ExprType_StddevPop || tp == tipb.ExprType_StddevSamp {
		e = c.call("sqrt", e)
	}
	return e, c.err
}
