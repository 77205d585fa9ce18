package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// SameCollate reports whether two string types have the same collation.
func SameCollate(a, b *tipb.FieldType) bool { return sameCollate(a, b) }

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
		const flags = column.FlagUnsigned | column.FlagIsBoolean
		return a.Flag&flags == b.Flag&flags && same(column.TypeYear) && same(column.TypeBit) &&
			(a.Tp != column.TypeBit || a.Flen == b.Flen)
	case EvalReal:
		return a.Tp == b.Tp && a.Decimal == b.Decimal
	case EvalDecimal:
		return column.Scale(a) == column.Scale(b)
	case EvalString:
		return sameCollate(a, b) && same(column.TypeEnum) && same(column.TypeSet) && sameElems(a, b)
	case EvalTime:
		return same(column.TypeDate) && FspOf(a) == FspOf(b)
	case EvalDuration:
		return FspOf(a) == FspOf(b)
	}
	return true
}

// isComparison reports whether e compares its arguments and depends on nothing else of them.
func (e *Expr) isComparison() bool {
	_, ok := CmpOpOf(e.Sig)
	return e.Kind == KindFunc && (ok || e.Name == "in")
}

// ComparesStrings reports whether e is a comparison of strings. Its type has the collation of the comparison.
func (e *Expr) ComparesStrings() bool {
	info, ok := CmpOpOf(e.Sig)
	return e.Kind == KindFunc && (ok && info.Eval == EvalString || e.Sig == tipb.ScalarFuncSig_InString)
}
