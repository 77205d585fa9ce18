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
