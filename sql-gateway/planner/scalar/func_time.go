package scalar

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

func dateOnly() *tipb.FieldType { return TimeType(column.TypeDate, 0) }

func timeFunctions() map[string]fnDef {
	m := map[string]fnDef{
		"date": fixed("t", tipb.ScalarFuncSig_Date, dateOnly), "last_day": fixed("p", tipb.ScalarFuncSig_LastDay, dateOnly),
		"datediff": fixed("tt", tipb.ScalarFuncSig_DateDiff, IntType), "from_days": fixed("i", tipb.ScalarFuncSig_FromDays, dateOnly),
		"date_format": formatted("ps", tipb.ScalarFuncSig_DateFormatSig, lenOfFormat),
		"time_format": formatted("us", tipb.ScalarFuncSig_TimeFormat, lenOfTimeFormat),
		"monthname":   textual("p", tipb.ScalarFuncSig_MonthName, lenFixed(10)),
		"dayname":     textual("t", tipb.ScalarFuncSig_DayName, lenFixed(10)),
		"week":        withOption(fnDef{"t?i", week}),
		"yearweek": withOption(byCount("t?i", 1, typed(IntType),
			tipb.ScalarFuncSig_YearWeekWithoutMode, tipb.ScalarFuncSig_YearWeekWithMode)),
		"makedate": fixed("ii", tipb.ScalarFuncSig_MakeDate, dateOnly),
		"maketime": {"iix", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			ft := DurationType(FspOf(b.wholeSeconds(a[2]).Type))
			var err error
			if a[2], err = b.As(a[2], EvalReal); err != nil {
				return nil, err
			}
			return b.Call(tipb.ScalarFuncSig_MakeTime, name, ft, a...)
		}},
		"time_to_sec": fixed("u", tipb.ScalarFuncSig_TimeToSec, IntType),
		"sec_to_time": {"x", secToTime},
		"period_add":  fixed("ii", tipb.ScalarFuncSig_PeriodAdd, IntType), "period_diff": fixed("ii", tipb.ScalarFuncSig_PeriodDiff, IntType),
		"convert_tz": {"tss", convertTZ},
		"time": {"x", func(b *Builder, _ string, a []*Expr) (*Expr, error) {
			return b.As(b.MarkerAsClock(a[0]), EvalDuration)
		}},
		"timestamp": {"t?u", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			ft := TimeType(column.TypeDatetime, FspOf(a[0].Type))
			if len(a) == 1 {
				return b.Call(tipb.ScalarFuncSig_CastTimeAsTime, "cast", ft, a[0])
			}
			ft = TimeType(column.TypeDatetime, max(FspOf(a[0].Type), FspOf(a[1].Type)))
			return b.Call(tipb.ScalarFuncSig_AddDatetimeAndDuration, name, ft, a...)
		}},
		"get_format":     textual("ss", tipb.ScalarFuncSig_GetFormat, lenFixed(17)),
		"tidb_parse_tso": {"i", parseTSO}, "tidb_parse_tso_logical": {"i", func(b *Builder, _ string, a []*Expr) (*Expr, error) {
			return b.bitwise(tipb.ScalarFuncSig_BitAndSig, "bitand", a[0], IntConst(1<<tsoLogicalBits-1))
		}},
		"from_unixtime": {"x?s", fromUnixTime}, "unix_timestamp": {"x", unixTimestamp},
		"str_to_date": {"ss", strToDate}, "timediff": {"xx", timeDiff}, "addtime": {"xx", addTime}, "subtime": {"xx", addTime},
	}
	for name, sig := range map[string]tipb.ScalarFuncSig{
		"year": tipb.ScalarFuncSig_Year, "month": tipb.ScalarFuncSig_Month, "dayofmonth": tipb.ScalarFuncSig_DayOfMonth,
		"dayofweek": tipb.ScalarFuncSig_DayOfWeek, "dayofyear": tipb.ScalarFuncSig_DayOfYear, "weekday": tipb.ScalarFuncSig_WeekDay,
		"weekofyear": tipb.ScalarFuncSig_WeekOfYear, "quarter": tipb.ScalarFuncSig_Quarter, "to_days": tipb.ScalarFuncSig_ToDays,
		"to_seconds": tipb.ScalarFuncSig_ToSeconds,
	} {
		args := "t"
		switch name {
		case "year", "month", "dayofmonth", "quarter":
			args = "p"
		}
		m[name] = fixed(args, sig, IntType)
	}
	for name, sig := range map[string]tipb.ScalarFuncSig{
		"hour": tipb.ScalarFuncSig_Hour, "minute": tipb.ScalarFuncSig_Minute, "second": tipb.ScalarFuncSig_Second, "microsecond": tipb.ScalarFuncSig_MicroSecond,
	} {
		m[name] = fixed("u", sig, IntType)
	}
	return m
}

