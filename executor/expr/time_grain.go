package expr

import (
	"reflect"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// timeGrain says how an expression depends on a time, its source. A period is a day, an hour or a minute: the times that differ
// only in their lowest bits. The grains of a call follow from those of its arguments, so every spelling of "the start of the week"
// is found to be constant for a day:
//
//	DATE(                                      constant for a day
//	  DATE_SUB(t,                              moves with t, day by day
//	    INTERVAL WEEKDAY(t) DAY))              constant for a day
type timeGrain struct {
	source     node
	sourceExpr *tipb.Expr
	bits       int // value.DayBits, HourBits or MinuteBits
	// constant is true if the expression has one value for each period. Otherwise it is a time or a time of day, and maps each
	// period of this length or a shorter one into a single period of the same length.
	constant bool
}

// withTimeMemo records the grain of the call n, and wraps it in a timeMemoNode if it is constant for a period and not trivial. The
// call must be deterministic.
func (s *callSite) withTimeMemo(n node) node {
	if !s.ctx.Enabled(optimization.Memoization) {
		return n
	}
	g, ok := s.grain()
	if !ok {
		return n
	}
	if s.grains == nil {
		s.grains = map[*tipb.Expr]timeGrain{}
	}
	s.grains[s.expr] = g
	kind := column.KindOf(n.typ())
	if !g.constant || kind == column.Decimal128 || kind == column.Decimal256 || s.isTrivial() {
		return n
	}
	return &timeMemoNode{node: n, grain: g, ctx: s.ctx, credit: memoMissCost * memoSlots}
}

// isTrivial reports whether the call is a field of its source, or an integer function of such fields. These cost less than a
// look-up, and predicates on them have their own kernels.
func (s *callSite) isTrivial() bool {
	if slices.ContainsFunc(s.args, func(a node) bool { _, ok := a.(*timeMemoNode); return ok }) {
		return false
	}
	if _, reads := s.ignoredBits(); !reads {
		return evalType(s.expr.FieldType) == etInt && s.fn.row == nil
	}
	_, derived := s.grains[s.expr.Children[0]]
	return !derived && (s.fn.total || s.expr.Sig == tipb.ScalarFuncSig_Date || s.expr.Sig == tipb.ScalarFuncSig_CastTimeAsTime)
}

// grain combines the grains of the arguments. ok is false if one has none, or if their sources differ.
func (s *callSite) grain() (g timeGrain, ok bool) {
	moving := false
	for k, arg := range s.args {
		if !varies(arg) {
			continue
		}
		own, known := s.grains[s.expr.Children[k]]
		if !known {
			if evalType(arg.typ()) != etTime {
				return g, false
			}
			own = timeGrain{source: arg, sourceExpr: s.expr.Children[k], bits: value.DayBits}
		}
		if g.source == nil {
			g = own
		} else if !reflect.DeepEqual(g.sourceExpr, own.sourceExpr) {
			return g, false
		}
		g.bits, moving = min(g.bits, own.bits), moving || !own.constant
	}
	if g.constant = true; !moving {
		return g, g.source != nil
	}
	bits, ok := s.ignoredBits()
	if !ok {
		bits, ok = s.preservedBits()
		g.constant = false
	}
	g.bits = min(g.bits, bits)
	return g, ok && g.bits >= value.MinuteBits
}

// ignoredBits returns how many of the lowest bits of its times the call ignores. ok is false if it is not known to ignore any.
func (s *callSite) ignoredBits() (bits int, ok bool) {
	switch s.expr.Sig {
	case tipb.ScalarFuncSig_Year, tipb.ScalarFuncSig_Quarter, tipb.ScalarFuncSig_Month, tipb.ScalarFuncSig_MonthName,
		tipb.ScalarFuncSig_DayOfMonth, tipb.ScalarFuncSig_DayOfWeek, tipb.ScalarFuncSig_DayOfYear, tipb.ScalarFuncSig_DayName,
		tipb.ScalarFuncSig_WeekDay, tipb.ScalarFuncSig_WeekOfYear, tipb.ScalarFuncSig_WeekWithMode, tipb.ScalarFuncSig_WeekWithoutMode,
		tipb.ScalarFuncSig_YearWeekWithMode, tipb.ScalarFuncSig_YearWeekWithoutMode, tipb.ScalarFuncSig_Date,
		tipb.ScalarFuncSig_ToDays, tipb.ScalarFuncSig_LastDay, tipb.ScalarFuncSig_DateDiff:
		return value.DayBits, true
	case tipb.ScalarFuncSig_CastTimeAsTime:
		return value.DayBits, s.expr.FieldType.Tp == column.TypeDate
	case tipb.ScalarFuncSig_TimestampDiff:
		return value.DayBits, !slices.ContainsFunc(s.args, func(a node) bool { return varies(a) && a.typ().Tp != column.TypeDate })
	case tipb.ScalarFuncSig_Hour:
		return value.HourBits, true
	case tipb.ScalarFuncSig_Minute:
		return value.MinuteBits, true
	case tipb.ScalarFuncSig_DateFormatSig:
		pattern, ok := constantText(s.args[1])
		return hiddenBits(pattern), ok
	case tipb.ScalarFuncSig_ExtractDatetime:
		return s.unitBits(0)
	}
	return 0, false
}

// preservedBits returns the longest period that the call maps into a single period. ok is false if there is none. A constant shift
// by minutes has none: it is better taken as a source, whose periods may be longer.
func (s *callSite) preservedBits() (bits int, ok bool) {
	switch s.expr.Sig {
	case tipb.ScalarFuncSig_CastTimeAsTime, tipb.ScalarFuncSig_CastTimeAsDuration:
		bits, ok = value.DayBits, true
	case tipb.ScalarFuncSig_AddDateDatetimeInt, tipb.ScalarFuncSig_SubDateDatetimeInt:
		bits, ok = s.unitBits(2)
		ok = ok && bits >= value.HourBits
	}
	return bits, ok && fsp(s.expr.FieldType) >= fsp(s.args[0].typ()) // rounding may reach the next period
}

// unitBits returns the longest period that divides the unit in argument k.
func (s *callSite) unitBits(k int) (bits int, ok bool) {
	name, _ := constantText(s.args[k])
	unit, ok := value.ParseUnit(string(name))
	switch unit {
	case value.UnitMinute:
		return value.MinuteBits, ok
	case value.UnitHour:
		return value.HourBits, ok
	}
	return value.DayBits, ok && !unit.HasClock()
}

// constantText returns the value of a string expression if it is a constant other than NULL.
func constantText(n node) (_ []byte, ok bool) {
	c, ok := n.(*constNode)
	if !ok || c.out.null(0) {
		return nil, false
	}
	return c.out.str(0), true
}
