package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// FunctionBody translates a function's RETURN expression to tipb, and converts it to the return type. positions maps its columns to
// the function's parameters. Messages call the result name.
func (b *Builder) FunctionBody(e *Expr, positions map[*Column]int, name string, returns *tipb.FieldType) (*tipb.Expr, error) {
	body, err := b.assignment(e, name, b.Named(returns)) // not folded, as a constant may be sent with another type
	if err != nil {
		return nil, err
	}
	return body.Rewrite(func(x *Expr) *Expr {
		if at, ok := positions[x.Col]; ok {
			return &Expr{Kind: KindFunc, Type: x.Type, Sig: expr.SigParameter, Args: []*Expr{IntConst(int64(at))}}
		}
		return x
	}).Pb(nil)
}

// InlinedCall builds a call of a stored function with the given SQL mode. body comes from FunctionBody, and each
// argument from Assign. To the optimizer the call is an opaque, deterministic function of its arguments that may fail.
func (b *Builder) InlinedCall(name string, mode uint64, body *tipb.Expr, args []*Expr) (*Expr, error) {
	e, err := b.Fold(&Expr{
		Kind: KindFunc, Type: body.FieldType, Sig: expr.SigInlinedCall, Name: name, Coercion: resultCoercion(body.FieldType),
		Args: append([]*Expr{b.TextConst(name), IntConst(int64(mode))}, args...), body: body,
	})
	if err == nil {
		e.storedResult = true
	}
	return e, err
}

// Pinned returns a call that the optimizer neither moves nor pushes down.
func (e *Expr) Pinned() *Expr {
	pinned := *e
	pinned.volatile = true
	return &pinned
}

// HasInlinedCall reports whether e calls an inlined function.
func (e *Expr) HasInlinedCall() bool {
	return e.body != nil || slices.ContainsFunc(e.Args, (*Expr).HasInlinedCall)
}

// inlinedText prints a call as it was written.
func (e *Expr) inlinedText() string {
	args := slices.Clone(e.Args[2:])
	for i, a := range args {
		if a.Sig == expr.SigAssign {
			args[i] = a.Args[0]
		}
	}
	return e.Name + "(" + JoinStrings(args) + ")"
}
