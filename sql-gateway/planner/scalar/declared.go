package scalar

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// MySQL declares a parameter or user variable before it knows the value, and so gives it the widest type of its class. In MySQL
// mode, a string has that length. A decimal is computed with the digits of its value, which is faster and leaves room for 65
// integer digits. Only its text is padded.

// The lengths that MySQL declares for strings, in characters.
const (
	ParameterLength    = 1<<14 - 1
	UserVariableLength = 1<<24 - 1
)

// WithLength raises the length of a constant string's type. Other expressions are unchanged.
func (b *Builder) WithLength(e *Expr, length int) *Expr {
	if EvalOf(e.Type) != EvalString || e.Type.Tp == column.TypeNull || IsEnumSet(e.Type) || isVector(e) || isGeometry(e) {
		return e
	}
	out, ft := *e, *e.Type
	out.Type, ft.Flen = &ft, int32(max(length, len(e.val.Bytes())))
	if !IsBinaryString(&ft) { // JSON records the type of bytes
		ft.Tp = column.TypeVarString
	}
	return &out
}

// withOwnLength undoes WithLength for an operand of a bit operation. BIT_OR of no rows has as many bytes as its type.
func withOwnLength(e *Expr) *Expr {
	if !e.hasVariable() || e.ValueKind() != datum.Bytes || e.Type.Flen < ParameterLength {
		return e
	}
	e.fixLength()
	out, ft := *e, *e.Type
	out.Type, ft.Flen = &ft, int32(len(e.val.Bytes()))
	return &out
}

// HasFullScale reports whether e is a decimal that is printed with 30 fraction digits.
func (e *Expr) HasFullScale() bool { return e.fullScale && EvalOf(e.Type) == EvalDecimal }

// ScaledLike gives e, which has just been computed from args, the full scale if one of them has an open scale.
func (b *Builder) ScaledLike(e *Expr, args ...*Expr) *Expr {
	if EvalOf(e.Type) != EvalDecimal || !slices.ContainsFunc(args, func(a *Expr) bool { return a.openScale }) {
		return e
	}
	out := *b.ExactQuotient(e)
	out.openScale, out.fullScale = true, true
	switch {
	case out.IsCol():
		out.Col.fullScale = true
	case e.Sig == tipb.ScalarFuncSig_IfDecimal || e.Sig == tipb.ScalarFuncSig_CaseWhenDecimal: // they pass on a branch's text
		out.fullScale = slices.ContainsFunc(args, (*Expr).HasFullScale)
	}
	return &out
}

// WithDeclaredDigits prepares e for a conversion to text, which shows all fraction digits that MySQL declares.
func (b *Builder) WithDeclaredDigits(e *Expr) (*Expr, error) {
	switch {
	case e.HasFullScale():
		text, err := b.As(e, EvalString)
		if err != nil {
			return nil, err
		}
		zeros := strings.Repeat("0", column.MaxScale-column.Scale(e.Type))
		if len(zeros) == column.MaxScale {
			zeros = "." + zeros
		}
		ft := StringType(DisplayLen(text.Type)+len(zeros), text.Type)
		return b.Call(tipb.ScalarFuncSig_Concat, "concat", ft, text, b.TextConst(zeros))
	case !e.isClientMarker() || !isTemporal(e.Type):
		return e, nil
	case EvalOf(e.Type) == EvalDuration:
		return b.Cast(e, DurationType(MaxFsp))
	}
	return b.Cast(e, TimeType(e.Type.Tp, MaxFsp))
}

// withOpaqueType gives computed bytes the type that JSON records for their length.
func (b *Builder) withOpaqueType(e *Expr) *Expr {
	if e.IsCol() || e.Type.Tp != column.TypeLongBlob || !IsBinaryString(e.Type) || e.Type.Flen < 1<<16 || e.Type.Flen >= 1<<24 ||
		b.Frozen {
		return e
	}
	out, ft := *e, *e.Type
	out.Type, ft.Tp = &ft, column.TypeMedBlob
	return &out
}
