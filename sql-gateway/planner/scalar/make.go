package scalar

import (
	"bytes"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Call makes a function call: checked against what the executor evaluates, folded if all arguments are constants.
func (b *Builder) Call(sig tipb.ScalarFuncSig, name string, ft *tipb.FieldType, args ...*Expr) (*Expr, error) {
	if !expr.Supported(sig) {
		return nil, sqlerr.NotSupported("%s (%s)", name, sig)
	}
	if sig < expr.SigAssign { // assignments and stored functions convert their arguments themselves
		if err := CheckVectorArguments(name, args); err != nil {
			return nil, err
		}
		if err := CheckGeometryArguments(name, args); err != nil {
			return nil, err
		}
	}
	e := &Expr{Kind: KindFunc, Type: ft, Sig: sig, Name: name, Args: b.exactQuotients(sig, args), Coercion: 4}
	if EvalOf(ft) != EvalString {
		e.Coercion = 5
	}
	if ft.Flag&column.FlagIsBoolean == 0 {
		for _, a := range args {
			a.fixLength()
		}
	}
	if EvalOf(ft) == EvalString {
		b.inheritCoercion(e, args)
	}
	if EvalOf(ft) == EvalDecimal && fullPrecisionResult[sig] {
		e = b.ScaledLike(e, args...)
	}
	out, err := b.Fold(e)
	if err != nil || !out.IsConst() || out.IsNull() {
		return out, err
	}
	if exact := b.ExactQuotient(e); exact != e {
		out.Exact, err = b.Fold(exact)
	}
	return out, err
}

// volatileCall makes a call that must be evaluated for every row.
func (b *Builder) volatileCall(sig tipb.ScalarFuncSig, name string, ft *tipb.FieldType, args ...*Expr) (*Expr, error) {
	if !expr.Supported(sig) {
		return nil, sqlerr.NotSupported("%s (%s)", name, sig)
	}
	return &Expr{Kind: KindFunc, Type: ft, Sig: sig, Name: name, Args: args, Coercion: 4, volatile: true}, nil
}

// Refold folds what substitution has made constant.
func (b *Builder) Refold(e *Expr) (*Expr, error) {
	if e.Kind != KindFunc {
		return e, nil
	}
	args := make([]*Expr, len(e.Args))
	changed := false
	for i, a := range e.Args {
		var err error
		if args[i], err = b.Refold(a); err != nil {
			return nil, err
		}
		changed = changed || args[i] != a
	}
	if changed {
		c := *e
		c.Args = args
		e = &c
	}
	return b.Fold(e)
}

// Fold evaluates a call of constants. What fails to evaluate stays a call: the error belongs to the row that needs it.
func (b *Builder) Fold(e *Expr) (*Expr, error) {
	for _, a := range e.Args {
		if !a.IsConst() {
			return e, nil
		}
	}
	if e.volatile || b.Ctx.Expr == nil {
		return e, nil
	}
	if e.hasParameter() {
		return b.foldParameters(e)
	}
	pb, err := e.Pb(nil)
	if err != nil {
		return nil, err
	}
	quiet := *b.Ctx.Expr
	quiet.Warnings = &expr.Warnings{}
	arr, err := expr.FoldConst(pb, &quiet)
	var unsupported *expr.UnsupportedError
	switch {
	case errors.As(err, &unsupported):
		return nil, sqlerr.NotSupported("%s: %v", e.Name, err)
	case err != nil || quiet.Warnings.Count > 0 || arr.Len() != 1:
		return e, nil
	}
	val := datum.FromColumn(arr, 0, e.Type)
	if arr.Data().SizeInBytes() <= expr.CopiedBytesMax {
		val = val.Clone()
	}
	out := Const(val, e.Type)
	out.openScale, out.fullScale = e.openScale, e.fullScale
	if !out.val.IsNull() {
		out.Coercion, out.Yields = e.Coercion, e.Yields
	}
	return out, nil
}

// foldParameters is Fold of a call whose arguments may have other values in other executions.
func (b *Builder) foldParameters(e *Expr) (*Expr, error) {
	if _, err := b.Fold(e.Plain()); err != nil {
		return nil, err
	}
	out := b.computed(e, func(b *Builder, e *Expr) *Expr {
		if c, err := b.Fold(e); err == nil {
			return c
		}
		return nil
	})
	if out == nil { // a constant of other values, and then perhaps of another type
		e.fixParameters()
		return e, nil
	}
	return out, nil
}

// castSigs are the signatures of casts, [from][to].
var castSigs = [7][7]tipb.ScalarFuncSig{
	EvalInt: {tipb.ScalarFuncSig_CastIntAsInt, tipb.ScalarFuncSig_CastIntAsReal, tipb.ScalarFuncSig_CastIntAsDecimal,
		tipb.ScalarFuncSig_CastIntAsString, tipb.ScalarFuncSig_CastIntAsTime, tipb.ScalarFuncSig_CastIntAsDuration, tipb.ScalarFuncSig_CastIntAsJson},
	EvalReal: {tipb.ScalarFuncSig_CastRealAsInt, tipb.ScalarFuncSig_CastRealAsReal, tipb.ScalarFuncSig_CastRealAsDecimal,
		tipb.ScalarFuncSig_CastRealAsString, tipb.ScalarFuncSig_CastRealAsTime, tipb.ScalarFuncSig_CastRealAsDuration, tipb.ScalarFuncSig_CastRealAsJson},
	EvalDecimal: {tipb.ScalarFuncSig_CastDecimalAsInt, tipb.ScalarFuncSig_CastDecimalAsReal, tipb.ScalarFuncSig_CastDecimalAsDecimal,
		tipb.ScalarFuncSig_CastDecimalAsString, tipb.ScalarFuncSig_CastDecimalAsTime, tipb.ScalarFuncSig_CastDecimalAsDuration, tipb.ScalarFuncSig_CastDecimalAsJson},
	EvalString: {tipb.ScalarFuncSig_CastStringAsInt, tipb.ScalarFuncSig_CastStringAsReal, tipb.ScalarFuncSig_CastStringAsDecimal,
		tipb.ScalarFuncSig_CastStringAsString, tipb.ScalarFuncSig_CastStringAsTime, tipb.ScalarFuncSig_CastStringAsDuration, tipb.ScalarFuncSig_CastStringAsJson},
	EvalTime: {tipb.ScalarFuncSig_CastTimeAsInt, tipb.ScalarFuncSig_CastTimeAsReal, tipb.ScalarFuncSig_CastTimeAsDecimal,
		tipb.ScalarFuncSig_CastTimeAsString, tipb.ScalarFuncSig_CastTimeAsTime, tipb.ScalarFuncSig_CastTimeAsDuration, tipb.ScalarFuncSig_CastTimeAsJson},
	EvalDuration: {tipb.ScalarFuncSig_CastDurationAsInt, tipb.ScalarFuncSig_CastDurationAsReal, tipb.ScalarFuncSig_CastDurationAsDecimal,
		tipb.ScalarFuncSig_CastDurationAsString, tipb.ScalarFuncSig_CastDurationAsTime, tipb.ScalarFuncSig_CastDurationAsDuration, tipb.ScalarFuncSig_CastDurationAsJson},
	EvalJSON: {tipb.ScalarFuncSig_CastJsonAsInt, tipb.ScalarFuncSig_CastJsonAsReal, tipb.ScalarFuncSig_CastJsonAsDecimal,
		tipb.ScalarFuncSig_CastJsonAsString, tipb.ScalarFuncSig_CastJsonAsTime, tipb.ScalarFuncSig_CastJsonAsDuration, tipb.ScalarFuncSig_CastJsonAsJson},
}

// IsEnumSet reports whether a type is ENUM or SET.
func IsEnumSet(ft *tipb.FieldType) bool { return ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet }

// CastTo converts e to type ft.
func (b *Builder) CastTo(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	if e.IsNull() || e.Type.Tp == column.TypeNull { // a column of that type is NULL in every row
		null := Const(datum.Datum{}, Nullable(ft))
		isVariable := e.Yields && e.Coercion == 2 || e.Type.Tp == column.TypeBit && e.param != nil
		if isVariable && EvalOf(ft) == EvalString {
			null.Coercion, null.Yields = 2, true
		}
		return null, nil
	}
	if sameShape(e.Type, ft) {
		return e, nil
	}
	from, to := EvalOf(e.Type), EvalOf(ft)
	if IsEnumSet(e.Type) && to == EvalInt {
		return e, nil
	}
	if !NotNull(e.Type) {
		ft = Nullable(ft)
	}
	out, err := b.Cast(e, ft)
	if err == nil && to == EvalDecimal && e.openScale {
		out.openScale, out.fullScale = true, e.fullScale
	}
	if err == nil && to == EvalString && from == EvalString && out != e {
		c := *out
		c.Coercion = e.Coercion
		return &c, nil
	}
	return out, err
}

// Cast makes the call that converts e to type ft.
func (b *Builder) Cast(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	if isVector(e) || column.IsVector(ft) {
		return b.castVector(e, ft)
	}
	if isGeometry(e) && EvalOf(ft) != EvalString {
		return b.castGeometry(e, ft)
	}
	if e.padded != nil && EvalOf(ft) == EvalString {
		e = e.padded
	}
	from, to := EvalOf(e.Type), EvalOf(ft)
	if IsEnumSet(e.Type) && to <= EvalDecimal {
		from = EvalInt // the number, not the name
	}
	if e.Type.Tp == column.TypeYear && to == EvalTime {
		return b.yearToDate(e, ft)
	}
	if from == EvalDuration && to == EvalTime {
		return b.today(e, ft)
	}
	if from == EvalDecimal && to == EvalJSON && !b.Frozen {
		e = b.ExactQuotient(e)
	}
	if to == EvalJSON && e.Type.Flag&column.FlagIsBoolean != 0 && (e.IsCol() || e.Name == "case") {
		// Rewrites may replace the result of a subquery by a plain integer. A comparison remains a boolean.
		var err error
		if e, err = b.Compare(CmpNE, e, WithNotNull(IntConst(0))); err != nil {
			return nil, err
		}
	}
	if to == EvalJSON {
		e = b.withOpaqueType(e)
	}
	return b.Call(castSigs[from][to], "cast", ft, e)
}

// CastDecimalToUnsigned is CAST(e AS UNSIGNED). The signature makes 0 of a negative decimal, and MySQL its two's complement.
func (b *Builder) CastDecimalToUnsigned(e *Expr) (*Expr, error) {
	positive, err := b.Cast(e, UintType())
	if err != nil || e.volatile || AnyVolatile(e.Args) { // a volatile expression must be evaluated once
		return positive, err
	}
	negative, err := b.Cast(e, IntType())
	if err == nil {
		negative, err = b.Cast(negative, UintType())
	}
	if err != nil {
		return nil, err
	}
	isNegative, err := b.Compare(CmpLT, e, IntConst(0))
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_IfInt, "if", UintType(), isNegative, negative, positive)
}

