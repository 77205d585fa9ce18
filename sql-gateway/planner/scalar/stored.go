package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"
)

// StoredCall builds a call of a stored function, which the gateway interprets for each row.
func (b *Builder) StoredCall(name string, returns *tipb.FieldType, args []*Expr) (*Expr, error) {
	b.Acts, b.Functions = true, append(b.Functions, name)
	args = append([]*Expr{b.TextConst(name)}, args...)
	e, err := b.volatileCall(tipb.ScalarFuncSig_GetParamString, "stored function", Nullable(returns), args...)
	if err == nil {
		e.Coercion = resultCoercion(returns)
	}
	return e, err
}

// CallsStoredFunction reports whether the expression calls a stored function, which may read the rows that the statement has
// written so far.
func (r *Run) CallsStoredFunction() bool {
	return r.program.singleUse.Load() && r.program.expr.CallsStored() // every program with side effects is single-use
}

// CallsStored reports whether e calls a stored function that is not inlined.
func (e *Expr) CallsStored() bool {
	return e.Kind == KindFunc && e.Sig == tipb.ScalarFuncSig_GetParamString || slices.ContainsFunc(e.Args, (*Expr).CallsStored)
}

// StoredCalls returns the qualified names of the stored functions that e calls and that are not inlined.
func (e *Expr) StoredCalls() (names []string) {
	e.walk(func(x *Expr) bool {
		if x.Kind == KindFunc && x.Sig == tipb.ScalarFuncSig_GetParamString {
			names = append(names, string(x.Args[0].Value().Bytes()))
		}
		return true
	})
	return names
}
