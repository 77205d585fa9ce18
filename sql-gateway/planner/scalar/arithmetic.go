package scalar

import (
	"math"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// numberClass is the class in which arithmetic takes e.
func numberClass(e *Expr) EvalType {
	switch et := EvalOf(e.Type); et {
	case EvalInt, EvalReal, EvalDecimal:
		return et
	case EvalTime, EvalDuration:
		if FspOf(e.Type) > 0 {
			return EvalDecimal
		}
		return EvalInt
	}
	if e.Hex {
		return EvalInt
	}
	return EvalReal
}

// arithClass is the class of l op r.
func arithClass(l, r *Expr) EvalType {
	a, b := numberClass(l), numberClass(r)
	switch {
	case a == EvalReal || b == EvalReal:
		return EvalReal
	case a == EvalDecimal || b == EvalDecimal:
		return EvalDecimal
	}
	return EvalInt
}

// Arithmetic is l op r.
func (b *Builder) Arithmetic(op opcode.Op, l, r *Expr) (*Expr, error) {
	switch op {
	case opcode.Plus, opcode.Minus, opcode.Mul:
		e, err := b.addOrMultiply(op, signedLiteral(l), signedLiteral(r))
		return openScaleIf(l.openScale || r.openScale, e), err
	case opcode.Div:
		return b.divide(l, r)
	case opcode.IntDiv:
		return b.intDivide(signedLiteral(l), signedLiteral(r))
	case opcode.Mod:
		return b.modulo(l, r)
	case opcode.And:
		return b.bitwise(tipb.ScalarFuncSig_BitAndSig, "bitand", l, r)
	case opcode.Or:
		return b.bitwise(tipb.ScalarFuncSig_BitOrSig, "bitor", l, r)
	case opcode.Xor:
		return b.bitwise(tipb.ScalarFuncSig_BitXorSig, "bitxor", l, r)
	case opcode.LeftShift:
		return b.bitwise(tipb.ScalarFuncSig_LeftShift, "leftshift", l, r)
	case opcode.RightShift:
		return b.bitwise(tipb.ScalarFuncSig_RightShift, "rightshift", l, r)
	}
	return nil, sqlerr.NotSupported("operator %s", op)
}

// signedLiteral returns the number of a bit literal. Other expressions are unchanged.
func signedLiteral(e *Expr) *Expr {
	if !e.Hex || !e.Signed {
		return e
	}
	return WithNotNull(Const(datum.NewInt64(int64(HexNumber(e).val.Uint64())), IntType()))
}

var arithSigs = map[opcode.Op][3]tipb.ScalarFuncSig{
	opcode.Plus:  {tipb.ScalarFuncSig_PlusInt, tipb.ScalarFuncSig_PlusReal, tipb.ScalarFuncSig_PlusDecimal},
	opcode.Minus: {tipb.ScalarFuncSig_MinusInt, tipb.ScalarFuncSig_MinusReal, tipb.ScalarFuncSig_MinusDecimal},
	opcode.Mul:   {tipb.ScalarFuncSig_MultiplyInt, tipb.ScalarFuncSig_MultiplyReal, tipb.ScalarFuncSig_MultiplyDecimal},
}

var arithNames = map[opcode.Op]string{opcode.Plus: "plus", opcode.Minus: "minus", opcode.Mul: "mul"}

func (b *Builder) addOrMultiply(op opcode.Op, l, r *Expr) (*Expr, error) {
	et := arithClass(l, r)
	ft := realSumType(l.Type, r.Type)
	l, r, err := b.bothAs(l, r, et)
	if err != nil {
		return nil, err
	}
	if op == opcode.Mul {
		l, r = b.factorOfYear(l, r), b.factorOfYear(r, l)
	}
	sig := arithSigs[op][et]
	switch et {
	case EvalInt:
		ft = IntType()
		signed := op == opcode.Minus && b.Ctx.Expr != nil && mysql.SQLMode(b.Ctx.Expr.SQLMode).HasNoUnsignedSubtractionMode()
		if (IsUnsigned(l.Type) || IsUnsigned(r.Type)) && !signed {
			ft = UintType()
			if op == opcode.Mul {
				sig = tipb.ScalarFuncSig_MultiplyIntUnsigned
			}
		}
		n := max(DisplayLen(l.Type), DisplayLen(r.Type)) + 1
		if op == opcode.Mul {
			n = DisplayLen(l.Type) + DisplayLen(r.Type)
		}
		if n < IntLen {
			ft.Flen, ft.Flag = int32(n), ft.Flag|column.FlagBoundedLen
		}
	case EvalDecimal:
		ft = sumShape(l.Type, r.Type)
		if op == opcode.Mul {
			ft = productShape(l.Type, r.Type)
		}
	}
	return b.Call(sig, arithNames[op], inheritNotNull(ft, l, r), l, r)
}

// realSumType is DOUBLE, written with the fraction digits of a or b if both have a fixed number of them.
func realSumType(a, b *tipb.FieldType) *tipb.FieldType {
	da, db := shownDigits(a), shownDigits(b)
	if da < 0 || db < 0 {
		return RealType()
	}
	return shownReal(max(da, db))
}

// shownDigits is the number of fraction digits with which values of a type are written, -1 if it differs.
func shownDigits(ft *tipb.FieldType) int {
	switch EvalOf(ft) {
	case EvalInt:
		return 0
	case EvalReal, EvalDecimal:
		return int(ft.Decimal)
	case EvalTime, EvalDuration:
		return FspOf(ft)
	}
	return column.UnspecifiedLength
}

func inheritNotNull(ft *tipb.FieldType, args ...*Expr) *tipb.FieldType {
	for _, a := range args {
		if !NotNull(a.Type) {
			return ft
		}
	}
	return WithFlag(ft, column.FlagNotNull, 0)
}

// sumShape is the type of a sum or difference of decimals: the longer integer part and one digit, the longer fraction.
func sumShape(a, b *tipb.FieldType) *tipb.FieldType {
	pa, sa := DecimalShape(a)
	pb, sb := DecimalShape(b)
	s := max(sa, sb)
	return DecimalType(max(pa-sa, pb-sb)+1+s, s)
}

func productShape(a, b *tipb.FieldType) *tipb.FieldType {
	pa, sa := DecimalShape(a)
	pb, sb := DecimalShape(b)
	return DecimalType(pa+pb, sa+sb)
}

func (b *Builder) bothAs(l, r *Expr, et EvalType) (_, _ *Expr, err error) {
	if l, err = b.As(l, et); err != nil {
		return nil, nil, err
	}
	r, err = b.As(r, et)
	return l, r, err
}

// DivIncrement is by how many digits a quotient is longer than what is divided.
func (b *Builder) DivIncrement() int { return b.Ctx.Expr.DivIncrement() }

func (b *Builder) divide(l, r *Expr) (*Expr, error) {
	et := arithClass(l, r)
	if et == EvalInt {
		et = EvalDecimal
	}
	shown, open := realSumType(l.Type, r.Type), l.openScale
	l, r, err := b.bothAs(l, r, et)
	if err != nil {
		return nil, err
	}
	if et == EvalReal {
		if hasFixedDigits(shown) {
			shown = shownReal(int(shown.Decimal) + b.DivIncrement())
		}
		return b.Call(tipb.ScalarFuncSig_DivideReal, "div", shown, l, r)
	}
	pa, sa := DecimalShape(l.Type)
	_, sb := DecimalShape(r.Type)
	inc := b.DivIncrement()
	ft := DecimalType(pa+sb+inc, sa+inc)
	if open {
		e, err := b.fullQuotient(ft, b.ExactQuotient(l), b.ExactQuotient(r))
		if err != nil {
			return nil, err
		}
		return b.ScaledLike(openScaleIf(true, e), l), nil
	}
	return b.Call(tipb.ScalarFuncSig_DivideDecimal, "div", ft, l, r)
}

func (b *Builder) intDivide(l, r *Expr) (*Expr, error) {
	ft := IntType()
	if IsUnsigned(l.Type) || IsUnsigned(r.Type) {
		ft = UintType()
	}
	if arithClass(l, r) == EvalInt {
		l, r, err := b.bothAs(l, r, EvalInt)
		if err != nil {
			return nil, err
		}
		return b.Call(tipb.ScalarFuncSig_IntDivideInt, "intdiv", ft, l, r)
	}
	l, r, err := b.bothAs(l, r, EvalDecimal)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_IntDivideDecimal, "intdiv", ft, l, r)
}