// today makes a date and time of a TIME: the statement's day and that time. What runs on stores has no clock.
func (b *Builder) today(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	midnight := b.FromSession(func(_ *Builder, vars Vars) *Expr {
		y, m, d := vars.Now().Date()
		return Const(datum.NewTime(value.MakeTime(y, int(m), d, 0, 0, 0, 0)), WithFlag(TimeType(column.TypeDatetime, 0), column.FlagNotNull, 0))
	})
	sum, err := b.Call(tipb.ScalarFuncSig_AddDatetimeAndDuration, "addtime", TimeType(column.TypeDatetime, FspOf(e.Type)), midnight, e)
	if err != nil || sum.IsNull() || ft.Tp == column.TypeDatetime && FspOf(ft) == FspOf(e.Type) {
		return sum, err
	}
	return b.Call(tipb.ScalarFuncSig_CastTimeAsTime, "cast", ft, sum)
}

// sameShape reports whether a value of type a is one of type b as it is.
func sameShape(a, b *tipb.FieldType) bool {
	ea := EvalOf(a)
	if ea != EvalOf(b) || a.Flag&^b.Flag&column.FlagZerofill != 0 {
		return false
	}
	if column.IsVector(a) || column.IsVector(b) {
		return a.Tp == b.Tp && (b.Flen < 0 || a.Flen == b.Flen)
	}
	switch ea {
	case EvalInt:
		return IsUnsigned(a) == IsUnsigned(b) && (a.Tp == column.TypeBit) == (b.Tp == column.TypeBit)
	case EvalReal:
		return b.Tp == column.TypeDouble || a.Tp == b.Tp
	case EvalDecimal:
		return column.Scale(a) == column.Scale(b) && column.KindOf(a) == column.KindOf(b)
	case EvalTime:
		return (a.Tp == b.Tp || b.Tp == column.TypeDatetime) && FspOf(a) <= FspOf(b)
	case EvalDuration:
		return FspOf(a) == FspOf(b)
	case EvalString:
		return IsEnumSet(a) == IsEnumSet(b) && (b.Flen < 0 || (a.Flen >= 0 && a.Flen <= b.Flen) || isBlob(b.Tp)) && IsBinaryString(a) == IsBinaryString(b)
	}
	return true
}

