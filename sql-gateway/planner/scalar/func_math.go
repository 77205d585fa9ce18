package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

func mathFunctions() map[string]fnDef {
	m := map[string]fnDef{
		"abs": {"x", abs}, "round": {"x?i", round}, "truncate": {"xi", truncate},
		"ceil": {"x", ceilOrFloor}, "floor": {"x", ceilOrFloor},
		"log":  byCount("r?r", 1, typed(RealType), tipb.ScalarFuncSig_Log1Arg, tipb.ScalarFuncSig_Log2Args),
		"atan": byCount("r?r", 1, typed(RealType), tipb.ScalarFuncSig_Atan1Arg, tipb.ScalarFuncSig_Atan2Args),
		"pow":  fixed("rr", tipb.ScalarFuncSig_Pow, RealType), "atan2": byCount("r?r", 1, typed(RealType), tipb.ScalarFuncSig_Atan1Arg, tipb.ScalarFuncSig_Atan2Args),
		"pi": fixed("", tipb.ScalarFuncSig_PI, func() *tipb.FieldType { return shownReal(6) }), "sign": fixed("r", tipb.ScalarFuncSig_Sign, IntType),
		"crc32": fixed("s", tipb.ScalarFuncSig_CRC32, UintType), "conv": {"xii", conv},
		"rand": {"?i", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			if len(a) == 0 {
				return b.volatileCall(tipb.ScalarFuncSig_Rand, name, RealType())
			}
			if a[0].IsConst() {
				b.Acts = true
				return b.volatileCall(expr.SigRandSequence, name, RealType(), a...)
			}
			return b.volatileCall(tipb.ScalarFuncSig_RandWithSeedFirstGen, name, RealType(), a...)
		}},
		"bit_count": {"x", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			if a[0] = b.BitOperand(a[0]); IsBytes(a[0]) {
				return b.Call(expr.SigBitCountBytes, name, IntType(), a[0])
			}
			n, err := b.As(a[0], EvalInt)
			if err != nil {
				return nil, err
			}
			return b.Call(tipb.ScalarFuncSig_BitCount, name, IntType(), n)
		}},
	}
	for name, sig := range map[string]tipb.ScalarFuncSig{
		"ln": tipb.ScalarFuncSig_Log1Arg, "log2": tipb.ScalarFuncSig_Log2, "log10": tipb.ScalarFuncSig_Log10, "exp": tipb.ScalarFuncSig_Exp,
		"sqrt": tipb.ScalarFuncSig_Sqrt, "sin": tipb.ScalarFuncSig_Sin, "cos": tipb.ScalarFuncSig_Cos, "tan": tipb.ScalarFuncSig_Tan,
		"cot": tipb.ScalarFuncSig_Cot, "asin": tipb.ScalarFuncSig_Asin, "acos": tipb.ScalarFuncSig_Acos,
		"degrees": tipb.ScalarFuncSig_Degrees, "radians": tipb.ScalarFuncSig_Radians,
	} {
		m[name] = fixed("r", sig, RealType)
	}
	return m
}

// conv is CONV(digits, from, to); of a BIT or a hexadecimal literal the number is converted, whatever from is.
func conv(b *Builder, name string, a []*Expr) (*Expr, error) {
	digits := a[0]
	if (digits.Hex || digits.Type.Tp == column.TypeBit) && !a[1].IsNull() {
		a[1] = IntConst(10)
	}
	switch {
	case digits.Hex:
		digits = HexNumber(digits)
	case digits.Type.Tp == column.TypeBit:
		var err error
		if digits, err = b.Call(tipb.ScalarFuncSig_CastIntAsInt, "cast", UintType(), digits); err != nil {
			return nil, err
		}
	}
	digits, err := b.As(digits, EvalString)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_Conv, name, StringType(lenConverted, b.ConnType), digits, a[1], a[2])
}

// Number converts e to the class in which arithmetic takes it.
func (b *Builder) Number(e *Expr) (*Expr, EvalType, error) {
	et := numberClass(e)
	e, err := b.As(e, et)
	return e, et, err
}

// mathOperand is Number for ABS and the functions that round. Unlike arithmetic, they take a hexadecimal literal as a DOUBLE.
func (b *Builder) mathOperand(e *Expr) (*Expr, EvalType, error) {
	if !e.Hex || b.Frozen {
		return b.Number(e)
	}
	e, err := b.As(e, EvalReal)
	return e, EvalReal, err
}

// roundedOperand is mathOperand for ROUND and TRUNCATE, whose parameter is at least a decimal.
func (b *Builder) roundedOperand(e *Expr) (*Expr, EvalType, error) {
	if EvalOf(e.Type) != EvalInt || !b.hasWidestType(e) {
		return b.mathOperand(e)
	}
	e, err := b.As(e, EvalDecimal)
	return e, EvalDecimal, err
}

func abs(b *Builder, name string, a []*Expr) (*Expr, error) {
	e, et, err := b.mathOperand(a[0])
	if err != nil {
		return nil, err
	}
	switch {
	case et == EvalReal:
		return b.Call(tipb.ScalarFuncSig_AbsReal, name, shownReal(int(e.Type.Decimal)), e)
	case et == EvalDecimal:
		return b.Call(tipb.ScalarFuncSig_AbsDecimal, name, DecimalType(DecimalShape(e.Type)), e)
	case IsUnsigned(e.Type):
		return b.Call(tipb.ScalarFuncSig_AbsUInt, name, UintType(), e)
	}
	return b.Call(tipb.ScalarFuncSig_AbsInt, name, IntType(), e)
}

