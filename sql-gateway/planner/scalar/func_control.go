package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// sigFamily lists one function's signatures by class: int, real, decimal, string, time, duration, JSON.
type sigFamily [7]tipb.ScalarFuncSig

var (
	ifSigs = sigFamily{tipb.ScalarFuncSig_IfInt, tipb.ScalarFuncSig_IfReal, tipb.ScalarFuncSig_IfDecimal, tipb.ScalarFuncSig_IfString,
		tipb.ScalarFuncSig_IfTime, tipb.ScalarFuncSig_IfDuration, tipb.ScalarFuncSig_IfJson}
	ifNullSigs = sigFamily{tipb.ScalarFuncSig_IfNullInt, tipb.ScalarFuncSig_IfNullReal, tipb.ScalarFuncSig_IfNullDecimal, tipb.ScalarFuncSig_IfNullString,
		tipb.ScalarFuncSig_IfNullTime, tipb.ScalarFuncSig_IfNullDuration, tipb.ScalarFuncSig_IfNullJson}
	coalesceSigs = sigFamily{tipb.ScalarFuncSig_CoalesceInt, tipb.ScalarFuncSig_CoalesceReal, tipb.ScalarFuncSig_CoalesceDecimal, tipb.ScalarFuncSig_CoalesceString,
		tipb.ScalarFuncSig_CoalesceTime, tipb.ScalarFuncSig_CoalesceDuration, tipb.ScalarFuncSig_CoalesceJson}
	greatestSigs = sigFamily{tipb.ScalarFuncSig_GreatestInt, tipb.ScalarFuncSig_GreatestReal, tipb.ScalarFuncSig_GreatestDecimal, tipb.ScalarFuncSig_GreatestString,
		tipb.ScalarFuncSig_GreatestTime, tipb.ScalarFuncSig_GreatestDuration}
	leastSigs = sigFamily{tipb.ScalarFuncSig_LeastInt, tipb.ScalarFuncSig_LeastReal, tipb.ScalarFuncSig_LeastDecimal, tipb.ScalarFuncSig_LeastString,
		tipb.ScalarFuncSig_LeastTime, tipb.ScalarFuncSig_LeastDuration}
)

func controlFunctions() map[string]fnDef {
	return map[string]fnDef{
		"if": {"xxx", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			var err error
			if a[0], err = b.NumericTruth(a[0]); err != nil {
				return nil, err
			}
			results := []int{1, 2}
			return b.choice(a, results, func(a []*Expr) (*Expr, error) {
				ft, err := b.unifyResults(a, results)
				if err != nil {
					return nil, err
				}
				return b.Call(ifSigs[EvalOf(ft)], name, ft, a...)
			})
		}},
		"ifnull":   {"xx", func(b *Builder, name string, a []*Expr) (*Expr, error) { return b.IfNull(a[0], a[1]) }},
		"nullif":   {"xx", nullIf},
		"coalesce": {"xx*", func(b *Builder, name string, a []*Expr) (*Expr, error) { return b.family(name, coalesceSigs, a) }},
		"greatest": {"xxx*", extreme(greatestSigs)}, "least": {"xxx*", extreme(leastSigs)},
		"any_value": {"x", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			if isPadded(a[0]) {
				return b.family("coalesce", coalesceSigs, a)
			}
			return b.NumberFromName(a[0].FirstForm())
		}},
		"isnull": {"x", func(b *Builder, _ string, a []*Expr) (*Expr, error) { return b.IsNull(a[0]) }},
		"interval": {"xxx*", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			et, sig := EvalInt, tipb.ScalarFuncSig_IntervalInt
			for _, e := range a {
				if EvalOf(e.Type) != EvalInt {
					et, sig = EvalReal, tipb.ScalarFuncSig_IntervalReal
				}
			}
			for i := range a {
				var err error
				if a[i], err = b.As(a[i], et); err != nil {
					return nil, err
				}
			}
			return b.Call(sig, name, IntType(), a...)
		}},
	}
}

// nullIf is NULLIF. MySQL 8.4 returns a time as its text.
func nullIf(b *Builder, _ string, a []*Expr) (*Expr, error) {
	other, err := b.BesideColumn(a[0], a[1])
	if err != nil {
		return nil, err
	}
	first, err := b.TimeBesideText(a[0], other)
	if err != nil {
		return nil, err
	}
	eq, err := b.Compare(CmpEQ, first, other)
	if err != nil {
		return nil, err
	}
	out, err := b.CaseOf([]*Expr{eq, NullConst(), a[0]})
	if err != nil || !isTemporal(out.Type) || b.Frozen {
		return out, err
	}
	if out, err = b.CastTo(out, timeTextType(b.naturalType(out, EvalString))); err != nil {
		return nil, err
	}
	return b.CollationOf(FromNumber).Apply(out), nil
}

