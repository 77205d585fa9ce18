package scalar

import (
	parsertypes "github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// EvalType is the class of values in which a function computes.
type EvalType = column.EvalType

// The classes of values that the gateway has.
const (
	EvalInt      = column.EvalInt
	EvalReal     = column.EvalReal
	EvalDecimal  = column.EvalDecimal
	EvalString   = column.EvalString
	EvalTime     = column.EvalTime
	EvalDuration = column.EvalDuration
	EvalJSON     = column.EvalJSON
)

const (
	maxBlobLen    = 1<<31 - 1
	datetimeLen   = 19
	dateLen       = 10
	durationLen   = 10
	IntLen        = 20
	realLen       = 23
	floatLen      = 12
	CollateBinary = 63
	MaxFsp        = 6
	DefaultPrec   = 10 // of a bare DECIMAL
)

// EvalOf is the class of a type.
func EvalOf(ft *tipb.FieldType) EvalType { return column.EvalOf(ft) }

// IsNumeric reports whether values are numbers.
func IsNumeric(ft *tipb.FieldType) bool { return EvalOf(ft) <= EvalDecimal }

func isTemporal(ft *tipb.FieldType) bool {
	et := EvalOf(ft)
	return et == EvalTime || et == EvalDuration
}

// IsUnsigned reports whether a type is UNSIGNED.
func IsUnsigned(ft *tipb.FieldType) bool { return ft.Flag&column.FlagUnsigned != 0 }

// IsBinaryString reports whether a type is of bytes, not of text.
func IsBinaryString(ft *tipb.FieldType) bool {
	return EvalOf(ft) == EvalString && (ft.Collate == CollateBinary || ft.Collate == -CollateBinary)
}

func isBlob(tp int32) bool { return tp >= column.TypeTinyBlob && tp <= column.TypeBlob }

func numericType(tp int32, flen, decimal int) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Flag: column.FlagBinary, Flen: int32(flen), Decimal: int32(decimal), Collate: -CollateBinary, Charset: "binary"}
}

func nullType() *tipb.FieldType { return numericType(column.TypeNull, 0, 0) }

// IntType is BIGINT.
func IntType() *tipb.FieldType { return numericType(column.TypeLongLong, IntLen, 0) }

// ConstIntType is BIGINT of n digits.
func ConstIntType(n int) *tipb.FieldType {
	ft := numericType(column.TypeLongLong, n, 0)
	ft.Flag |= column.FlagBoundedLen
	return ft
}

// hasBoundedLen reports whether the values of an integer type have at most Flen digits. A column of type BIGINT(5) can have 19.
func hasBoundedLen(ft *tipb.FieldType) bool {
	return ft.Tp == column.TypeLongLong && ft.Flen > 0 && ft.Flag&(column.FlagBoundedLen|column.FlagIsBoolean) != 0
}

// RealType is DOUBLE.
func RealType() *tipb.FieldType {
	return numericType(column.TypeDouble, realLen, column.UnspecifiedLength)
}

// JSONType is JSON.
func JSONType() *tipb.FieldType { return numericType(column.TypeJSON, maxBlobLen, 0) }

// DecimalType is DECIMAL(p, s), as far as there is one.
func DecimalType(p, s int) *tipb.FieldType {
	s = min(max(s, 0), column.MaxScale)
	return numericType(column.TypeDecimal, min(max(p, s, 1), column.MaxPrecision), s)
}

// UintType is BIGINT UNSIGNED.
func UintType() *tipb.FieldType {
	ft := IntType()
	ft.Flag |= column.FlagUnsigned
	return ft
}

// BoolType is that of conditions.
func BoolType() *tipb.FieldType {
	ft := numericType(column.TypeLongLong, 1, 0)
	ft.Flag |= column.FlagIsBoolean
	return ft
}

// TimeType is DATE, DATETIME or TIMESTAMP with fsp digits of a second.
func TimeType(tp int32, fsp int) *tipb.FieldType {
	flen := datetimeLen
	if tp == column.TypeDate {
		return numericType(tp, dateLen, 0)
	}
	if fsp > 0 {
		flen += 1 + fsp
	}
	return numericType(tp, flen, fsp)
}

