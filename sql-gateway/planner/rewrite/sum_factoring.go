package rewrite

import (
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// offsetColumn is an integer expression x + constant or x - constant that cannot overflow.
type offsetColumn struct {
	col      *scalar.Expr
	op       opcode.Op
	constant *scalar.Expr
}

// factorSums computes several sums of one column with different constant offsets from one SUM and one COUNT (rule sum_factoring).
//
// Precondition: at least two non-DISTINCT sums have arguments x + constant or x - constant for the same column x, and those
// arguments cannot overflow.
//
//	Aggregate[; SUM(x + 1), SUM(x + 2)](t)
//	=>  Project[s + 1 * n, s + 2 * n](Aggregate[; SUM(x) AS s, COUNT(x) AS n](t))
//
// It returns a if the rule does not apply.
func (r *Rewriter) factorSums(a *logical.Aggregate) logical.Node {
	sums, occurrences := make([]*offsetColumn, len(a.Aggs)), map[string]int{}
	for i, f := range a.Aggs {
		if f.Tp == tipb.ExprType_Sum && !f.Distinct && len(f.Args) == 1 {
			if sums[i] = asOffsetColumn(f.Args[0]); sums[i] != nil {
				occurrences[sums[i].col.Identity()]++
			}
		}
	}
	made, kept := map[*scalar.Column]*scalar.Expr{}, logical.Aggregate{}
	for i, f := range a.Aggs {
		s := sums[i]
		if s == nil || occurrences[s.col.Identity()] < 2 {
			kept.Aggs = append(kept.Aggs, f)
			continue
		}
		e, err := r.factoredSum(&kept, s, f.Out.Type)
		if err != nil {
			return a // the original sum reports the error
		}
		made[f.Out] = e
	}
	if len(made) == 0 || !r.Enabled(optimization.SumFactoring) {
		return a
	}
	p, rows := projectionOf(a.Columns(), made), r.Estimate(a)
	p.Child, a.Aggs, r.Known[a] = a, kept.Aggs, rows
	return r.applied(optimization.SumFactoring, p)
}

// projectionOf returns a projection, without a child, that outputs cols. It computes the columns that have an expression in made,
// and passes the others through.
func projectionOf(cols []*scalar.Column, made map[*scalar.Column]*scalar.Expr) *logical.Project {
	p := &logical.Project{Out: cols}
	for _, c := range cols {
		e := made[c]
		if e == nil {
			e = scalar.Ref(c)
		}
		p.Exprs = append(p.Exprs, e)
	}
	return p
}

// factoredSum adds the SUM and COUNT of s's column to the aggregation to, and returns the sum of s in terms of them.
func (r *Rewriter) factoredSum(to *logical.Aggregate, s *offsetColumn, ft *tipb.FieldType) (*scalar.Expr, error) {
	sum := r.addAggregate(to, tipb.ExprType_Sum, "sum", s.col, ft)
	count := r.addAggregate(to, tipb.ExprType_Count, "count", s.col, countType())
	asDecimal, err := r.As(s.constant, scalar.EvalDecimal)
	if err != nil {
		return nil, err
	}
	part, err := r.Arithmetic(opcode.Mul, asDecimal, count)
	if err != nil {
		return nil, err
	}
	e, err := r.Arithmetic(s.op, sum, part)
	if err != nil {
		return nil, err
	}
	return r.CastTo(e, ft)
}

// addAggregate adds the function tp(e) to the aggregation to, unless that already has it, and returns a reference to its result.
func (r *Rewriter) addAggregate(
	to *logical.Aggregate, tp tipb.ExprType, name string, e *scalar.Expr, ft *tipb.FieldType,
) *scalar.Expr {
	f := &logical.AggFunc{Tp: tp, Name: name, Args: []*scalar.Expr{e}}
	for _, have := range to.Aggs {
		if have.Key() == f.Key() && have.Tp == tp {
			return scalar.Ref(have.Out)
		}
	}
	f.Out = r.NewColumn(ft, "")
	to.Aggs = append(to.Aggs, f)
	return scalar.Ref(f.Out)
}

// asOffsetColumn decomposes e, or returns nil if e is not an offsetColumn.
func asOffsetColumn(e *scalar.Expr) *offsetColumn {
	if e.Kind != scalar.KindFunc || e.Sig != tipb.ScalarFuncSig_PlusInt && e.Sig != tipb.ScalarFuncSig_MinusInt ||
		scalar.IsUnsigned(e.Type) {
		return nil
	}
	s := &offsetColumn{col: e.Args[0], op: opcode.Plus, constant: e.Args[1]}
	switch {
	case e.Sig == tipb.ScalarFuncSig_MinusInt:
		s.op = opcode.Minus
	case s.col.IsConst():
		s.col, s.constant = s.constant, s.col
	}
	if !s.col.IsCol() || !isNarrowSignedInt(s.col.Type) || !s.constant.IsConst() ||
		scalar.EvalOf(s.constant.Type) != scalar.EvalInt || scalar.IsUnsigned(s.constant.Type) ||
		!s.constant.Is(func(d datum.Datum) bool { return d.Kind() == datum.Int64 && d.Int64() > -1<<62 && d.Int64() < 1<<62 }) {
		return nil
	}
	return s
}

// isNarrowSignedInt reports whether ft is a signed integer type of at most four bytes.
func isNarrowSignedInt(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong:
		return !scalar.IsUnsigned(ft)
	}
	return false
}