// As converts e to an evaluation class, with the natural type for it.
func (b *Builder) As(e *Expr, to EvalType) (*Expr, error) {
	if EvalOf(e.Type) == to && !(IsEnumSet(e.Type) && to != EvalString) {
		return e, nil
	}
	if e.Hex && to <= EvalDecimal {
		return b.As(HexNumber(e), to)
	}
	if e.number != nil && to <= EvalDecimal {
		return b.As(e.number, to)
	}
	if e.IsConst() && to == EvalDecimal && e.val.Kind() == datum.Bytes && !isTimeText(e.Type) {
		return b.stringToDecimal(e)
	}
	if EvalOf(e.Type) == EvalJSON && to == EvalString { // JSON text is utf8mb4_bin, whatever the connection's collation
		text, err := b.CastTo(e, FixedText(FromJSON, int(b.naturalType(e, to).Flen)))
		if err != nil || text.IsNull() {
			return text, err
		}
		return WithCoercion(text, b.CollationOf(FromJSON).Coercion), nil
	}
	ft := b.naturalType(e, to)
	if to <= EvalDecimal {
		ft = NumberType(e, ft)
	}
	cast, err := b.CastTo(e, ft)
	if err == nil && e.Type.Tp == column.TypeBit && to == EvalString && !cast.IsNull() { // as binary as a VARBINARY column
		return WithCoercion(cast, 2), nil
	}
	return cast, err
}