// DurationType is TIME with fsp digits of a second.
func DurationType(fsp int) *tipb.FieldType {
	flen := durationLen
	if fsp > 0 {
		flen += 1 + fsp
	}
	return numericType(column.TypeDuration, flen, fsp)
}

// StringType is that of a computed string with the charset and collation of like. flen is an estimate for clients and for new
// columns: a cast to the type keeps a longer value. See Declared.
func StringType(flen int, like *tipb.FieldType) *tipb.FieldType {
	if flen < 0 || flen > maxBlobLen {
		flen = maxBlobLen
	}
	ft := &tipb.FieldType{Tp: column.TypeVarString, Flen: int32(flen), Decimal: column.UnspecifiedLength, Collate: like.Collate, Charset: like.Charset}
	if IsBinaryString(ft) {
		ft.Flag |= column.FlagBinary
	}
	if flen >= 1<<16 {
		ft.Tp = column.TypeLongBlob
	}
	return ft
}

// Declared is a string type whose length the statement names. A cast to it cuts longer values.
func Declared(ft *tipb.FieldType) *tipb.FieldType {
	if ft.Tp != column.TypeVarString {
		return ft
	}
	c := *ft
	c.Tp = column.TypeVarchar
	return &c
}

// BinaryType is VARBINARY(flen).
func BinaryType(flen int) *tipb.FieldType {
	return StringType(flen, &tipb.FieldType{Collate: -CollateBinary, Charset: "binary"})
}

// CollationID is tipb's id of a collation by name: negative, for the rules of "new collations".
func CollationID(name string) (int32, bool) {
	c, err := value.CollationByName(name)
	if err != nil {
		return 0, false
	}
	return c.FieldTypeID(), true
}

// collationName is the inverse, for EXPLAIN and COLLATION().
func collationName(id int32) string {
	if c, ok := value.CollationByID(id); ok {
		return c.Name
	}
	return "binary"
}

// FromParserType converts a type as the parser gives it (CAST).
func FromParserType(p *parsertypes.FieldType, def *tipb.FieldType) *tipb.FieldType {
	ft := &tipb.FieldType{
		Tp: int32(p.GetType()), Flag: uint32(p.GetFlag()), Flen: int32(p.GetFlen()), Decimal: int32(p.GetDecimal()),
		Charset: p.GetCharset(), Elems: p.GetElems(),
	}
	id, ok := CollationID(p.GetCollate())
	switch {
	case ok:
		ft.Collate = id
	case EvalOf(ft) == EvalString && p.GetCharset() != "" && p.GetCharset() != def.Charset:
		ft.Collate = -CollateBinary
		if c, err := value.DefaultCollation(p.GetCharset()); err == nil {
			ft.Collate = c.FieldTypeID()
		}
	case EvalOf(ft) == EvalString:
		ft.Collate, ft.Charset = def.Collate, def.Charset
	default:
		ft.Collate, ft.Charset = -CollateBinary, "binary"
	}
	return ft
}

// WithFlag is ft with some flags set and others cleared.
func WithFlag(ft *tipb.FieldType, set, clear uint32) *tipb.FieldType {
	if ft.Flag&set == set && ft.Flag&clear == 0 {
		return ft
	}
	c := *ft
	c.Flag = c.Flag&^clear | set
	return &c
}

// PlainNumberType returns the type that prints a BIT, YEAR or ZEROFILL value as a plain number. Other types are unchanged.
func PlainNumberType(ft *tipb.FieldType) *tipb.FieldType {
	if ft.Tp == column.TypeBit || ft.Tp == column.TypeYear {
		return WithFlag(IntType(), ft.Flag&(column.FlagUnsigned|column.FlagNotNull), 0)
	}
	return WithFlag(ft, 0, column.FlagZerofill)
}

// Nullable is ft without NOT NULL.
func Nullable(ft *tipb.FieldType) *tipb.FieldType { return WithFlag(ft, 0, column.FlagNotNull) }

