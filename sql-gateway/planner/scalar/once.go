package scalar

import (
	"slices"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// EvaluateOnce calls build, which may use each operand several times, and returns an expression that still evaluates a volatile
// operand once for each row. See expr.ScopeMark.
func (b *Builder) EvaluateOnce(operands []*Expr, build func(operands []*Expr) (*Expr, error)) (*Expr, error) {
	if !AnyVolatile(operands) {
		return build(operands)
	}
	operands = slices.Clone(operands)
	for i, e := range operands {
		if !e.IsVolatile() {
			continue
		}
		shared := *e
		if e.mark != "" { // a call can carry only one mark
			shared = Expr{
				Kind: KindFunc, Type: e.Type, Sig: coalesceSigs[EvalOf(e.Type)], Name: "coalesce", Args: []*Expr{e}, Coercion: e.Coercion,
			}
			shared.Yields = e.Yields
		}
		b.sharedOperands++
		shared.mark = expr.SharedMark + strconv.Itoa(b.sharedOperands)
		operands[i] = &shared
	}
	e, err := build(operands)
	if err != nil || e.Kind != KindFunc {
		return e, err
	}
	if e.Name != "case" && EvalOf(e.Type) == EvalInt { // the optimizer splits AND and OR, but not this wrapper
		e = &Expr{
			Kind: KindFunc, Type: e.Type, Sig: tipb.ScalarFuncSig_IntIsTrueWithNull, Name: "istrue_with_null",
			Args: []*Expr{e}, Coercion: 5,
		}
	}
	scope := *e
	scope.mark = expr.ScopeMark
	return &scope, nil
}