// formatted defines a function that writes a time in the format that is its second argument.
func formatted(args string, sig tipb.ScalarFuncSig, length func(a []*Expr) int) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.callFormat(sig, name, b.sizedText(length, a), a)
	}}
}

// callFormat makes a call that writes a time. ft has the collation of the format. The result has that of the connection, unless the
// format needs another character set.
func (b *Builder) callFormat(sig tipb.ScalarFuncSig, name string, ft *tipb.FieldType, a []*Expr) (*Expr, error) {
	text, err := b.Call(sig, name, ft, a...)
	like := b.CollationOf(FromConnection).Type
	if err != nil || b.Frozen || SameCollate(ft, like) || ft.Charset != like.Charset {
		return text, err
	}
	out := *recollate(text, like)
	out.Yields = true
	return &out, nil
}

// week is WEEK(date[, mode]); the mode is default_week_format unless the call says it.
func week(b *Builder, name string, a []*Expr) (*Expr, error) {
	if len(a) == 1 && b.Ctx.Vars != nil {
		text, _ := b.Ctx.Vars.SysVar("default_week_format", false)
		if mode, err := strconv.Atoi(text); err == nil && mode != 0 {
			a = append(a, IntConst(int64(mode)))
		}
	}
	if len(a) == 1 {
		return b.Call(tipb.ScalarFuncSig_WeekWithoutMode, name, IntType(), a...)
	}
	return b.Call(tipb.ScalarFuncSig_WeekWithMode, name, IntType(), a...)
}

func secToTime(b *Builder, name string, a []*Expr) (*Expr, error) {
	if a[0].Hex {
		a[0] = HexNumber(a[0])
	}
	ft := DurationType(FspOf(a[0].Type))
	seconds, err := b.As(a[0], EvalReal)
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_SecToTime, name, ft, seconds)
}

// wholeSeconds makes a hexadecimal literal its number, so that a time computed from it has no fraction digits.
func (b *Builder) wholeSeconds(e *Expr) *Expr {
	if e.Hex && !b.Frozen {
		return HexNumber(e)
	}
	return e
}

func fromUnixTime(b *Builder, name string, a []*Expr) (*Expr, error) {
	a[0] = b.wholeSeconds(a[0])
	ft := TimeType(column.TypeDatetime, FspOf(a[0].Type))
	var err error
	if a[0], err = b.As(a[0], EvalDecimal); err != nil {
		return nil, err
	}
	if len(a) == 1 {
		return b.Call(tipb.ScalarFuncSig_FromUnixTime1Arg, name, ft, a...)
	}
	return b.callFormat(tipb.ScalarFuncSig_FromUnixTime2Arg, name, b.TextType(lenOfFormat(a), a[1]), a)
}

// tsoLogicalBits are the low bits of a timestamp of the placement driver, which tell those of one millisecond apart.
const tsoLogicalBits = 18

// parseTSO is the time in a timestamp of the placement driver.
func parseTSO(b *Builder, _ string, a []*Expr) (*Expr, error) {
	ms, err := b.bitwise(tipb.ScalarFuncSig_RightShift, "rightshift", a[0], IntConst(tsoLogicalBits))
	if err != nil {
		return nil, err
	}
	seconds, err := b.addOrMultiply(opcode.Mul, ms, DecimalConst(value.DecimalFromScaled(1, 3)))
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig_FromUnixTime1Arg, "from_unixtime", TimeType(column.TypeDatetime, MaxFsp), seconds)
}

// unixTimestamp is 0 for a value that is not a date.
func unixTimestamp(b *Builder, name string, a []*Expr) (*Expr, error) {
	if a[0].Hex && !IsDatetimeText(a[0]) {
		a[0] = b.wholeSeconds(a[0])
	}
	t, err := b.As(a[0], EvalTime)
	// A parameter and an invalid date have all digits.
	if err == nil && (b.hasWidestType(a[0]) || a[0].IsConst() && !t.IsConst() && EvalOf(a[0].Type) == EvalString) {
		t, err = b.Cast(a[0], TimeType(column.TypeDatetime, MaxFsp))
	}
	if err == nil && !isTemporal(a[0].Type) && !t.IsConst() {
		t, err = b.zeroUnless(t, a[0])
	}
	if err != nil {
		return nil, err
	}
	a[0] = t
	if fsp := FspOf(a[0].Type); fsp > 0 {
		return b.Call(tipb.ScalarFuncSig_UnixTimestampDec, name, DecimalType(12+fsp, fsp), a...)
	}
	return b.Call(tipb.ScalarFuncSig_UnixTimestampInt, name, IntType(), a...)
}

