package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// Equal is not identical: 'a', 'A' and 'a ' may be equal, and so are 0e0 and -0e0. This file defines when the optimizer may
// replace a value by an equal one, or a column by the expression that computes it. Rules must use these definitions:
//
//   - EqualIsIdentical: any function gives the same result for equal values of the type.
//   - RespectsEquality: this expression gives the same result for equal values of these columns.
//   - EquatedColumns: this predicate makes two columns interchangeable in expressions that respect equality.
//   - Substitute and Conform: a replacement has the type and collation of the column that it replaces.

// EqualIsIdentical reports whether no function can distinguish two equal values of a type.
func EqualIsIdentical(ft *tipb.FieldType) bool {
	switch EvalOf(ft) {
	case EvalInt, EvalDecimal, EvalTime, EvalDuration:
		return true
	case EvalString:
		if IsEnumSet(ft) {
			return true
		}
		collator, err := value.CollatorByID(ft.Collate)
		// A CHAR has no trailing spaces.
		return err == nil && value.IsBytewise(ft.Collate) && (!collator.PadSpace() || ft.Tp == column.TypeString)
	}
	return false
}

// RespectsEquality reports whether e gives the same result whenever the columns in cols have equal values, each in its own
// collation. Such an expression may be evaluated for one member of a group or partition in place of all of them.
func (e *Expr) RespectsEquality(cols ColumnSet) bool {
	ok := !e.IsVolatile()
	e.Distinguished(func(c *Column) { ok = ok && !cols[c] })
	return ok
}

// Distinguished calls visit for each column of which e may distinguish two equal values.
func (e *Expr) Distinguished(visit func(*Column)) {
	if e.IsCol() && !EqualIsIdentical(e.Col.Type) {
		visit(e.Col)
	}
	compares := e.isComparison() || e.Name == "isnull"
	for _, arg := range e.Args {
		if !compares || !arg.IsCol() || !arg.HasOwnCollation() {
			arg.Distinguished(visit)
		}
	}
}

// EquatedColumns returns the columns of a predicate a = b that compares them in their own, common domain. Only such
// equalities are transitive.
func EquatedColumns(e *Expr) (a, b *Column, ok bool) {
	if info, compares := CmpOpOf(e.Sig); e.Kind != KindFunc || !compares || info.Op != CmpEQ {
		return nil, nil, false
	}
	x, y := e.Args[0], e.Args[1]
	if !x.IsCol() || !y.IsCol() || !x.HasOwnCollation() || !y.HasOwnCollation() || !SameDomain(x.Col.Type, y.Col.Type) {
		return nil, nil, false
	}
	return x.Col, y.Col, true
}

// SameDomain reports whether two types have the same equality and the same representation of equal values, so that either can
// replace the other in a comparison or hash key.
func SameDomain(a, b *tipb.FieldType) bool {
	class := EvalOf(a)
	if class != EvalOf(b) || IsEnumSet(a) || IsEnumSet(b) {
		return false
	}
	switch class {
	case EvalInt:
		return IsUnsigned(a) == IsUnsigned(b)
	case EvalString:
		return SameCollate(a, b)
	case EvalDecimal:
		return column.Scale(a) == column.Scale(b)
	}
	return class == EvalTime || class == EvalDuration
}

// Substitute replaces columns by expressions, each converted to the type and collation of the reference that it replaces.
func (e *Expr) Substitute(m map[*Column]*Expr) *Expr {
	if len(m) == 0 {
		return e
	}
	return e.substitute(m, false)
}

// substitute is Substitute. compared means that e is an operand of a comparison.
func (e *Expr) substitute(m map[*Column]*Expr, compared bool) *Expr {
	if !e.IsCol() {
		compares := e.isComparison()
		return e.mapArgs(func(arg *Expr) *Expr { return arg.substitute(m, compares) })
	}
	switch by := m[e.Col]; {
	case by == nil:
		return e
	case compared && (by.IsCol() || EvalOf(e.Type) != EvalString): // without a cast, an index on the column remains usable
		return recollate(by, e.Type)
	default:
		return Conform(by, e.Type)
	}
}

