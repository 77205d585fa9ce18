package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/wasm"
)

// WasmArgument casts e to the class of a parameter's declared type. The call itself checks range and length, which a cast would
// clamp.
func (b *Builder) WasmArgument(e *Expr, param *tipb.FieldType) (_ *Expr, err error) {
	from, to := EvalOf(e.Type), EvalOf(param)
	switch {
	case to == EvalInt || to == EvalDecimal:
		if e.Hex {
			e, from = HexNumber(e), EvalInt
		}
		if IsEnumSet(e.Type) {
			if e, err = b.Cast(e, IntType()); err != nil {
				return nil, err
			}
			from = EvalInt
		}
		scale := 0
		if to == EvalDecimal {
			scale = column.Scale(param)
		}
		if from == EvalInt && scale == 0 || from == EvalDecimal && column.Scale(e.Type) == scale {
			return e, nil
		}
		return b.Cast(e, DecimalType(column.MaxPrecision, scale))
	case to == EvalReal:
		return b.As(e, EvalReal)
	case to == EvalTime:
		return b.CastTo(e, Nullable(param))
	case to == EvalJSON:
		e, err = b.As(e, EvalJSON)
	case IsEnumSet(e.Type):
		e, err = b.Cast(e, StringType(DisplayLen(e.Type), e.Type))
	}
	if err == nil {
		e, err = b.AsText(e)
	}
	if err == nil && to == EvalString && IsBinaryString(param) {
		return b.Bytes(e)
	}
	return e, err
}

// WasmCall builds a call of a scalar WebAssembly function.
func (b *Builder) WasmCall(f *wasm.Function, args []*Expr) (*Expr, error) {
	description, err := f.Marshal()
	if err != nil {
		return nil, err
	}
	call, err := b.Call(expr.SigWasmCall, f.Name, Nullable(f.Returns), append([]*Expr{b.TextConst(string(description))}, args...)...)
	if err != nil {
		return nil, err
	}
	call.Coercion, call.Yields = resultCoercion(f.Returns), false // as for a stored function, the arguments do not matter
	return call, nil
}

// WasmResult converts the result of a WebAssembly function to its declared type.
func (b *Builder) WasmResult(e *Expr, declared *tipb.FieldType) (*Expr, error) {
	if EvalOf(declared) == EvalJSON {
		return b.As(e, EvalJSON)
	}
	return e, nil
}