// strToDate gives a DATE, TIME or DATETIME by what is in the format.
func strToDate(b *Builder, name string, a []*Expr) (*Expr, error) {
	date, clock, micros := true, true, true
	if a[1].IsConst() && !a[1].IsNull() && !b.hasWidestType(a[1]) {
		date, clock, micros = formatParts(string(a[1].Value().Bytes()))
	}
	fsp := 0
	if micros {
		fsp = MaxFsp
	}
	switch {
	case date && !clock:
		return b.Call(tipb.ScalarFuncSig_StrToDateDate, name, dateOnly(), a...)
	case clock && !date:
		return b.Call(tipb.ScalarFuncSig_StrToDateDuration, name, DurationType(fsp), a...)
	}
	return b.Call(tipb.ScalarFuncSig_StrToDateDatetime, name, TimeType(column.TypeDatetime, fsp), a...)
}

func formatParts(format string) (date, clock, micros bool) {
	for i := 0; i+1 < len(format); i++ {
		if format[i] != '%' {
			continue
		}
		i++
		switch format[i] {
		case 'a', 'b', 'c', 'D', 'd', 'e', 'j', 'M', 'm', 'U', 'u', 'V', 'v', 'W', 'w', 'X', 'x', 'Y', 'y':
			date = true
		case 'f':
			clock, micros = true, true
		case 'H', 'h', 'I', 'i', 'k', 'l', 'p', 'r', 'S', 's', 'T':
			clock = true
		}
	}
	return date, clock, micros
}

// timeDiffSigs are the signatures of TIMEDIFF by the classes of its arguments: DATETIME, TIME or text.
var timeDiffSigs = map[[2]EvalType]tipb.ScalarFuncSig{
	{EvalTime, EvalTime}:         tipb.ScalarFuncSig_TimeTimeTimeDiff,
	{EvalDuration, EvalDuration}: tipb.ScalarFuncSig_DurationDurationTimeDiff,
	{EvalString, EvalString}:     tipb.ScalarFuncSig_StringStringTimeDiff,
	{EvalDuration, EvalString}:   tipb.ScalarFuncSig_DurationStringTimeDiff,
	{EvalString, EvalDuration}:   tipb.ScalarFuncSig_StringDurationTimeDiff,
	{EvalTime, EvalDuration}:     tipb.ScalarFuncSig_NullTimeDiff,
	{EvalDuration, EvalTime}:     tipb.ScalarFuncSig_NullTimeDiff,
}

// timeDiff subtracts times of one kind; the difference of a DATETIME and a TIME is NULL. Other values are read as text.
func timeDiff(b *Builder, name string, a []*Expr) (*Expr, error) {
	alike, err := b.sameDateKind(a)
	if err != nil {
		return nil, err
	}
	fsp := 0
	for i, e := range a {
		fsp = max(fsp, b.FspFor(e))
		switch {
		case isTemporal(e.Type):
		case IsNumeric(e.Type) && e.Type.Tp != column.TypeYear && EvalOf(a[1-i].Type) == EvalTime && !b.Frozen:
			a[i], err = b.subtractedDate(e)
		default:
			a[i], err = b.timeText(e)
		}
		if err != nil {
			return nil, err
		}
	}
	classes := [2]EvalType{EvalOf(a[0].Type), EvalOf(a[1].Type)}
	for i := range a { // a text may be of either kind, so a DATETIME beside it becomes text too
		if classes[i] != EvalTime || classes[1-i] != EvalString {
			continue
		}
		var err error
		if a[i], err = b.As(a[i], EvalString); err != nil {
			return nil, err
		}
		classes[i] = EvalString
	}
	diff, err := b.Call(timeDiffSigs[classes], name, DurationType(fsp), a...)
	if err != nil || alike == nil {
		return diff, err
	}
	return b.CaseOf([]*Expr{alike, diff})
}

// subtractedDate converts a number that TIMEDIFF has beside a date. Zero is the earliest DATETIME, whatever sql_mode says.
func (b *Builder) subtractedDate(e *Expr) (*Expr, error) {
	return b.EvaluateOnce([]*Expr{e}, func(once []*Expr) (*Expr, error) {
		date, err := b.As(once[0], EvalTime)
		if err != nil {
			return nil, err
		}
		whole, err := b.Function("floor", once)
		if err != nil {
			return nil, err
		}
		isZero, err := b.Compare(CmpEQ, whole, IntConst(0))
		if err != nil {
			return nil, err
		}
		return b.CaseOf([]*Expr{isZero, Const(datum.NewTime(value.MakeTime(1, 1, 1, 0, 0, 0, 0)), date.Type), date})
	})
}

// textWithClock matches the text of a date that goes on after eight digits, or has a fourth part.
const textWithClock = `[0-9]{8}[^0-9]*[0-9]|[0-9]T[0-9]|([0-9]+[^0-9]+){3}[0-9]`

