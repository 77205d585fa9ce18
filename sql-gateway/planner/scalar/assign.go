package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Assign converts e to the declared type of a parameter or result, see expr.SigAssign. Messages call the target name.
func (b *Builder) Assign(e *Expr, name string, to *tipb.FieldType) (*Expr, error) {
	call, err := b.assignment(e, name, to)
	if err != nil {
		return nil, err
	}
	return b.Fold(call)
}

func (b *Builder) assignment(e *Expr, name string, to *tipb.FieldType) (*Expr, error) {
	if !expr.CanAssign(e.Type, to) {
		return nil, sqlerr.NotSupported("the assignment of %s to %s of type %s", TypeName(e.Type), name, TypeName(to))
	}
	return &Expr{
		Kind: KindFunc, Type: Nullable(to), Sig: expr.SigAssign, Name: "assign", Args: []*Expr{e, b.TextConst(name)},
		Coercion: resultCoercion(to),
	}, nil
}

// resultCoercion is the coercibility of a stored function's result.
func resultCoercion(returns *tipb.FieldType) uint8 {
	if EvalOf(returns) == EvalString {
		return 4
	}
	return 5
}