// AsPartialDate is e as a time for functions that take dates without a day or month, such as '2020-05-00', in every sql_mode.
func (b *Builder) AsPartialDate(e *Expr) (*Expr, error) {
	if et := EvalOf(e.Type); et == EvalTime || et == EvalDuration || et == EvalJSON || e.Hex || IsEnumSet(e.Type) {
		return b.As(e, EvalTime)
	}
	return b.CastTo(e, WithFlag(b.naturalType(e, EvalTime), column.FlagPartialDate, 0))
}

// HexNumber is the number that a hexadecimal or bit literal stands for.
func HexNumber(e *Expr) *Expr {
	n := uint64(0)
	for _, c := range e.Value().Bytes() {
		n = n<<8 | uint64(c)
	}
	return WithNotNull(Const(datum.NewUint64(n), UintType()))
}

// stringToDecimal gives a constant the exact type of its digits, not the widest one.
func (b *Builder) stringToDecimal(e *Expr) (*Expr, error) {
	d, whole, err := value.ParseDecimal(e.Value().Bytes())
	if err != nil {
		return nil, &sqlerr.Error{Code: mysql.ErrDataOutOfRange, Message: err.Error()}
	}
	if !whole { // the cast raises the warning
		return b.Cast(e, DecimalConst(d).Type)
	}
	return DecimalConst(d), nil
}