// sameDateKind returns the condition that both or neither of two dates, perhaps texts or numbers, have a time of day. MySQL 8.4
// subtracts no others. It returns nil if there is nothing to check.
func (b *Builder) sameDateKind(pair []*Expr) (_ *Expr, err error) {
	isDate := func(e *Expr) bool { return EvalOf(e.Type) == EvalTime || e.IsConst() && IsDatetimeText(e) }
	if b.Frozen || !slices.ContainsFunc(pair, isDate) {
		return nil, nil
	}
	var hasClock [2]*Expr
	for i, e := range pair {
		switch {
		case e.Type.Tp == column.TypeDate:
			hasClock[i] = IntConst(0)
		case isTemporal(e.Type):
			hasClock[i] = IntConst(1)
		case e.IsVolatile(): // must be evaluated only once
			return nil, nil
		case IsNumeric(e.Type):
			hasClock[i], err = b.Between(e, IntConst(1), IntConst(9999_99_99), true)
		default:
			hasClock[i], err = b.Function("regexp_like", []*Expr{e, b.TextConst(textWithClock)})
		}
		if err != nil {
			return nil, err
		}
	}
	alike, err := b.Compare(CmpEQ, hasClock[0], hasClock[1])
	if err != nil || alike.IsConst() && alike.Is(func(d datum.Datum) bool { return d.IsNull() || d.Int64() != 0 }) {
		return nil, err
	}
	return alike, nil
}

// addTime is ADDTIME and SUBTIME. A signature is named by the classes of both arguments; the second must be a TIME. What
// is no time counts as text, but a parameter is a TIME unless it spells a date.
func addTime(b *Builder, name string, a []*Expr) (_ *Expr, err error) {
	if a[0] = b.MarkerAsDate(a[0]); a[0].isClientMarker() && !isTemporal(a[0].Type) && !IsDatetimeText(a[0]) {
		if a[0], err = b.As(a[0], EvalDuration); err != nil {
			return nil, err
		}
	}
	word := map[string]string{"addtime": "Add", "subtime": "Sub"}[name]
	fsp := max(FspOf(a[0].Type), b.FspFor(a[1]))
	first, ft, et := "String", timeTextType(b.TextType(datetimeLen+1+MaxFsp, a[0])), EvalString
	switch {
	case EvalOf(a[0].Type) == EvalTime:
		first, ft, et = "Datetime", TimeType(column.TypeDatetime, fsp), EvalTime
	case EvalOf(a[0].Type) == EvalDuration:
		first, ft, et = "Duration", DurationType(fsp), EvalDuration
	}
	sig := word + first + "And"
	if EvalOf(a[1].Type) == EvalTime { // its time of day
		if a[1], err = b.As(a[1], EvalDuration); err != nil {
			return nil, err
		}
	}
	switch EvalOf(a[1].Type) {
	case EvalDuration:
		sig += "Duration"
	default:
		sig += "String"
		if a[1], err = b.As(a[1], EvalString); err != nil {
			return nil, err
		}
	}
	if et == EvalString {
		a[0], err = b.timeText(a[0])
	} else {
		a[0], err = b.As(a[0], et)
	}
	if err != nil {
		return nil, err
	}
	return b.Call(tipb.ScalarFuncSig(tipb.ScalarFuncSig_value[sig]), name, ft, a...)
}

// timeText gives what is no time as the text of one. A text of six digits is a date, a number is a time: 101112 is 10:11:12. A
// number with more digits than a time has is a date and time.
func (b *Builder) timeText(e *Expr) (*Expr, error) {
	const timeDigits = len("8385959")
	long := func(d datum.Datum) bool {
		if d.IsNull() {
			return false
		}
		whole, _, _ := bytes.Cut(d.AppendText(nil, e.Type), []byte("."))
		return len(bytes.TrimPrefix(whole, []byte("-"))) > timeDigits
	}
	if !IsNumeric(e.Type) || e.Is(long) {
		return b.As(e, EvalString)
	}
	clock, err := b.As(e, EvalDuration)
	if err == nil {
		clock, err = b.As(clock, EvalString)
	}
	if err != nil || e.IsConst() || e.IsVolatile() || e.Type.Tp == column.TypeBit {
		return clock, err
	}
	const firstDatetime = 10_000_000_000 // as for value.DurationFromNumber
	hasDate, err := b.Compare(CmpGE, e, IntConst(firstDatetime))
	if err != nil {
		return nil, err
	}
	digits, err := b.As(e, EvalString)
	if err != nil {
		return nil, err
	}
	return b.CaseOf([]*Expr{hasDate, digits, clock})
}

// IsDatetimeText reports whether a constant is read as a date and time where a TIME could stand, too; see value.IsDatetimeText.
func IsDatetimeText(e *Expr) bool {
	return e.Is(func(d datum.Datum) bool { return !d.IsNull() && value.IsDatetimeText(d.AppendText(nil, e.Type)) })
}
