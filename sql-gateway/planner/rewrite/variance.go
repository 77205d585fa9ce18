package rewrite

import (
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// squaredTimes is how many rows a group must have: it takes longer to compute a variance from the sums than to add up a few numbers.
	squaredTimes = 4
	// squaredDigits and squaredScale bound the numbers whose squares, added up and multiplied by their count, a decimal has room for.
	squaredDigits = 20
	squaredScale  = column.MaxScale / 2
)

// sumVariances computes VAR_POP(x), STDDEV_SAMP(x) and their kind, of integers and decimals, from COUNT(x), SUM(x) and SUM(x * x). These are exact, so that the result does
// not depend on the order of rows, and stores and parts of a join can add them up. Of few rows the function itself gives the last digits that MySQL's has. It returns what gives the
// functions' columns above the grouping; nil if there are none.
func (r *Rewriter) sumVariances(a *logical.Aggregate) *logical.Project {
	if below := r.Estimate(a.Child).Rows; below < r.MinRows(firstLeast) || below < squaredTimes*r.Estimate(a).Rows {
		return nil
	}
	made, kept := map[*scalar.Column]*scalar.Expr{}, logical.Aggregate{}
	for _, f := range a.Aggs {
		x := squared(f)
		if x == nil {
			kept.Aggs = append(kept.Aggs, f)
			continue
		}
		e, err := r.varianceOf(&kept, f.Tp, x)
		if err != nil {
			return nil // the function as it was written says what is wrong
		}
		made[f.Out] = e
	}
	if len(made) == 0 || !r.Apply(optimization.VarianceDecomposition) {
		return nil
	}
	p, rows := computing(a.Columns(), made), r.Estimate(a)
	a.Aggs, r.Known[a] = kept.Aggs, rows
	return p
}

// squared is the number that f is the variance of, before it became a DOUBLE; nil if it is another function, or if squares may become too large.
func squared(f *logical.AggFunc) *scalar.Expr {
	switch f.Tp {
	case tipb.ExprType_VarPop, tipb.ExprType_VarSamp, tipb.ExprType_StddevPop, tipb.ExprType_StddevSamp:
	default:
		return nil
	}
	e := f.Args[0]
	if f.Distinct || e.Kind != scalar.KindFunc || e.Sig != tipb.ScalarFuncSig_CastIntAsReal && e.Sig != tipb.ScalarFuncSig_CastDecimalAsReal {
		return nil
	}
	if digits, scale := scalar.DecimalShape(e.Args[0].Type); digits > squaredDigits || scale > squaredScale || e.Args[0].IsVolatile() {
		return nil
	}
	return e.Args[0]
}

// varianceOf is (n·Σx² - (Σx)²) / n², or / n(n - 1) of samples, or the square root of that.
func (r *Rewriter) varianceOf(to *logical.Aggregate, tp tipb.ExprType, x *scalar.Expr) (*scalar.Expr, error) {
	exact, err := r.As(x, scalar.EvalDecimal)
	if err != nil {
		return nil, err
	}
	square, err := r.Arithmetic(opcode.Mul, exact, exact)
	if err != nil {
		return nil, err
	}
	n := r.shared(to, tipb.ExprType_Count, "count", x, countType())
	sum := r.shared(to, tipb.ExprType_Sum, "sum", x, scalar.SumType(x.Type))
	squares := r.shared(to, tipb.ExprType_Sum, "sum", square, scalar.SumType(square.Type))
	one := scalar.IntConst(0)
	if tp == tipb.ExprType_VarSamp || tp == tipb.ExprType_StddevSamp {
		one = scalar.IntConst(1)
	}
	c := calculation{Rewriter: r}
	above := c.do(opcode.Minus, c.do(opcode.Mul, n, squares), c.do(opcode.Mul, sum, sum))
	below := c.do(opcode.Mul, c.real(n), c.do(opcode.Minus, n, one))
	e := c.do(opcode.Div, c.real(above), c.call("nullif", below, scalar.IntConst(0)))
	if tp == tipb.ExprType_StddevPop || tp == tipb.ExprType_StddevSamp {
		e = c.call("sqrt", e)
	}
	return e, c.err
}
