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

// shifted is x + constant or x - constant, of integers that cannot overflow.
type shifted struct {
	of       *scalar.Expr
	op       opcode.Op
	constant *scalar.Expr
}

// shareSums computes SUM(x + 1), SUM(x + 2) and more of their kind from one SUM(x) and COUNT(x).
func (r *Rewriter) shareSums(a *logical.Aggregate) logical.Node {
	sums, times := make([]*shifted, len(a.Aggs)), map[string]int{}
	for i, f := range a.Aggs {
		if f.Tp == tipb.ExprType_Sum && !f.Distinct && len(f.Args) == 1 {
			if sums[i] = shiftedBy(f.Args[0]); sums[i] != nil {
				times[sums[i].of.Identity()]++
			}
		}
	}
	made, kept := map[*scalar.Column]*scalar.Expr{}, logical.Aggregate{}
	for i, f := range a.Aggs {
		s := sums[i]
		if s == nil || times[s.of.Identity()] < 2 {
			kept.Aggs = append(kept.Aggs, f)
			continue
		}
		e, err := r.shiftedSum(&kept, s, f.Out.Type)
		if err != nil {
			return a // the sum as it was written says what is wrong
		}
		made[f.Out] = e
	}
	if len(made) == 0 || !r.Enabled(optimization.SumFactoring) {
		return a
	}
	p, rows := computing(a.Columns(), made), r.Estimate(a)
	p.Child, a.Aggs, r.Known[a] = a, kept.Aggs, rows
	return r.applied(optimization.SumFactoring, p)
}

// computing gives columns that are expressions over a node, and others as the node has them.
func computing(cols []*scalar.Column, made map[*scalar.Column]*scalar.Expr) *logical.Project {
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

// shiftedSum is the sum of s, from aggregates of what is shifted.
func (r *Rewriter) shiftedSum(to *logical.Aggregate, s *shifted, ft *tipb.FieldType) (*scalar.Expr, error) {
	sum := r.shared(to, tipb.ExprType_Sum, "sum", s.of, ft)
	count := r.shared(to, tipb.ExprType_Count, "count", s.of, countType())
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

// shared is the aggregate of an expression, which others may want as well.
func (r *Rewriter) shared(to *logical.Aggregate, tp tipb.ExprType, name string, e *scalar.Expr, ft *tipb.FieldType) *scalar.Expr {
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

// shiftedBy takes an argument apart; nil if it is something else.
func shiftedBy(e *scalar.Expr) *shifted {
	if e.Kind != scalar.KindFunc || e.Sig != tipb.ScalarFuncSig_PlusInt && e.Sig != tipb.ScalarFuncSig_MinusInt || scalar.IsUnsigned(e.Type) {
		return nil
	}
	s := &shifted{of: e.Args[0], op: opcode.Plus, constant: e.Args[1]}
	switch {
	case e.Sig == tipb.ScalarFuncSig_MinusInt:
		s.op = opcode.Minus
	case s.of.IsConst():
		s.of, s.constant = s.constant, s.of
	}
	if !s.of.IsCol() || !isShort(s.of.Type) || !s.constant.IsConst() || scalar.EvalOf(s.constant.Type) != scalar.EvalInt || scalar.IsUnsigned(s.constant.Type) ||
		!s.constant.Is(func(d datum.Datum) bool { return d.Kind() == datum.Int64 && d.Int64() > -1<<62 && d.Int64() < 1<<62 }) {
		return nil
	}
	return s
}

// isShort holds for signed integers of four bytes or fewer.
func isShort(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong:
		return !scalar.IsUnsigned(ft)
	}
	return false
}
