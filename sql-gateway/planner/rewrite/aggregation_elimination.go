package rewrite

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// eliminateAggregation replaces an aggregation whose groups are single rows with a projection (rule aggregation_elimination).
//
// Precondition: the input is one table, possibly filtered, and the group keys cover a unique key of it. The result of each function
// for a single row is known (see singleRowResult).
//
//	Aggregate[t.id; SUM(x), COUNT(*)](t)  =>  Project[CAST(x), 1, t.id](t)
//
// It returns nil if the rule does not apply.
func (r *Rewriter) eliminateAggregation(a *logical.Aggregate) logical.Node {
	if !r.groupsByUniqueKey(a) {
		return nil
	}
	p := &logical.Project{Child: a.Child}
	for _, f := range a.Aggs {
		e, err := r.singleRowResult(f)
		if e == nil || err != nil {
			return nil
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, f.Out)
	}
	p.Exprs, p.Out = append(p.Exprs, a.Keys...), append(p.Out, a.KeyCols...)
	return p
}

func (r *Rewriter) groupsByUniqueKey(a *logical.Aggregate) bool {
	n := a.Child
	if s, ok := n.(*logical.Select); ok {
		n = s.Child
	}
	s, ok := n.(*logical.Scan)
	if !ok {
		return false
	}
	keys, have := scalar.ColumnSet{}, map[int]bool{}
	for _, k := range a.Keys {
		if k.IsCol() && k.HasOwnCollation() {
			keys[k.Col] = true
		}
	}
	for i, c := range s.Cols {
		if keys[c] {
			have[s.Offsets[i]] = true
		}
	}
	return r.IsKey(s.Table, have)
}

// singleRowResult returns the result of f for a group of one row, or nil if it has no expression for that.
func (r *Rewriter) singleRowResult(f *logical.AggFunc) (*scalar.Expr, error) {
	switch arg := f.Args[0]; f.Tp {
	case tipb.ExprType_First:
		return arg, nil
	case tipb.ExprType_Count:
		for _, a := range f.Args {
			if !scalar.NotNull(a.Type) {
				return nil, nil
			}
		}
		return scalar.Const(datum.NewInt64(1), f.Out.Type), nil
	case tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max:
		if isNumber(arg) {
			return r.CastTo(arg, f.Out.Type)
		}
	}
	return nil, nil
}

// isNumber reports whether e has a numeric type. ENUM, SET, BIT and YEAR do not count, although they may evaluate as integers.
func isNumber(e *scalar.Expr) bool {
	switch scalar.EvalOf(e.Type) {
	case scalar.EvalInt, scalar.EvalReal, scalar.EvalDecimal:
		return !scalar.IsEnumSet(e.Type) && e.Type.Tp != column.TypeBit && e.Type.Tp != column.TypeYear
	}
	return false
}
