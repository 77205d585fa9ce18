package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// StoredCall calls a stored function for each row, in the gateway. What expressions get of it is a text, which has the type returns again then.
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
	if r.program.single.Load() { // as all programs with effects are
		r.program.expr.walk(func(x *Expr) bool {
			found = found || x.Kind == KindFunc && x.Sig == tipb.ScalarFuncSig_GetParamString
			return !found
		})
	}
	return found
}
