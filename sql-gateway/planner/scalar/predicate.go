package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// InSigs are the signatures of IN by class.
var InSigs = [...]tipb.ScalarFuncSig{
	EvalInt: tipb.ScalarFuncSig_InInt, EvalReal: tipb.ScalarFuncSig_InReal, EvalDecimal: tipb.ScalarFuncSig_InDecimal,
	EvalString: tipb.ScalarFuncSig_InString, EvalTime: tipb.ScalarFuncSig_InTime, EvalDuration: tipb.ScalarFuncSig_InDuration,
	EvalJSON: tipb.ScalarFuncSig_InJson,
}

// InList makes e IN (list): one call where all are compared in one class, else equalities.
func (b *Builder) InList(e *Expr, list []*Expr) (*Expr, error) {
	if len(list) == 1 {
		return b.Compare(CmpEQ, e, list[0])
	}
	if isVector(e) || slices.ContainsFunc(list, isVector) {
		args, err := b.asVectors(append([]*Expr{e}, list...), "in")
		if err != nil {
			return nil, err
		}
		e, list = args[0], args[1:]
	}
	if names := namesOfList(e, list); names != nil {
		return b.InList(e, names)
	}
	if b.takesShortYears(e) {
		list = slices.Clone(list)
		for i, x := range list {
			list[i] = yearConst(x)
		}
	}
	if EvalOf(e.Type) == EvalInt {
		list = slices.Clone(list)
		for i, x := range list {
			list[i] = b.exactNumberBeside(e, x)
		}
	}
	et, uniform := inClass(e, list)
	if !uniform || et == EvalString && !b.Frozen && lacksCharacters(e, list) {
		parts := make([]*Expr, len(list))
		for i, x := range list {
			var err error
			if parts[i], err = b.Compare(CmpEQ, e, x); err != nil {
				return nil, err
			}
		}
		return JoinOr(parts), nil
	}
	args := make([]*Expr, len(list)+1)
	var err error
	ft := BoolType()
	if et == EvalString {
		like, err := b.mergeCollation("in", append([]*Expr{e}, list...)...)
		if err != nil {
			return nil, err
		}
		ft.Collate, ft.Charset = like.Collate, like.Charset
		for i, x := range append([]*Expr{e}, list...) {
			if x, err = b.inCharset(x, like); err != nil {
				return nil, err
			}
			args[i] = recollate(x, like)
		}
		return b.Call(InSigs[et], "in", ft, args...)
	}
	for i, x := range list {
		if args[0], args[i+1], err = b.comparePair(e, x, et); err != nil {
			return nil, err
		}
	}
	return b.Call(InSigs[et], "in", ft, args...)
}

// inClass is the class of e IN (list), if all comparisons are of the same; NULLs in the list fit any.
func inClass(e *Expr, list []*Expr) (EvalType, bool) {
	first, seen := EvalOf(e.Type), false
	for _, x := range list {
		if x.IsNull() {
			continue
		}
		et := compareClass(e, x)
		if seen && et != first {
			return 0, false
		}
		first, seen = et, true
	}
	return first, e.Type.Tp != column.TypeNull
}

// IsTrueSigs are the signatures of IS FALSE and IS TRUE by class.
var IsTrueSigs = [...][2]tipb.ScalarFuncSig{
	EvalInt:     {tipb.ScalarFuncSig_IntIsFalse, tipb.ScalarFuncSig_IntIsTrue},
	EvalReal:    {tipb.ScalarFuncSig_RealIsFalse, tipb.ScalarFuncSig_RealIsTrue},
	EvalDecimal: {tipb.ScalarFuncSig_DecimalIsFalse, tipb.ScalarFuncSig_DecimalIsTrue},
}
