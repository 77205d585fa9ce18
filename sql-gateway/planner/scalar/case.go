package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

var caseSigs = [...]tipb.ScalarFuncSig{
	EvalInt: tipb.ScalarFuncSig_CaseWhenInt, EvalReal: tipb.ScalarFuncSig_CaseWhenReal, EvalDecimal: tipb.ScalarFuncSig_CaseWhenDecimal,
	EvalString: tipb.ScalarFuncSig_CaseWhenString, EvalTime: tipb.ScalarFuncSig_CaseWhenTime, EvalDuration: tipb.ScalarFuncSig_CaseWhenDuration,
	EvalJSON: tipb.ScalarFuncSig_CaseWhenJson,
}

// CaseOf makes CASE from condition, result, …, [else].
func (b *Builder) CaseOf(args []*Expr) (*Expr, error) {
	var results []int
	for i := 1; i < len(args); i += 2 {
		results = append(results, i)
	}
	if len(args)%2 == 1 {
		results = append(results, len(args)-1)
	}
	return b.choice(args, results, func(args []*Expr) (*Expr, error) {
		ft, err := b.unifyResults(args, results)
		if err != nil {
			return nil, err
		}
		if len(args)%2 == 0 {
			ft = Nullable(ft)
		}
		return b.Call(caseSigs[EvalOf(ft)], "case", ft, args...)
	})
}

// unifyResults is Unify for arguments that a function passes on. Quotients among them keep their digits: the type returned is that of
// the result, as it is shown.
func (b *Builder) unifyResults(args []*Expr, places []int) (*tipb.FieldType, error) {
	exact := make([]*Expr, len(places))
	for k, i := range places {
		exact[k] = b.ExactQuotient(args[i])
	}
	ft, err := b.Unify(args, places)
	if err != nil {
		return nil, err
	}
	if EvalOf(ft) == EvalString && lacksCollation(exact) { // the casts of Unify hide the conflict
		for _, i := range places {
			args[i] = WithCoercion(args[i], coercionNone)
		}
	}
	if EvalOf(ft) != EvalDecimal {
		return ft, nil
	}
	digits := 0
	for _, e := range exact {
		if EvalOf(e.Type) == EvalDecimal {
			digits = max(digits, column.Scale(e.Type))
		}
	}
	long := withDigits(ft, digits)
	if long == ft {
		return ft, nil
	}
	for k, i := range places {
		if args[i], err = b.CastTo(exact[k], long); err != nil {
			return nil, err
		}
	}
	return ft, nil
}

// UnifyColumns brings the operands of a column of a set operation to one type, which it returns. Unlike the results of functions,
// BITs remain BITs.
func (b *Builder) UnifyColumns(list []*Expr) (*tipb.FieldType, error) {
	places, bits, onlyBits := make([]int, len(list)), int32(0), true
	for i, e := range list {
		if places[i] = i; e.Type.Tp == column.TypeBit {
			bits = max(bits, e.Type.Flen)
		} else if e.Type.Tp != column.TypeNull {
			onlyBits = false
		}
	}
	if !onlyBits || bits == 0 {
		if err := b.dropPadding(list); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(list, func(e *Expr) bool { return EvalOf(e.Type) == EvalJSON || e.Type.Tp == column.TypeBit }) {
			leader, mixed := leadingString("union", list) // those types would bring a binary collation, which settles a mix
			b.BeyondMySQL = b.BeyondMySQL || mixed != nil || leader != nil && mixesBeyondMySQL(leader, list, "union")
		}
		return b.Unify(list, places)
	}
	ft := inheritNotNull(WithFlag(numericType(column.TypeBit, int(bits), 0), column.FlagUnsigned, 0), list...)
	for i, e := range list {
		e, err := b.CastTo(e, ft)
		if err != nil {
			return nil, err
		}
		list[i] = Conform(e, ft)
	}
	return ft, nil
}

// dropPadding removes ZEROFILL from the operands of a column that becomes a VARCHAR. As in an assignment, only TEXT gets the zeros.
func (b *Builder) dropPadding(list []*Expr) (err error) {
	ft := list[0].Type
	for _, e := range list[1:] {
		ft = MergeTypes(ft, e.Type)
	}
	if EvalOf(ft) != EvalString || slices.ContainsFunc(list, func(e *Expr) bool { return isBlob(e.Type.Tp) }) {
		return nil
	}
	for i, e := range list {
		if !isPadded(e) {
			continue
		}
		if list[i], err = b.Cast(e, PlainNumberType(e.Type)); err != nil {
			return err
		}
	}
	return nil
}

// Unify brings the arguments at the given places to one type, which it returns.
func (b *Builder) Unify(args []*Expr, places []int) (*tipb.FieldType, error) {
	ft := args[places[0]].Type
	var strs []*Expr
	for _, i := range places {
		ft = MergeTypes(ft, args[i].Type)
	}
	for _, i := range places {
		if EvalOf(ft) == EvalString && (EvalOf(args[i].Type) == EvalJSON || args[i].Type.Tp == column.TypeBit) {
			var err error
			if args[i], err = b.AsText(args[i]); err != nil {
				return nil, err
			}
		}
		strs = append(strs, args[i])
	}
	if IsEnumSet(ft) {
		ft = StringType(int(ft.Flen), ft)
	}
	if EvalOf(ft) == EvalString {
		like, err := b.mergeCollation("case", strs...)
		if err != nil {
			like = b.CollationOf(FromConflict).Type
		}
		c := *ft
		c.Collate, c.Charset = like.Collate, like.Charset
		ft = &c
	}
	for _, i := range places {
		var err error
		if args[i], err = b.inCharset(args[i], ft); err != nil {
			return nil, err
		}
		if args[i], err = b.CastTo(args[i], ft); err != nil {
			return nil, err
		}
	}
	return ft, nil
}