func (b *Builder) modulo(l, r *Expr) (*Expr, error) {
	et, shown := arithClass(l, r), realSumType(l.Type, r.Type)
	l, r, err := b.bothAs(l, r, et)
	if err != nil {
		return nil, err
	}
	switch et {
	case EvalReal:
		return b.Call(tipb.ScalarFuncSig_ModReal, "mod", shown, l, r)
	case EvalDecimal:
		pa, sa := DecimalShape(l.Type)
		pb, sb := DecimalShape(r.Type)
		s := max(sa, sb)
		return b.Call(tipb.ScalarFuncSig_ModDecimal, "mod", DecimalType(max(pa-sa, pb-sb)+s, s), l, r)
	}
	ft, sig := IntType(), tipb.ScalarFuncSig_ModIntSignedSigned
	switch {
	case IsUnsigned(l.Type) && IsUnsigned(r.Type):
		ft, sig = UintType(), tipb.ScalarFuncSig_ModIntUnsignedUnsigned
	case IsUnsigned(l.Type):
		ft, sig = UintType(), tipb.ScalarFuncSig_ModIntUnsignedSigned
	case IsUnsigned(r.Type):
		sig = tipb.ScalarFuncSig_ModIntSignedUnsigned
	}
	return b.Call(sig, "mod", ft, l, r)
}

