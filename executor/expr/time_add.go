package expr

import (
	"bytes"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// dateAddFunctions has DATE_ADD and DATE_SUB: AddDate<date><interval>(date, interval, unit) for every evaluation type of
// both. A date given as text or number gives text; a date gives a date; a time gives a time, or a datetime of today
// where the unit is of the calendar. The signatures are found by name, which follows that pattern throughout.
func dateAddFunctions() functions {
	out := functions{}
	letters := []struct {
		name   string
		letter etype
	}{{"String", etString}, {"Int", etInt}, {"Real", etReal}, {"Decimal", etDecimal}, {"Datetime", etTime}, {"Duration", etDuration}}
	for _, date := range letters {
		for _, span := range letters[:4] {
			for verb, sub := range map[string]bool{"AddDate": false, "SubDate": true} {
				name := verb + date.name + span.name
				spec := string([]byte{byte(date.letter), byte(span.letter), 's', ':'})
				add := &dateAdd{sub: sub, date: date.letter}
				switch date.letter {
				case etTime:
					addNamed(out, name, function{spec: spec + "t", bind: add.bindTime})
				case etDuration:
					addNamed(out, name, function{spec: spec + "u", row: add.onDuration})
					addNamed(out, name+"Datetime", function{spec: spec + "t", row: add.onToday, volatile: true})
				default:
					addNamed(out, name, function{spec: spec + "s", row: add.onText})
				}
			}
		}
	}
	return out
}

// dateAdd is DATE_ADD or DATE_SUB for dates of one evaluation type.
type dateAdd struct {
	sub  bool
	date etype
}

// dateOverflow is the warning of a result beyond the calendar.
func dateOverflow() *value.Error {
	return value.Errorf(1441, "Datetime function: datetime field overflow")
}

// span reads the interval and its unit; ok is false for a span beyond every date.
func (d *dateAdd) span(f *frame, i int) (iv value.Interval, unit value.Unit, ok bool, err error) {
	if unit, err = f.unitAt(2, i); err != nil {
		return iv, unit, false, err
	}
	v := f.a[1]
	switch evalType(f.args[1]) {
	case etInt:
		if n := v.int(i); !unitIsComposite(unit) && (n >= 0 || v.kind != column.Uint64) {
			iv, ok = value.IntervalOf(n, unit)
		} else {
			iv, ok = value.ParseInterval([]byte(v.intText(i)), unit)
		}
	case etReal:
		if unit == value.UnitSecond || unitIsComposite(unit) {
			iv, ok = value.ParseInterval(v.realText(i), unit)
		} else if n, clamped := realToInt(v.real(i), false); !clamped {
			iv, ok = value.IntervalOf(n, unit)
		}
	case etDecimal:
		iv, ok = value.ParseInterval(v.dec(i).Append(nil), unit)
	default:
		iv, ok = textInterval(v.str(i), unit)
		if !isIntervalAmount(v.str(i), unit) {
			err = f.ctx.rejectedByMySQL(truncatedWrong("INTEGER", v.str(i)))
		}
	}
	if d.sub {
		iv = iv.Neg()
	}
	return iv, unit, ok, err
}

// isIntervalAmount reports whether all of a text counts as an amount of the unit.
func isIntervalAmount(s []byte, unit value.Unit) bool {
	if unit == value.UnitSecond {
		_, whole, _ := value.ParseFloat(s)
		return whole
	}
	return unitIsComposite(unit) || parseInt(s).whole
}

// textInterval reads an interval given as text. Of units without parts or fractions it is the integer at the front.
func textInterval(s []byte, unit value.Unit) (value.Interval, bool) {
	if unitIsComposite(unit) || unit == value.UnitSecond {
		return value.ParseInterval(s, unit)
	}
	p := parseInt(s)
	if p.overflow || p.abs > math.MaxInt64 {
		return value.Interval{}, false
	}
	n := int64(p.abs)
	if p.neg {
		n = -n
	}
	return value.IntervalOf(n, unit)
}

func unitIsComposite(u value.Unit) bool { return u >= value.UnitSecondMicrosecond }

// move stores t, moved by the interval of row i. clock is true if t has a time of day.
func (d *dateAdd) move(f *frame, i int, t value.Time, clock bool) error {
	iv, unit, ok, err := d.span(f, i)
	if err != nil {
		return err
	}
	if ok {
		t, ok = t.AddInterval(iv)
	}
	return f.putMoved(i, t, ok, clock || unit.HasClock())
}

// putMoved stores the time that an addition gave, or NULL if it overflowed (ok is false). If the result is text, it has a time of
// day only if clock is set.
func (f *frame) putMoved(i int, t value.Time, ok, clock bool) error {
	switch {
	case !ok:
		return f.nullTime(i, dateOverflow())
	case f.out.kind != column.Bytes:
		return f.putTime(i, t, nil)
	case clock:
		return f.putAppended(i, t.Append(f.out.data, column.TypeDatetime, textFsp(t.Micro())))
	}
	return f.putAppended(i, t.Append(f.out.data, column.TypeDate, 0))
}

// bindTime reads an interval that is the same for all rows once a batch.
func (d *dateAdd) bindTime(*frame) (kernel, error) {
	each := eachRow(d.onTime)
	return func(f *frame, rows rowset) error {
		if rows.len() == 0 || !f.a[1].isConst() || !f.a[2].isConst() {
			return each(f, rows)
		}
		iv, _, ok, err := d.span(f, 0)
		if !ok || err != nil {
			return each(f, rows)
		}
		for k := range rows.len() {
			i := rows.at(k)
			t, ok := f.a[0].time(i).AddInterval(iv)
			if ok {
				err = f.putTime(i, t, nil)
			} else {
				err = d.onTime(f, i)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func (d *dateAdd) onTime(f *frame, i int) error {
	t := f.a[0].time(i)
	if t.HasZeroInDate() {
		return f.notADay(i, t, f.args[0])
	}
	return d.move(f, i, t, true)
}

// onText is for dates given as text or number.
func (d *dateAdd) onText(f *frame, i int) error {
	t, clock, text, err := d.read(f, i)
	if err != nil || t.HasZeroInDate() {
		return f.nullTime(i, badDatetime(text))
	}
	return d.move(f, i, t, clock)
}

// read makes a time of the first argument, and tells whether it has a time of day.
func (d *dateAdd) read(f *frame, i int) (t value.Time, clock bool, text []byte, err error) {
	mode := f.ctx.timeMode()
	v := f.a[0]
	switch d.date {
	case etInt:
		text = []byte(v.intText(i))
		t, err = value.TimeFromNumber(v.int(i), mode)
		return t, len(text) > 8, text, err
	case etReal, etDecimal:
		dec, text := value.Decimal{}, v.realOrDecText(i)
		if dec, _, err = value.ParseDecimal(text); err != nil {
			return 0, false, text, err
		}
		t, err = value.TimeFromDecimal(dec, value.MaxFsp, mode)
		return t, dec.Truncate(0).Precision() > 8, text, err
	default:
		text = v.str(i)
		t, err = value.ParseTime(text, column.TypeDatetime, value.MaxFsp, f.ctx.zone(), mode)
		return t, !isDateText(text), text, err
	}
}

func (v *vec) realOrDecText(i int) []byte {
	if v.kind == column.Float64 {
		return v.realText(i)
	}
	return v.dec(i).Append(nil)
}

// isDateText reports whether a text has the shape of a date without time: three numbers, or one of six or eight digits.
func isDateText(s []byte) bool {
	groups, digits := 0, 0
	for group := range bytes.FieldsFuncSeq(s, func(r rune) bool { return r < '0' || r > '9' }) {
		groups, digits = groups+1, len(group)
	}
	return groups == 3 || groups == 1 && (digits == 6 || digits == 8)
}

// clockSpan is the interval as a duration; ok is false for months.
func clockSpan(iv value.Interval) (value.Duration, bool) {
	const dayMicros = 86400 * 1e6
	const limit = 1 << 52
	if iv.Months != 0 || iv.Days > 1e5 || iv.Days < -1e5 || iv.Micros > limit || iv.Micros < -limit {
		return 0, false
	}
	return value.Duration((iv.Days*dayMicros + iv.Micros) * 1000), true
}

func (d *dateAdd) onDuration(f *frame, i int) error {
	iv, _, ok, err := d.span(f, i)
	if err != nil {
		return err
	}
	step, fits := clockSpan(iv)
	sum := f.a[0].dur(i) + step
	if !ok || !fits || sum > value.MaxDuration || sum < -value.MaxDuration {
		return f.nullTime(i, value.Errorf(1441, "Datetime function: time field overflow"))
	}
	return f.putDur(i, sum, nil)
}

// onToday takes the time as one of the statement's day.
func (d *dateAdd) onToday(f *frame, i int) error {
	if f.ctx.Now == nil {
		return &UnsupportedError{What: "TIME to DATETIME without a clock"}
	}
	today := value.FromGoTime(f.ctx.Now().In(f.ctx.zone()), 0).DateOnly()
	t, ok := f.a[0].dur(i).At(today)
	if !ok {
		return f.nullTime(i, dateOverflow())
	}
	return d.move(f, i, t, true)
}

// timeAddFunctions has ADDTIME, SUBTIME and TIMEDIFF.
func timeAddFunctions() functions {
	out := functions{
		tipb.ScalarFuncSig_DurationDurationTimeDiff: {spec: "uu:u", row: func(f *frame, i int) error {
			d := f.a[0].dur(i) - f.a[1].dur(i)
			if f.ctx.has(mysqlTimeDiffRange) {
				return f.putClampedDur(i, d)
			}
			return f.putDur(i, d, nil)
		}},
		tipb.ScalarFuncSig_TimeTimeTimeDiff:       {spec: "tt:u", row: timeDiffRow},
		tipb.ScalarFuncSig_StringStringTimeDiff:   {spec: "ss:u", row: timeDiffRow},
		tipb.ScalarFuncSig_DurationStringTimeDiff: {spec: "us:u", row: timeDiffRow},
		tipb.ScalarFuncSig_StringDurationTimeDiff: {spec: "su:u", row: timeDiffRow},
		tipb.ScalarFuncSig_NullTimeDiff:           {spec: "x*:u", nulls: true, row: (*frame).setNull},
	}
	for name, sign := range map[string]value.Duration{"Add": 1, "Sub": -1} {
		for types, spec := range map[string]string{
			"DatetimeAndDuration": "tu:t", "DatetimeAndString": "ts:t",
			"DurationAndDuration": "uu:u", "DurationAndString": "us:u",
			"DateAndDuration": "uu:s", "DateAndString": "us:s", // a DATE is taken as a time of day
			"StringAndDuration": "su:s", "StringAndString": "ss:s",
		} {
			addNamed(out, name+types, function{spec: spec, row: addTimeRow(sign)})
		}
		for types, spec := range map[string]string{"DateTimeNull": "x*:t", "StringNull": "x*:s", "DurationNull": "x*:u"} {
			addNamed(out, name+"Time"+types, function{spec: spec, nulls: true, row: (*frame).setNull})
		}
	}
	return out
}

// durationArg returns argument k as a duration; of a datetime in text it is the time of day. If ok is false, row i is NULL. Unless
// strict is set, it accepts the valid prefix of a text silently, as TIMEDIFF does.
func (f *frame) durationArg(k, i int, strict bool) (_ value.Duration, ok bool, err error) {
	if evalType(f.args[k]) == etDuration {
		return f.a[k].dur(i), true, nil
	}
	text := f.a[k].str(i)
	d, bad := value.ParseDuration(text, value.MaxFsp)
	switch {
	case bad == nil, value.IsPartial(bad) && !strict:
	case value.IsPartial(bad):
		err = f.ctx.rejectedByMySQL(truncatedWrong("time", text))
	default:
		return 0, false, f.nullTime(i, truncatedWrong("time", text))
	}
	return d, err == nil, err
}

// isDatetime reports whether argument k is a datetime, or a text that has the shape of one.
func (f *frame) isDatetime(k, i int) bool {
	if f.a[k].kind == column.Bytes {
		return value.IsDatetimeText(f.a[k].str(i))
	}
	return evalType(f.args[k]) == etTime
}

// datetimeArg returns argument k, which may be text, as a datetime. If ok is false, row i is NULL.
func (f *frame) datetimeArg(k, i int) (_ value.Time, ok bool, err error) {
	if f.a[k].kind != column.Bytes {
		return f.a[k].time(i), true, nil
	}
	text := f.a[k].str(i)
	t, err := value.ParseTime(text, column.TypeDatetime, value.MaxFsp, f.ctx.zone(), f.ctx.timeMode())
	if err != nil {
		return 0, false, f.nullTime(i, badDatetime(text))
	}
	return t, true, nil
}

// addTimeRow adds a time to a datetime or a time. Each of them, and the sum, may be text.
func addTimeRow(sign value.Duration) rowFn {
	return func(f *frame, i int) error {
		d, ok, err := f.durationArg(1, i, true)
		if !ok {
			return err
		}
		if f.isDatetime(0, i) {
			t, ok, err := f.datetimeArg(0, i)
			switch {
			case !ok:
				return err
			case f.out.kind != column.Bytes && t.HasZeroInDate():
				return f.notADay(i, t, f.args[0])
			}
			t, ok = t.AddDuration(sign * d)
			return f.putMoved(i, t, ok, true)
		}
		base, ok, err := f.durationArg(0, i, true)
		if !ok {
			return err
		}
		return f.putClampedDur(i, base+sign*d)
	}
}

// putClampedDur stores a sum, clamped to TIME's bounds with a warning. The result may be text.
func (f *frame) putClampedDur(i int, d value.Duration) error {
	isText := f.out.kind == column.Bytes
	if clamped, ok := d.Clamp(); !ok {
		report := f.ctx.truncated
		if isText {
			report = f.ctx.rejectedByMySQL
		}
		if err := report(truncatedWrong("time", d.Append(nil, 0))); err != nil {
			return err
		}
		d = clamped
	}
	if isText {
		return f.putAppended(i, d.Append(f.out.data, textFsp(int(d/1000%1e6))))
	}
	return f.putDur(i, d, nil)
}

func textFsp(micros int) int {
	if micros != 0 {
		return value.MaxFsp
	}
	return 0
}

// timeDiffRow is TIMEDIFF, whose sides may be text: both must be datetimes, or both times.
func timeDiffRow(f *frame, i int) error {
	datetimes := f.isDatetime(0, i)
	if datetimes != f.isDatetime(1, i) {
		return f.setNull(i)
	}
	if !datetimes {
		a, ok, err := f.durationArg(0, i, false)
		if !ok {
			return err
		}
		b, ok, err := f.durationArg(1, i, false)
		if !ok {
			return err
		}
		return f.putClampedDur(i, a-b)
	}
	a, ok, err := f.datetimeArg(0, i)
	if !ok {
		return err
	}
	b, ok, err := f.datetimeArg(1, i)
	if !ok {
		return err
	}
	const limit = 1 << 52 // keeps a difference within what nanoseconds can say
	return f.putClampedDur(i, value.Duration(min(max(a.SubMicros(b), -limit), limit)*1000))
}