// NotNull reports whether a type is NOT NULL.
func NotNull(ft *tipb.FieldType) bool { return ft.Flag&column.FlagNotNull != 0 }

// FspOf is the number of fraction digits of a temporal value of type ft.
func FspOf(ft *tipb.FieldType) int {
	switch EvalOf(ft) {
	case EvalTime, EvalDuration:
		return min(max(int(ft.Decimal), 0), MaxFsp)
	case EvalInt:
		return 0
	case EvalString, EvalJSON:
		return MaxFsp
	}
	if ft.Decimal < 0 {
		return MaxFsp
	}
	return min(int(ft.Decimal), MaxFsp)
}

var intDigits = map[int32]int{
	column.TypeTiny: 3, column.TypeShort: 5, column.TypeInt24: 7, column.TypeLong: 10, column.TypeLongLong: 19, column.TypeYear: 4,
}

// DecimalShape is the precision and scale that a value of type ft has as a DECIMAL.
func DecimalShape(ft *tipb.FieldType) (precision, scale int) {
	switch EvalOf(ft) {
	case EvalDecimal:
		return column.Precision(ft), column.Scale(ft)
	case EvalInt:
		n, ok := intDigits[ft.Tp]
		if !ok {
			n = 20
		}
		if IsUnsigned(ft) && (ft.Tp == column.TypeLongLong || ft.Tp == column.TypeInt24) {
			n++
		}
		if hasBoundedLen(ft) {
			n = min(n, int(ft.Flen))
		}
		return n, 0
	case EvalTime:
		if ft.Tp == column.TypeDate {
			return 8, 0
		}
		return 14 + FspOf(ft), FspOf(ft)
	case EvalDuration:
		return 7 + FspOf(ft), FspOf(ft)
	}
	return column.MaxPrecision, column.MaxScale
}

// DisplayLen is the length of the text of a value of type ft, in characters.
func DisplayLen(ft *tipb.FieldType) int {
	switch EvalOf(ft) {
	case EvalInt:
		n, ok := intDigits[ft.Tp]
		switch {
		case hasBoundedLen(ft):
			return int(ft.Flen)
		case !ok:
			return IntLen
		case ft.Flag&column.FlagZerofill != 0:
			return max(n+1, int(ft.Flen))
		}
		return n + 1
	case EvalReal:
		if hasFixedDigits(ft) { // sign and point
			return max(int(ft.Flen), realLen+int(ft.Decimal)) + 2
		}
		if ft.Flen < realLen {
			return value.ColumnFloatWidth
		}
		return realLen
	case EvalDecimal: // sign and point, and a zero where all digits are fraction
		if p := column.Precision(ft); column.Scale(ft) < p {
			return p + 2
		}
		return column.Precision(ft) + 3
	case EvalJSON:
		return maxBlobLen
	}
	if ft.Flen < 0 {
		return maxBlobLen
	}
	return int(ft.Flen)
}

// MergeTypes is the type of a column that takes values of both types: branches of CASE, IF and COALESCE, and the
// columns of a UNION.
func MergeTypes(a, b *tipb.FieldType) *tipb.FieldType {
	switch {
	case a.Tp == column.TypeNull:
		return WithFlag(b, 0, column.FlagNotNull|column.FlagZerofill)
	case b.Tp == column.TypeNull:
		return WithFlag(a, 0, column.FlagNotNull|column.FlagZerofill)
	}
	ft := mergeTimeText(mergeNonNull(a, b), a, b)
	if !NotNull(a) || !NotNull(b) {
		ft = Nullable(ft)
	} else {
		ft = WithFlag(ft, column.FlagNotNull, 0)
	}
	return WithFlag(ft, 0, column.FlagPrimaryKey|column.FlagUniqueKey|column.FlagAutoIncr|column.FlagIsBoolean)
}

