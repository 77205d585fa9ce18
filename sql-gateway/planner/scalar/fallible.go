package scalar

import "github.com/scree-db/scree/codec/dag"

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
)

// CanSpeculate reports whether the optimizer may evaluate e for rows for which the statement as written would not: before a join,
// a filter or a CASE that guards it.
func (b *Builder) CanSpeculate(e *Expr) bool { return !e.IsVolatile() && !b.MayFail(e) }

// CanSpeculateAll is CanSpeculate for a list.
func (b *Builder) CanSpeculateAll(list []*Expr) bool {
	return !slices.ContainsFunc(list, func(e *Expr) bool { return !b.CanSpeculate(e) })
}

// MayFail reports whether the evaluation of e may raise an error for some row. Unlike NeverFails, it disregards warnings unless
// the statement turns them into errors.
func (b *Builder) MayFail(e *Expr) bool {
	strict := b.Strict()
	fails := false
	e.walk(func(x *Expr) bool {
		fails = fails || x.callMayFail(strict)
		return !fails
	})
	return fails
}

// Strict reports whether the statement fails on a value that would otherwise be truncated with a warning.
func (b *Builder) Strict() bool {
	return b.Ctx.Expr != nil && b.Ctx.Expr.Flags&dag.FlagTruncateAsWarning == 0
}

// callMayFail is MayFail for the outermost call alone. With strict, a warning counts as a failure.
func (e *Expr) callMayFail(strict bool) bool {
	if e.Kind != KindFunc || infallibleFuncs[e.Name] {
		return false
	}
	if e.Sig == expr.SigInlinedCall || e.Sig == expr.SigAssign {
		return true
	}
	switch e.Name {
	case "cast":
		return EvalOf(e.Type) == EvalJSON || strict && !isWidening(e.Args[0].Type, e.Type)
	case "plus", "minus", "mul", "unaryminus", "abs":
		return e.mayOverflow()
	case "div", "mod":
		return strict || EvalOf(e.Type) == EvalReal && e.Name == "div"
	case "round", "truncate":
		return strict || EvalOf(e.Type) == EvalInt && len(e.Args) > 1 // negative digits can round an integer out of range
	case "sqrt", "ln", "log2", "log10", "lpad", "rpad":
		return strict
	}
	temporal := func(x *Expr) bool { return EvalOf(x.Type) == EvalTime || EvalOf(x.Type) == EvalDuration }
	return strict || e.volatile || !slices.ContainsFunc(e.Args, temporal) // functions of invalid times only warn
}

// mayOverflow reports whether the result of arithmetic can be out of range for the types of its operands.
func (e *Expr) mayOverflow() bool {
	switch EvalOf(e.Type) {
	case EvalInt:
		mayBeNegative := e.Name == "minus" || slices.ContainsFunc(e.Args, func(a *Expr) bool { return !a.isNonNegative() })
		return e.magnitude() >= math.MaxInt64 || IsUnsigned(e.Type) && mayBeNegative
	case EvalDecimal: // the type has room for every result, unless it was capped
		return column.Precision(e.Type) >= column.MaxPrecision
	}
	return len(e.Args) > 1
}

// isWidening reports whether a cast preserves every value.
func isWidening(from, to *tipb.FieldType) bool {
	switch a, b := EvalOf(from), EvalOf(to); {
	case a <= EvalDecimal && b == EvalReal:
		return to.Tp == column.TypeDouble
	case (a == EvalInt || a == EvalDecimal) && b == EvalDecimal:
		precision, scale := DecimalShape(from)
		return scale <= column.Scale(to) && precision-scale <= column.Precision(to)-column.Scale(to)
	case a == EvalString && b == EvalString:
		return (to.Flen < 0 || 0 <= from.Flen && from.Flen <= to.Flen) && to.Charset == from.Charset
	case a == EvalTime && b == EvalTime:
		return to.Tp == column.TypeDatetime && FspOf(from) <= FspOf(to)
	}
	return false
}

func (e *Expr) isNonNegative() bool {
	return IsUnsigned(e.Type) || e.IsConst() && e.Is(func(d datum.Datum) bool { return d.Int64() >= 0 })
}

// smallConstant is the bound that magnitude assumes for every constant below it, so that a cached plan is valid for all such
// parameter values.
const smallConstant = 1 << 24

// magnitude returns an upper bound for the absolute value of an integer expression.
func (e *Expr) magnitude() float64 {
	switch {
	case e.IsConst():
		unsigned := IsUnsigned(e.Type)
		if e.Is(func(d datum.Datum) bool {
			n := d.Int64()
			return n < smallConstant && n > -smallConstant && (n >= 0 || !unsigned)
		}) {
			return smallConstant
		}
		return math.MaxUint64
	case e.Name == "plus" || e.Name == "minus":
		return e.Args[0].magnitude() + e.Args[1].magnitude()
	case e.Name == "mul":
		return e.Args[0].magnitude() * e.Args[1].magnitude()
	case e.Name == "unaryminus" || e.Name == "abs":
		return e.Args[0].magnitude()
	case e.Name == "ifnull" || e.Name == "coalesce":
		most := 0.0
		for _, a := range e.Args {
			most = max(most, a.magnitude())
		}
		return most
	case smallResults[e.Name] || e.Type.Flag&column.FlagIsBoolean != 0:
		return smallConstant
	case e.Type.Tp == column.TypeLongLong || e.Type.Tp == column.TypeBit || EvalOf(e.Type) != EvalInt:
		return math.MaxUint64
	case IsUnsigned(e.Type):
		return math.MaxUint32
	}
	return -math.MinInt32
}

// smallResults are functions whose results are below smallConstant.
var smallResults = map[string]bool{
	"year": true, "quarter": true, "month": true, "week": true, "dayofmonth": true, "dayofweek": true, "dayofyear": true,
	"hour": true, "minute": true, "second": true, "datediff": true,
}