// Conform returns e as a value of type ft, which has the same representation but may differ in collation or display: the
// column of a UNION over a DATE and a DATETIME, for example. Executors take such properties from the expression alone.
func Conform(e *Expr, ft *tipb.FieldType) *Expr {
	class, from := EvalOf(ft), e.Type
	if e.IsCol() {
		from = e.Col.Type
	}
	if SameValueType(from, ft) || class != EvalOf(from) || from.Tp == column.TypeNull || IsEnumSet(ft) {
		return e
	}
	if IsEnumSet(from) { // the value keeps its numbers; the enclosing function carries the collation
		return recollate(e, ft)
	}
	to := *WithFlag(ft, from.Flag&column.FlagNotNull, ^from.Flag&column.FlagNotNull)
	if class == EvalString {
		to.Tp, to.Flen = column.TypeVarchar, column.UnspecifiedLength // neither truncated nor padded
	}
	if e.IsConst() {
		retyped := *e
		retyped.Type = &to
		return &retyped
	}
	return &Expr{Kind: KindFunc, Sig: castSigs[class][class], Name: "cast", Args: []*Expr{e}, Type: &to, Coercion: e.Coercion}
}

// SameCollate reports whether two string types have the same collation.
func SameCollate(a, b *tipb.FieldType) bool { return a.Collate == b.Collate || a.Collate == -b.Collate }

// SameValueType reports whether a value of type a behaves in every function like the same value of type b. Lengths and
// nullability may differ.
func SameValueType(a, b *tipb.FieldType) bool {
	if a == b {
		return true
	}
	class := EvalOf(a)
	if class != EvalOf(b) {
		return false
	}
	same := func(tp int32) bool { return (a.Tp == tp) == (b.Tp == tp) }
	switch class {
	case EvalInt:
		const flags = column.FlagUnsigned | column.FlagIsBoolean | column.FlagZerofill
		return a.Flag&flags == b.Flag&flags && same(column.TypeYear) && same(column.TypeBit) &&
			(a.Tp != column.TypeBit || a.Flen == b.Flen)
	case EvalReal:
		return a.Tp == b.Tp && a.Decimal == b.Decimal
	case EvalDecimal:
		return column.Scale(a) == column.Scale(b) && (a.Flag^b.Flag)&column.FlagZerofill == 0
	case EvalString:
		return SameCollate(a, b) && same(column.TypeEnum) && same(column.TypeSet) && sameElems(a, b)
	case EvalTime:
		return same(column.TypeDate) && FspOf(a) == FspOf(b)
	case EvalDuration:
		return FspOf(a) == FspOf(b)
	}
	return true
}

// isComparison reports whether the result of e depends only on how its arguments compare.
func (e *Expr) isComparison() bool {
	_, ok := CmpOpOf(e.Sig)
	return e.Kind == KindFunc && (ok || e.Name == "in")
}

// ComparesStrings reports whether e is a comparison of strings. Its type has the collation of the comparison.
func (e *Expr) ComparesStrings() bool {
	info, ok := CmpOpOf(e.Sig)
	return e.Kind == KindFunc && (ok && info.Eval == EvalString || e.Sig == tipb.ScalarFuncSig_InString)
}

// mayMatchSeveralNumbers reports whether different values of an ENUM or SET type may all equal other. Values are grouped, hashed
// and indexed by number but compared by name, and names can repeat: the error value of an ENUM and the empty SET are both named by
// the empty string. Such a column is compared through a cast, so that no rule treats it as a key.
func mayMatchSeveralNumbers(ft *tipb.FieldType, other *Expr) bool {
	collator, err := value.CollatorByID(ft.Collate)
	if err != nil {
		return true
	}
	key := func(name []byte) string { return string(collator.AppendKey(nil, name)) }
	names := make(map[string]bool, len(ft.Elems))
	for _, name := range ft.Elems {
		names[key([]byte(name))] = true
	}
	switch empty := key(nil); {
	case len(names) < len(ft.Elems):
		return true
	case !names[empty]:
		return false
	case ft.Tp == column.TypeSet || !other.IsConst() || other.ValueKind() != datum.Bytes:
		return true
	default:
		return other.Is(func(d datum.Datum) bool { return key(d.Bytes()) == empty })
	}
}

// Unwidened returns the integer column that e converts to a decimal without loss, and otherwise e. At most one value of the column
// equals a given decimal, so its keys can be looked up.
func (e *Expr) Unwidened() *Expr {
	if e.Sig != tipb.ScalarFuncSig_CastIntAsDecimal || !e.Args[0].IsCol() || EvalOf(e.Args[0].Type) != EvalInt {
		return e
	}
	if digits, _ := DecimalShape(e.Args[0].Type); column.Precision(e.Type)-column.Scale(e.Type) < digits {
		return e
	}
	return e.Args[0]
}