// IfNull is IFNULL(e, other).
func (b *Builder) IfNull(e, other *Expr) (*Expr, error) {
	a := []*Expr{e, other}
	ft, err := b.unifyResults(a, []int{0, 1})
	if err != nil {
		return nil, err
	}
	if NotNull(other.Type) {
		ft = WithFlag(ft, column.FlagNotNull, 0)
	}
	return b.Call(ifNullSigs[EvalOf(ft)], "ifnull", ft, a...)
}

// OrElse is IFNULL(e, d) in exactly the type of e.
func (b *Builder) OrElse(e *Expr, d datum.Datum) (*Expr, error) {
	ft := WithFlag(e.Type, column.FlagNotNull, 0)
	return b.Call(ifNullSigs[EvalOf(ft)], "ifnull", ft, e, Const(d, ft))
}

// extreme is GREATEST or LEAST, which compare.
func extreme(sigs sigFamily) makeFn {
	return func(b *Builder, name string, a []*Expr) (*Expr, error) {
		for i := range a {
			if EvalOf(a[i].Type) == EvalJSON {
				var err error
				if a[i], err = b.As(a[i], EvalString); err != nil {
					return nil, err
				}
			}
		}
		like, err := b.mergeCollation(name, a...)
		if err != nil {
			return nil, err
		}
		if dates := datesAmongOthers(a); dates != nil {
			return b.extremeTime(name, sigs[EvalTime], dates, a)
		}
		// Of equal strings, the signatures return the first. MySQL's GREATEST returns the last.
		isString := func(e *Expr) bool { return EvalOf(e.Type) == EvalString }
		if sigs == greatestSigs && slices.ContainsFunc(a, isString) && !IsBinaryString(like) &&
			!slices.ContainsFunc(a, (*Expr).HasEffect) && !b.Frozen {
			slices.Reverse(a)
		}
		return b.family(name, sigs, a)
	}
}

// datesAmongOthers returns the merged type of the dates in a list that also has strings or numbers; nil for other lists.
func datesAmongOthers(list []*Expr) (dates *tipb.FieldType) {
	others := false
	for _, e := range list {
		switch {
		case EvalOf(e.Type) != EvalTime:
			others = others || !isTemporal(e.Type) && e.Type.Tp != column.TypeNull
		case dates == nil:
			dates = e.Type
		default:
			dates = MergeTypes(dates, e.Type)
		}
	}
	if !others {
		return nil
	}
	return dates
}

// extremeTime compares all arguments as times, and returns the result as a string in the format of the dates among them.
// An argument that is not a time is ignored.
func (b *Builder) extremeTime(name string, sig tipb.ScalarFuncSig, dates *tipb.FieldType, a []*Expr) (*Expr, error) {
	fsp, date := 0, a[slices.IndexFunc(a, func(e *Expr) bool { return EvalOf(e.Type) == EvalTime })]
	leader, err := leadingString(name, a)
	if err != nil {
		return nil, err
	}
	for i, e := range a {
		fsp = max(fsp, b.FspFor(e))
		t, err := b.As(e, EvalTime)
		if err == nil && !isTemporal(e.Type) && !e.IsNull() {
			t, err = b.timeOr(t, e, date)
		}
		if err != nil {
			return nil, err
		}
		a[i] = t
	}
	best, err := b.Call(sig, name, TimeType(column.TypeDatetime, fsp), a...)
	if err == nil && dates.Tp == column.TypeDate {
		best, err = b.Cast(best, dateOnly())
	}
	if err != nil {
		return nil, err
	}
	text, err := b.CastTo(best, timeTextType(b.naturalType(best, EvalString)))
	if err != nil || b.Frozen || leader == nil || leader.IsNull() {
		return text, err
	}
	return TextCollation{Coercion: leader.Coercion, Yields: leader.Yields}.Apply(recollate(text, leader.Type)), nil
}

// family makes a call whose arguments and result are all of one type.
func (b *Builder) family(name string, sigs sigFamily, a []*Expr) (*Expr, error) {
	places := make([]int, len(a))
	for i := range places {
		places[i] = i
	}
	ft, err := b.unifyResults(a, places)
	if err != nil {
		return nil, err
	}
	sig := sigs[EvalOf(ft)]
	if sig == 0 {
		return nil, sqlerr.NotSupported("%s of this type", name)
	}
	if sigs == coalesceSigs && !b.Frozen &&
		slices.ContainsFunc(a, func(e *Expr) bool { return NotNull(e.Type) }) {
		ft = WithFlag(ft, column.FlagNotNull, 0)
	}
	return b.Call(sig, name, ft, a...)
}