func mergeNonNull(a, b *tipb.FieldType) *tipb.FieldType {
	ea, eb := EvalOf(a), EvalOf(b)
	switch {
	case column.IsVector(a) || column.IsVector(b):
		return mergeVectors(a, b)
	case column.IsGeometry(a) && column.IsGeometry(b):
		return mergeGeometries(a, b)
	case ea == EvalInt && eb == EvalInt:
		return mergeInts(a, b)
	case IsNumeric(a) && IsNumeric(b):
		if ea == EvalReal || eb == EvalReal {
			return mergeReals(a, b)
		}
		return mergeDecimals(a, b)
	case ea == EvalDuration && eb == EvalDuration:
		return DurationType(max(FspOf(a), FspOf(b)))
	case isTemporal(a) && isTemporal(b):
		if a.Tp == b.Tp {
			return TimeType(a.Tp, max(FspOf(a), FspOf(b)))
		}
		return TimeType(column.TypeDatetime, max(FspOf(a), FspOf(b)))
	case ea == EvalJSON && eb == EvalJSON:
		return JSONType()
	case ea == EvalString && eb == EvalString && a.Tp == b.Tp && a.Flen == b.Flen && a.Collate == b.Collate && sameElems(a, b):
		c := *a
		return &c
	}
	like := a
	if ea != EvalString || (eb == EvalString && IsBinaryString(b)) {
		like = b
	}
	return StringType(max(LenAs(a, like), LenAs(b, like)), like)
}

// mergeReals is FLOAT for FLOATs and integers other than INT, as in MySQL, else DOUBLE. It has a fixed number of digits where both have one.
func mergeReals(a, b *tipb.FieldType) *tipb.FieldType {
	isFloat := func(ft, other *tipb.FieldType) bool {
		return ft.Tp == column.TypeFloat || EvalOf(ft) == EvalInt && ft.Tp != column.TypeLong && ft.Tp != column.TypeBit && other.Tp == column.TypeFloat
	}
	ft := RealType()
	if isFloat(a, b) && isFloat(b, a) {
		ft = numericType(column.TypeFloat, floatLen, column.UnspecifiedLength)
	}
	if hasFixedDigits(a) && hasFixedDigits(b) {
		ft.Decimal = max(a.Decimal, b.Decimal)
	}
	return ft
}

// hasFixedDigits reports whether all values of a numeric type have the same number of digits behind the point.
func hasFixedDigits(ft *tipb.FieldType) bool {
	return EvalOf(ft) != EvalReal || ft.Decimal >= 0 && ft.Decimal <= column.MaxScale
}

func sameElems(a, b *tipb.FieldType) bool {
	if len(a.Elems) != len(b.Elems) {
		return false
	}
	for i := range a.Elems {
		if a.Elems[i] != b.Elems[i] {
			return false
		}
	}
	return true
}

func mergeInts(a, b *tipb.FieldType) *tipb.FieldType {
	a, b = bitAsUnsigned(a), bitAsUnsigned(b)
	if IsUnsigned(a) != IsUnsigned(b) && (a.Tp == column.TypeLongLong || b.Tp == column.TypeLongLong) {
		unsigned := a
		if IsUnsigned(b) {
			unsigned = b
		}
		if unsigned.Tp == column.TypeLongLong {
			return DecimalType(20, 0)
		}
	}
	ft := ConstIntType(max(DisplayLen(a), DisplayLen(b)))
	if a.Tp == b.Tp && IsUnsigned(a) == IsUnsigned(b) {
		ft.Tp = a.Tp
	}
	if IsUnsigned(a) && IsUnsigned(b) {
		ft.Flag |= column.FlagUnsigned
	}
	return ft
}

// bitAsUnsigned is the type of a BIT's number.
func bitAsUnsigned(ft *tipb.FieldType) *tipb.FieldType {
	if ft.Tp != column.TypeBit {
		return ft
	}
	return WithFlag(UintType(), ft.Flag&column.FlagNotNull, 0)
}

func mergeDecimals(a, b *tipb.FieldType) *tipb.FieldType {
	pa, sa := DecimalShape(a)
	pb, sb := DecimalShape(b)
	s := max(sa, sb)
	return DecimalType(max(pa-sa, pb-sb)+s, s)
}
