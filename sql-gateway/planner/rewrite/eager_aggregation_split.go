package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// aggregateSplit describes how eager aggregation computes an aggregate over a join from partial aggregates over one side. The other
// side may only select among the partial results:
//
//	SUM(CASE WHEN day.name = 'Sunday' THEN sale.price END)
//	=>  SUM(CASE WHEN day.name = 'Sunday' THEN s END), where s is SUM(sale.price) per day
type aggregateSplit struct {
	partialArgs []*scalar.Expr                                         // the arguments of the partial aggregates
	finalArg    func(partialArgs []*scalar.Expr) (*scalar.Expr, error) // builds the final argument from their results
	conditional bool                                                   // conditions on the other side select the result
}

// splitAggregate splits f between the sides of a join. other contains the columns of the side that is joined after the partial
// aggregation. If f references other, it must be a numeric SUM of a CASE or IF whose conditions use only other and cannot fail, and
// whose results do not use other. Otherwise splitAggregate returns nil.
func (r *Rewriter) splitAggregate(f *logical.AggFunc, other scalar.ColumnSet) *aggregateSplit {
	touched := slices.ContainsFunc(f.Args, func(arg *scalar.Expr) bool { return arg.Touches(other) })
	if !touched {
		return &aggregateSplit{
			partialArgs: f.Args[:1],
			finalArg:    func(parts []*scalar.Expr) (*scalar.Expr, error) { return parts[0], nil },
		}
	}
	if f.Tp != tipb.ExprType_Sum || f.Args[0].Kind != scalar.KindFunc || f.Args[0].Name != "case" && f.Args[0].Name != "if" ||
		!isNumber(f.Args[0]) {
		return nil
	}
	args := f.Args[0].Args
	s := &aggregateSplit{conditional: true}
	for i, e := range args {
		if isCondition := i%2 == 0 && i < len(args)-1; isCondition {
			if !referencesOnly(e, other) || !e.NeverFails() {
				return nil
			}
			continue
		}
		if e.Touches(other) || !isNumber(e) && !e.IsNull() {
			return nil
		}
		if !isNullOrZero(e) {
			s.partialArgs = append(s.partialArgs, e)
		}
	}
	s.finalArg = func(parts []*scalar.Expr) (*scalar.Expr, error) {
		out := make([]*scalar.Expr, len(args))
		for i, e := range args {
			out[i] = e
			if isResult := i%2 == 1 || i == len(args)-1; isResult && !isNullOrZero(e) {
				out[i], parts = parts[0], parts[1:]
			}
		}
		return r.CaseOf(out)
	}
	return s
}

// isNullOrZero reports whether e is the constant NULL or zero, whose sum does not depend on the number of rows.
func isNullOrZero(e *scalar.Expr) bool {
	if !e.IsConst() {
		return false
	}
	return e.IsNull() || e.Is(func(d datum.Datum) bool {
		switch d.Kind() {
		case datum.Int64:
			return d.Int64() == 0
		case datum.Decimal:
			return d.Decimal().IsZero()
		}
		return false
	})
}
