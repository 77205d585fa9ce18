package scalar

import (
	"github.com/pingcap/tipb/go-tipb"
)

// StoredCall builds a call of a stored function, which the gateway interprets for each row.
func (b *Builder) StoredCall(name string, returns *tipb.FieldType, args []*Expr) (*Expr, error) {
	b.Acts = true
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
	found := false
	if r.program.singleUse.Load() { // true for every program with side effects
		r.program.expr.walk(func(x *Expr) bool {
			found = found || x.Kind == KindFunc && x.Sig == tipb.ScalarFuncSig_GetParamString
			return !found
		})
	}
	return found
}