// bytewise are the bit operations on binary strings, which give binary strings.
var bytewise = map[tipb.ScalarFuncSig]tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_BitAndSig: expr.SigBitAndBytes, tipb.ScalarFuncSig_BitOrSig: expr.SigBitOrBytes, tipb.ScalarFuncSig_BitXorSig: expr.SigBitXorBytes,
	tipb.ScalarFuncSig_LeftShift: expr.SigShiftLeftBytes, tipb.ScalarFuncSig_RightShift: expr.SigShiftRightBytes,
}

// IsBytes reports whether bit operations take e as a binary string, and not as a number.
func IsBytes(e *Expr) bool { return IsBinaryString(e.Type) && !e.Hex && e.Type.Tp != column.TypeNull }

func (b *Builder) bitwise(sig tipb.ScalarFuncSig, name string, l, r *Expr) (*Expr, error) {
	l, r = withOwnLength(l), withOwnLength(r)
	shift := sig == tipb.ScalarFuncSig_LeftShift || sig == tipb.ScalarFuncSig_RightShift
	switch {
	case shift:
		l = b.BitOperand(l)
	case (l.Hex || l.isStringMarker()) && (r.Hex || r.isStringMarker()):
		l, r = b.BitOperand(l), b.BitOperand(r)
	}
	if shift && IsBytes(l) {
		n, err := b.As(r, EvalInt)
		if err != nil {
			return nil, err
		}
		return b.Call(bytewise[sig], name, BinaryType(DisplayLen(l.Type)), l, n)
	} else if !shift && (IsBytes(l) && IsBinaryString(r.Type) || IsBytes(r) && IsBinaryString(l.Type)) {
		return b.Call(bytewise[sig], name, BinaryType(max(DisplayLen(l.Type), DisplayLen(r.Type))), l, r)
	}
	l, r, err := b.bothAs(l, r, EvalInt)
	if err != nil {
		return nil, err
	}
	return b.Call(sig, name, inheritNotNull(UintType(), l, r), l, r)
}

// Invert is ~v.
func (b *Builder) Invert(v *Expr) (*Expr, error) {
	if v = b.BitOperand(v); IsBytes(v) {
		return b.Call(expr.SigBitNegBytes, "bitneg", BinaryType(DisplayLen(v.Type)), v)
	}
	v, err := b.As(v, EvalInt)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_BitNegSig, "bitneg", UintType(), v)
}

// Negate is -v.
func (b *Builder) Negate(v *Expr) (*Expr, error) {
	if v.Hex && !b.Frozen {
		var err error
		if v, err = b.As(v, EvalReal); err != nil {
			return nil, err
		}
	}
	if v.IsConst() {
		if e, ok := negatedConst(v); ok {
			return e, nil
		}
	}
	switch et := numberClass(v); et {
	case EvalInt:
		v, err := b.As(v, EvalInt)
		if err != nil {
			return nil, err
		}
		return b.Call(tipb.ScalarFuncSig_UnaryMinusInt, "unaryminus", inheritNotNull(IntType(), v), v)
	case EvalDecimal:
		v, err := b.As(v, EvalDecimal)
		if err != nil {
			return nil, err
		}
		return b.Call(tipb.ScalarFuncSig_UnaryMinusDecimal, "unaryminus", inheritNotNull(DecimalType(DecimalShape(v.Type)), v), v)
	}
	v, err := b.As(v, EvalReal)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_UnaryMinusReal, "unaryminus", inheritNotNull(shownReal(int(v.Type.Decimal)), v), v)
}

// negatedConst keeps negative literals exact: -9223372036854775808 is an integer though 9223372036854775808
// is none, and what is less is a decimal.
func negatedConst(v *Expr) (*Expr, bool) {
	switch v.val.Kind() {
	case datum.Int64:
		switch n := v.Value().Int64(); {
		case EvalOf(v.Type) != EvalInt:
		case n == math.MinInt64:
			return WithNotNull(DecimalConst(value.DecimalFromUint64(1 << 63))), true
		default:
			return WithNotNull(IntConst(-n)), true
		}
	case datum.Uint64:
		switch n := v.Value().Uint64(); {
		case EvalOf(v.Type) != EvalInt:
		case n == 1<<63:
			return WithNotNull(IntConst(math.MinInt64)), true
		case n > 1<<63:
			return WithNotNull(DecimalConst(value.DecimalFromUint64(n).Neg())), true
		}
	}
	return nil, false
}

// WithNotNull notes that e is never NULL.
func WithNotNull(e *Expr) *Expr {
	c := *e
	c.Type = WithFlag(e.Type, column.FlagNotNull, 0)
	return &c
}

// SumDigits is how many digits a sum may be longer than what is summed.
const SumDigits = 22

// SumType is the type of the sum of numbers.
func SumType(ft *tipb.FieldType) *tipb.FieldType {
	if EvalOf(ft) == EvalReal {
		return shownReal(int(ft.Decimal))
	}
	p, s := DecimalShape(ft)
	return DecimalType(p+SumDigits, s)
}
