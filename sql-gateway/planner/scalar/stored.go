package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// StoredCall builds a call of a stored function, which the gateway evaluates for each row. The call produces text, which is cast
// back to the type returns.
func (b *Builder) StoredCall(name string, returns *tipb.FieldType, args []*Expr) (*Expr, error) {
	b.Acts = true
	ft, text := Nullable(StringType(-1, b.ConnType)), EvalOf(returns) == EvalString
	if text {
		ft = Nullable(returns)
	}
	e, err := b.volatileCall(tipb.ScalarFuncSig_GetParamString, "stored function", ft, append([]*Expr{b.TextConst(name)}, args...)...)
	if err != nil || text {
		return e, err
	}
	if EvalOf(returns) == EvalJSON {
		returns = WithFlag(returns, column.FlagParseToJSON, 0)
	}
	return b.CastTo(e, Nullable(returns))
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
