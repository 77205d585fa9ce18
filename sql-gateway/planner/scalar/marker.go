package scalar

import (
	"bytes"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// MarkerKind is the meaning of the ? markers of a statement, which decides their types.
type MarkerKind uint8

const (
	// LiteralMarkers replace literals in the statement cache. They have the types of their values.
	LiteralMarkers MarkerKind = iota
	// ClientMarkers are the parameters of a prepared statement. They take their types from their places; see Builder.InPlace.
	ClientMarkers
	// VariableMarkers are the variables of a stored program, and NEW and OLD of a trigger. They have their declared types.
	VariableMarkers
)

// Marker builds the constant for the ? marker with the given number. It retains d.
func (b *Builder) Marker(kind MarkerKind, number int, d datum.Datum, ft *tipb.FieldType) *Expr {
	return b.parameter(b.markerConst(kind, d, ft),
		&Parameter{marker: number, kind: kind, given: ft, variable: kind != LiteralMarkers})
}

// markerConst builds the constant for the value d of a marker. ft, which may be nil, is the type with which it was passed.
func (b *Builder) markerConst(kind MarkerKind, d datum.Datum, ft *tipb.FieldType) *Expr {
	if kind == VariableMarkers && ft != nil && holds(ft, d) {
		return declaredConst(d, b.Named(ft))
	}
	e := b.ConstOf(d, ft)
	switch {
	case kind == VariableMarkers:
		return AsVariable(e)
	case kind == ClientMarkers && d.Kind() == datum.Decimal:
		e.openScale = true
	case kind == ClientMarkers && d.Kind() == datum.Bytes && !IsBinaryString(e.Type):
		like := b.CollationOf(FromConnection).Type
		if IsBinaryString(like) && isTranscoded(e.Type) {
			break // d is not the bytes of this text
		}
		if like.Charset == e.Type.Charset || charset.Find(like.Charset).Has(d.Bytes()) { // a variable may have other characters
			e.Type.Collate, e.Type.Charset = like.Collate, like.Charset // ConstOf has made the type
		}
	}
	return e
}

// holds reports whether d is in the representation of the type ft.
func holds(ft *tipb.FieldType, d datum.Datum) bool {
	class := EvalOf(ft)
	switch d.Kind() {
	case datum.Null:
		return ft.Tp != column.TypeNull
	case datum.Int64:
		return class == EvalInt && !IsUnsigned(ft)
	case datum.Uint64:
		return class == EvalInt && IsUnsigned(ft) || IsEnumSet(ft)
	case datum.Float64:
		return class == EvalReal
	case datum.Decimal:
		return class == EvalDecimal && int(d.Decimal().Scale) == column.Scale(ft) &&
			d.Decimal().FitsIn(column.Precision(ft), column.Scale(ft))
	case datum.Bytes:
		return class == EvalString && !IsEnumSet(ft) && ft.Collate != 0
	}
	return false
}

// declaredConst is the value of a variable. NULL too has the type, and the coercibility of a variable.
func declaredConst(d datum.Datum, ft *tipb.FieldType) *Expr {
	const ofColumns = column.FlagNotNull | column.FlagPrimaryKey | column.FlagUniqueKey | column.FlagAutoIncr | column.FlagTimeText
	e := Const(d, WithFlag(ft, 0, ofColumns))
	if EvalOf(ft) == EvalString {
		e.Coercion, e.Yields = 2, true
	}
	return e
}

// UserVariable builds the constant for the value of a user variable. NULL has the type ft, unless that is nil.
func (b *Builder) UserVariable(d datum.Datum, ft *tipb.FieldType) *Expr {
	if d.IsNull() && ft != nil && holds(ft, d) {
		return declaredConst(d, ft)
	}
	e := b.ConstOf(d, ft)
	if d.Kind() == datum.Bytes && IsBinaryString(e.Type) && !isVector(e) && !isGeometry(e) {
		e.Type.Tp = column.TypeMedBlob // JSON records this; ConstOf has made the type
	}
	return e
}

// isPlainNull reports whether e is a NULL whose type does not matter. That of a variable does.
func isPlainNull(e *Expr) bool { return e.IsNull() && (e.param == nil || e.Type.Tp == column.TypeNull) }

// InPlace converts a client's parameter for a place of the given type, such as that of the column to which it is added. Many
// drivers send all values as text, which would otherwise be computed as DOUBLE, or compared as text. As in MySQL, a value may need
// a wider type than the place has: '1.5' beside an integer is a decimal. Times that arrive as such keep their types, and so
// do numbers in an exact place.
func (b *Builder) InPlace(e *Expr, place *tipb.FieldType) (*Expr, error) {
	out, err := b.convertMarker(e, place)
	if err != nil {
		return nil, err
	}
	return openScaleIf(EvalOf(place) == EvalDecimal && IsNumeric(out.Type) || EvalOf(out.Type) == EvalDecimal, out), nil
}

// LosesDigitsIn reports whether e is an unsigned constant that a floating-point place may round.
func LosesDigitsIn(e *Expr, place *tipb.FieldType) bool {
	return EvalOf(place) == EvalReal && e.ValueKind() == datum.Uint64 && e.Is(func(d datum.Datum) bool { return d.Uint64() > 1<<53 })
}

// InArithmetic is InPlace for an operand of arithmetic whose other operand has the type peer. Beside a time, a parameter is a
// number unless it spells a time.
func (b *Builder) InArithmetic(e *Expr, peer *tipb.FieldType) (*Expr, error) {
	if isTemporal(peer) && e.ValueKind() == datum.Bytes && e.Is(func(d datum.Datum) bool {
		_, whole, _ := value.ParseFloat(d.Bytes())
		return !whole
	}) {
		if t := b.computed(e, spelledIn(EvalOf(peer))); t != nil {
			return t, nil
		}
	}
	return b.InPlace(e, OperandPlace(peer))
}

// spelledIn returns the function that reads a text in a temporal class.
func spelledIn(class EvalType) func(*Builder, *Expr) *Expr {
	if class == EvalTime {
		return (*Builder).spelledTime
	}
	return spelledDuration
}

func (b *Builder) convertMarker(e *Expr, place *tipb.FieldType) (*Expr, error) {
	class := EvalOf(place)
	if class == EvalString && place.Charset == binText.Charset {
		e = b.MarkerAsText(e)
	}
	var read func(b *Builder, e *Expr) *Expr
	switch {
	case IsBinaryString(place) && e.isStringMarker() && !column.IsVector(place) && !column.IsGeometry(place):
		return TextCollation{Coercion: e.Coercion, Yields: true}.Apply(markerAsBytes(e)), nil // see MarkerAsText
	case class == EvalString && !IsBinaryString(place) && e.isStringMarker() && IsBinaryString(e.Type) &&
		IsBinaryString(b.ConnType):
		return WithCoercion(e, b.CollationOf(FromNumber).Coercion), nil // it takes the collation even of a constant
	case class == EvalString && EvalOf(e.Type) == EvalString && e.Type.Charset == place.Charset:
		return recollate(e, place), nil // FIELD compares in the collation of its first argument
	case class == EvalString || class == EvalJSON || place.Tp == column.TypeNull:
		return e, nil
	case e.IsNull():
		return Const(datum.Datum{}, Nullable(PlainNumberType(place))), nil
	case isTemporal(place) && IsNumeric(e.Type):
		return b.numberAsTime(e, place)
	case class == EvalReal && IsNumeric(e.Type):
		return b.As(e, class)
	case e.ValueKind() != datum.Bytes:
		return e, nil
	case isTemporal(place):
		read = spelledIn(class)
	default:
		unsigned := IsUnsigned(place)
		read = func(b *Builder, e *Expr) *Expr {
			if b.Strict() && len(bytes.TrimSpace(e.val.Bytes())) == 0 { // a query takes it for 0
				return nil
			}
			return spelledNumber(e.val.Bytes(), class, unsigned)
		}
	}
	if out := b.computed(e, read); out != nil {
		return out, nil
	}
	e.fixParameters() // another text may be valid
	if place.Tp == column.TypeBit || class == EvalTime && b.Ctx.Expr != nil && b.parseLoosely(e.Plain()) != nil {
		return e, nil // bytes, or a date that finds the rows of a lenient sql_mode
	}
	if place.Tp == column.TypeDate {
		return b.CastTo(e, dateOnly())
	}
	if class == EvalInt && IsUnsigned(place) && !bytes.HasPrefix(bytes.TrimSpace(e.val.Bytes()), []byte("-")) {
		return b.CastTo(e, UintType())
	}
	return b.As(e, class) // with its warning
}

// numberAsTime converts a number for a temporal place. One that spells no time becomes NULL with a warning, so that a count of
// seconds does not compare as less than every date. Zero, and other dates that sql_mode may forbid, stay numbers and find
// their rows.
func (b *Builder) numberAsTime(e *Expr, place *tipb.FieldType) (t *Expr, err error) {
	isZero := func(d datum.Datum) bool { return len(bytes.Trim(d.AppendText(nil, e.Type), "0.")) == 0 }
	isShort := func(d datum.Datum) bool { return len(d.AppendText(nil, e.Type)) <= len("20200131") }
	switch {
	case EvalOf(place) == EvalDuration:
		return b.As(e, EvalDuration)
	case e.Is(isZero):
		return e, nil
	case e.Is(isShort):
		t, err = b.CastTo(e, dateOnly())
	default:
		t, err = b.As(e, EvalTime)
	}
	switch {
	case err != nil || t.IsConst():
	case isTimeNumber(e):
		return e, nil
	case place.Tp == column.TypeDate: // NULL needs no wider type
		return b.CastTo(e, dateOnly())
	}
	return t, err
}

// parameterDigits is the least number of integer digits in the type of a decimal parameter. With one type for all usual amounts,
// they share a cached plan.
const parameterDigits = 12

// spelledNumber returns the number that text spells, in class or in the narrowest wider one that holds it. It returns nil if text
// is not a number.
func spelledNumber(text []byte, class EvalType, unsigned bool) *Expr {
	if len(bytes.TrimSpace(text)) == 0 {
		class, text = EvalReal, []byte("0")
	}
	d, whole, err := value.ParseDecimal(text)
	if class == EvalReal || err != nil {
		x, whole, ok := value.ParseFloat(text)
		if !whole || !ok {
			return nil
		}
		return Const(datum.NewFloat64(x), RealType())
	}
	if !whole {
		return nil
	}
	if class == EvalInt && d.Scale == 0 {
		if n, ok := d.Uint64(); unsigned && ok && value.DecimalFromUint64(n).Cmp(d) == 0 {
			return Const(datum.NewUint64(n), UintType())
		}
		if n, ok := d.Int64(); !unsigned && ok {
			return Const(datum.NewInt64(n), IntType())
		}
	}
	precision, scale := decimalSize(d)
	return Const(datum.NewDecimal(d), DecimalType(max(precision, scale+parameterDigits), scale))
}

// spelledTime returns the DATE or DATETIME that a text spells, or nil.
func (b *Builder) spelledTime(e *Expr) *Expr {
	zone, text := time.UTC, bytes.TrimSpace(e.val.Bytes())
	if b.Ctx.Expr != nil {
		zone = b.Ctx.Expr.Location
	}
	fsp := textFsp(text)
	t, err := value.ParseTime(text, byte(column.TypeDatetime), fsp, zone, value.TimeMode{NoZeroDate: true, NoZeroInDate: true})
	switch {
	case err != nil:
		return nil
	case len(text) <= dateLen && isMidnight(t):
		return Const(datum.NewTime(t), TimeType(column.TypeDate, 0))
	}
	return Const(datum.NewTime(t), TimeType(column.TypeDatetime, fsp))
}

// spelledDuration returns the TIME that a text spells, or nil.
func spelledDuration(_ *Builder, e *Expr) *Expr {
	fsp := textFsp(e.val.Bytes())
	d, err := value.ParseDuration(e.val.Bytes(), fsp)
	if err != nil {
		return nil
	}
	return Const(datum.NewDuration(d), DurationType(fsp))
}

// OperandPlace returns the type that a parameter takes in arithmetic with an operand of type ft.
func OperandPlace(ft *tipb.FieldType) *tipb.FieldType {
	if IsNumeric(ft) {
		return PlainNumberType(ft)
	}
	return ClassType(numberClass(&Expr{Type: ft}))
}

// ClassType returns the widest type of a numeric class.
func ClassType(class EvalType) *tipb.FieldType {
	switch class {
	case EvalInt:
		return IntType()
	case EvalDecimal:
		return DecimalType(column.MaxPrecision, column.MaxScale)
	}
	return RealType()
}

// exactArguments holds the position of the argument that is a decimal if it is a parameter, for the functions that take any number.
var exactArguments = map[string]int{"round": 0, "truncate": 0, "format": 0, "from_unixtime": 0, "sec_to_time": 0, "maketime": 2}

// ArgumentPlace returns the type that a parameter takes as an argument of a function, or nil if it keeps its own.
func ArgumentPlace(function string, position int) *tipb.FieldType {
	if at, ok := exactArguments[function]; ok && at == position {
		return ClassType(EvalDecimal)
	}
	d, ok := functions[function]
	if !ok || d.args == "" {
		return nil
	}
	if class, ok := letterClass[d.letter(position)]; ok && class <= EvalDecimal {
		return ClassType(class)
	}
	return nil
}