// round rounds to a number of digits; of a decimal by a constant the result's scale is that number.
func round(b *Builder, name string, a []*Expr) (*Expr, error) {
	e, et, err := b.roundedOperand(a[0])
	if err != nil {
		return nil, err
	}
	if len(a) == 1 {
		switch et {
		case EvalReal:
			return b.Call(tipb.ScalarFuncSig_RoundReal, name, RealType(), e)
		case EvalDecimal:
			p, s := DecimalShape(e.Type)
			return b.Call(tipb.ScalarFuncSig_RoundDec, name, DecimalType(p-s+1, 0), e)
		}
		return b.Call(tipb.ScalarFuncSig_RoundInt, name, sameInt(e.Type), e)
	}
	switch et {
	case EvalReal:
		return b.Call(tipb.ScalarFuncSig_RoundWithFracReal, name, RealType(), e, a[1])
	case EvalDecimal:
		return b.roundDecimal(tipb.ScalarFuncSig_RoundWithFracDec, name, e, a[1], 1)
	}
	return b.Call(tipb.ScalarFuncSig_RoundWithFracInt, name, sameInt(e.Type), e, a[1])
}

func truncate(b *Builder, name string, a []*Expr) (*Expr, error) {
	e, et, err := b.roundedOperand(a[0])
	if err != nil {
		return nil, err
	}
	switch {
	case et == EvalReal:
		return b.Call(tipb.ScalarFuncSig_TruncateReal, name, RealType(), e, a[1])
	case et == EvalDecimal:
		return b.roundDecimal(tipb.ScalarFuncSig_TruncateDecimal, name, e, a[1], 0)
	case IsUnsigned(e.Type):
		return b.Call(tipb.ScalarFuncSig_TruncateUint, name, UintType(), e, a[1])
	}
	return b.Call(tipb.ScalarFuncSig_TruncateInt, name, IntType(), e, a[1])
}

func sameInt(ft *tipb.FieldType) *tipb.FieldType {
	if IsUnsigned(ft) {
		return UintType()
	}
	return IntType()
}

// shownReal is a DOUBLE that is written with a fixed number of fraction digits, if that is a valid scale.
func shownReal(digits int) *tipb.FieldType {
	ft := RealType()
	if digits >= 0 && digits <= column.MaxScale {
		ft.Decimal = int32(digits)
	}
	return ft
}

// roundDecimal builds ROUND or TRUNCATE of a decimal. One with an open scale has as many digits as are asked for.
func (b *Builder) roundDecimal(sig tipb.ScalarFuncSig, name string, e, digits *Expr, carry int) (_ *Expr, err error) {
	isLiteral := digits.IsConst() && !digits.IsNull() && !digits.hasVariable()
	if isLiteral && e.openScale {
		if e, err = b.CastTo(e, withDigits(e.Type, int(digits.Value().Int64()))); err != nil {
			return nil, err
		}
	}
	out, err := b.Call(sig, name, b.roundedShape(e, digits, carry), e, digits)
	if err != nil || isLiteral {
		return out, err
	}
	return b.ScaledLike(out, e), nil
}

// roundedShape is the type of the decimal e rounded to digits. Rounding adds no fraction digits to those that e is computed with.
func (b *Builder) roundedShape(e, digits *Expr, carry int) *tipb.FieldType {
	p, s := DecimalShape(e.Type)
	if !digits.IsConst() || digits.IsNull() || digits.hasVariable() {
		return DecimalType(p+carry, s)
	}
	to := int(min(max(digits.Value().Int64(), 0), int64(column.Scale(b.ExactQuotient(e).Type))))
	if to >= s {
		carry = 0
	}
	return DecimalType(p-s+to+carry, to)
}

func ceilOrFloor(b *Builder, name string, a []*Expr) (*Expr, error) {
	e, et, err := b.mathOperand(a[0])
	if err != nil {
		return nil, err
	}
	sigs := map[string][4]tipb.ScalarFuncSig{
		"ceil":  {tipb.ScalarFuncSig_CeilReal, tipb.ScalarFuncSig_CeilDecToInt, tipb.ScalarFuncSig_CeilDecToDec, tipb.ScalarFuncSig_CeilIntToInt},
		"floor": {tipb.ScalarFuncSig_FloorReal, tipb.ScalarFuncSig_FloorDecToInt, tipb.ScalarFuncSig_FloorDecToDec, tipb.ScalarFuncSig_FloorIntToInt},
	}
	if name == "ceiling" {
		name = "ceil"
	}
	s := sigs[name]
	switch et {
	case EvalReal:
		return b.Call(s[0], name, RealType(), e)
	case EvalDecimal:
		p, scale := DecimalShape(e.Type)
		if p-scale+1 < 18 && !e.HasOpenScale() {
			return b.Call(s[1], name, IntType(), e)
		}
		return b.Call(s[2], name, DecimalType(p-scale+1, 0), e)
	}
	return b.Call(s[3], name, sameInt(e.Type), e)
}