// DecimalConst is a constant decimal, in the least type that holds it.
func DecimalConst(d value.Decimal) *Expr {
	p, s := decimalSize(d)
	return Const(datum.NewDecimal(d), DecimalType(p, s))
}

func (b *Builder) naturalType(e *Expr, to EvalType) *tipb.FieldType {
	ft := e.Type
	switch to {
	case EvalInt:
		if IsUnsigned(ft) {
			return UintType()
		}
		return IntType()
	case EvalReal:
		return RealType()
	case EvalDecimal:
		if EvalOf(ft) == EvalReal {
			return DecimalType(column.MaxPrecision, column.MaxScale)
		}
		return DecimalType(DecimalShape(ft))
	case EvalTime:
		return TimeType(column.TypeDatetime, b.FspFor(e))
	case EvalDuration:
		return DurationType(b.FspFor(e))
	case EvalJSON:
		return WithFlag(JSONType(), column.FlagParseToJSON, 0)
	}
	if ft.Tp == column.TypeBit {
		return BinaryType((int(ft.Flen) + 7) / 8)
	}
	return StringType(DisplayLen(ft), b.ConnType)
}

// FspFor is the fraction that a conversion of e to a temporal type keeps.
func (b *Builder) FspFor(e *Expr) int {
	if e.IsConst() && e.val.Kind() == datum.Bytes {
		return textFsp(e.Value().Bytes())
	}
	return FspOf(e.Type)
}

// textFsp is the number of fraction digits in the text of a time. Points that separate the parts of a date do not count.
func textFsp(s []byte) int {
	s = bytes.TrimSpace(s)
	if at := len(s) - len("+00:00"); at > 0 && (s[at] == '+' || s[at] == '-') && s[at+3] == ':' {
		s = s[:at] // a UTC offset
	}
	point := bytes.LastIndexByte(s, '.')
	if point < 0 || bytes.LastIndexByte(s, ':') > point || bytes.Count(s, []byte(".")) == 2 && !bytes.ContainsRune(s, ':') {
		return 0
	}
	fraction := s[point+1:]
	return min(len(fraction)-len(bytes.TrimLeft(fraction, "0123456789")), MaxFsp)
}

// Truth makes a condition of e: an integer that is 0, 1 or NULL enough for AND, OR and WHERE.
// A JSON value is true unless it equals 0.
func (b *Builder) Truth(e *Expr) (*Expr, error) {
	if EvalOf(e.Type) == EvalJSON {
		return b.Compare(CmpNE, e, IntConst(0))
	}
	return b.NumericTruth(e)
}

// NumericTruth is Truth for the conditions of IF and CASE, which convert a JSON value to a number.
func (b *Builder) NumericTruth(e *Expr) (*Expr, error) {
	switch EvalOf(e.Type) {
	case EvalInt:
		return e, nil
	case EvalDecimal:
		return b.Call(tipb.ScalarFuncSig_DecimalIsTrueWithNull, "istrue_with_null", BoolType(), e)
	case EvalReal:
		return b.Call(tipb.ScalarFuncSig_RealIsTrueWithNull, "istrue_with_null", BoolType(), e)
	}
	if IsEnumSet(e.Type) && e.number == nil {
		return e, nil
	}
	r, err := b.As(e, EvalReal)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_RealIsTrueWithNull, "istrue_with_null", BoolType(), r)
}

// Not negates a condition, through comparisons where that says the same (also for NULL).
func (b *Builder) Not(e *Expr) (*Expr, error) {
	if e.Kind == KindFunc {
		if op, ok := CmpOpOf(e.Sig); ok && op.negated >= 0 {
			c := *e
			c.Sig = CmpSig(op.negated, op.Eval)
			c.Name = cmpNames[op.negated]
			return &c, nil
		}
	}
	switch EvalOf(e.Type) {
	case EvalJSON:
		return b.Compare(CmpEQ, e, IntConst(0))
	case EvalInt:
		return b.Call(tipb.ScalarFuncSig_UnaryNotInt, "not", BoolType(), e)
	case EvalDecimal:
		return b.Call(tipb.ScalarFuncSig_UnaryNotDecimal, "not", BoolType(), e)
	case EvalReal:
		return b.Call(tipb.ScalarFuncSig_UnaryNotReal, "not", BoolType(), e)
	}
	r, err := b.As(e, EvalReal)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_UnaryNotReal, "not", BoolType(), r)
}

// Logic is AND, OR or XOR of two conditions.
func (b *Builder) Logic(sig tipb.ScalarFuncSig, name string, l, r *Expr) (*Expr, error) {
	var err error
	if l, err = b.Truth(l); err != nil {
		return nil, err
	}
	if r, err = b.Truth(r); err != nil {
		return nil, err
	}
	return b.Call(sig, name, BoolType(), l, r)
}

// longChain is the number of operands from which a chain becomes a balanced tree instead of the usual one.
const longChain = 100

// LogicAll joins operands, in their order.
func (b *Builder) LogicAll(sig tipb.ScalarFuncSig, name string, operands []*Expr) (*Expr, error) {
	n := len(operands)
	if n == 1 {
		return operands[0], nil
	}
	at := n - 1
	if n > longChain {
		at = n / 2
	}
	l, err := b.LogicAll(sig, name, operands[:at])
	if err != nil {
		return nil, err
	}
	r, err := b.LogicAll(sig, name, operands[at:])
	if err != nil {
		return nil, err
	}
	return b.Logic(sig, name, l, r)
}

var isNullSigs = [...]tipb.ScalarFuncSig{
	EvalInt: tipb.ScalarFuncSig_IntIsNull, EvalReal: tipb.ScalarFuncSig_RealIsNull, EvalDecimal: tipb.ScalarFuncSig_DecimalIsNull,
	EvalString: tipb.ScalarFuncSig_StringIsNull, EvalTime: tipb.ScalarFuncSig_TimeIsNull, EvalDuration: tipb.ScalarFuncSig_DurationIsNull,
	EvalJSON: tipb.ScalarFuncSig_JsonIsNull,
}

// IsNull is e IS NULL.
func (b *Builder) IsNull(e *Expr) (*Expr, error) {
	ft := WithFlag(BoolType(), column.FlagNotNull, 0)
	return b.Call(isNullSigs[EvalOf(e.Type)], "isnull", ft, e)
}

// ConstOf makes a constant of a value from outside; its type is made to fit the value.
func (b *Builder) ConstOf(d datum.Datum, ft *tipb.FieldType) *Expr {
	switch d.Kind() {
	case datum.Null:
		return NullConst()
	case datum.Int64:
		return IntConst(d.Int64())
	case datum.Uint64:
		if ft != nil && (EvalOf(ft) == EvalInt && IsUnsigned(ft) || IsEnumSet(ft)) {
			return Const(d, ft)
		}
		return Const(d, UintType())
	case datum.Float64:
		return Const(d, RealType())
	case datum.Decimal:
		return DecimalConst(d.Decimal())
	case datum.Time:
		if ft == nil || EvalOf(ft) != EvalTime {
			ft = TimeType(column.TypeDatetime, MaxFsp)
		}
		return Const(d, ft)
	case datum.Duration:
		if ft == nil || EvalOf(ft) != EvalDuration {
			ft = DurationType(MaxFsp)
		}
		return Const(d, ft)
	case datum.JSON:
		return Const(d, JSONType())
	}
	if ft == nil || EvalOf(ft) != EvalString || IsEnumSet(ft) {
		return Const(d, StringType(len(d.Bytes()), b.ConnType))
	}
	c := *ft
	c.Flen, c.Flag = int32(len(d.Bytes())), c.Flag&^column.FlagTimeText
	if c.Collate == 0 {
		c.Collate, c.Charset = b.ConnType.Collate, b.ConnType.Charset
	}
	return Const(d, &c)
}
