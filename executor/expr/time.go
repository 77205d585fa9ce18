package expr

import (
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
)

// timeFunctions take dates apart. Those that need a real day give NULL for a date with a zero month or day.
func timeFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_Year:                {spec: "t:i", total: true, bind: bindYear},
		tipb.ScalarFuncSig_Month:               {spec: "t:i", total: true, bind: bindPart(value.Time.Month)},
		tipb.ScalarFuncSig_DayOfMonth:          {spec: "t:i", total: true, bind: bindPart(value.Time.Day)},
		tipb.ScalarFuncSig_Quarter:             {spec: "t:i", total: true, bind: bindPart(value.Time.Quarter)},
		tipb.ScalarFuncSig_Hour:                {spec: "u:i", bind: bindPart(hourOf)},
		tipb.ScalarFuncSig_Minute:              {spec: "u:i", bind: bindPart(minuteOf)},
		tipb.ScalarFuncSig_Second:              {spec: "u:i", bind: bindPart(secondOf)},
		tipb.ScalarFuncSig_MicroSecond:         {spec: "u:i", bind: bindPart(microsecondOf)},
		tipb.ScalarFuncSig_TimeToSec:           {spec: "u:i", row: timeToSecRow},
		tipb.ScalarFuncSig_Date:                {spec: "t:t", bind: bindDate, cheap: true},
		tipb.ScalarFuncSig_DayOfWeek:           {spec: "t:i", row: dayRow(func(t value.Time) int { return (t.Weekday()+1)%7 + 1 })},
		tipb.ScalarFuncSig_WeekDay:             {spec: "t:i", row: dayRow(value.Time.Weekday)},
		tipb.ScalarFuncSig_DayOfYear:           {spec: "t:i", row: dayRow(value.Time.YearDay)},
		tipb.ScalarFuncSig_WeekOfYear:          {spec: "t:i", row: dayRow(func(t value.Time) int { return t.Week(3) })},
		tipb.ScalarFuncSig_ToDays:              {spec: "t:i", row: dayRow(value.Time.ToDays)},
		tipb.ScalarFuncSig_ToSeconds:           {spec: "t:i", row: dayRow(toSeconds)},
		tipb.ScalarFuncSig_WeekWithoutMode:     {spec: "t:i", row: weekRow(value.Time.Week)},
		tipb.ScalarFuncSig_WeekWithMode:        {spec: "ti:i", row: weekRow(value.Time.Week)},
		tipb.ScalarFuncSig_YearWeekWithMode:    {spec: "ti:i", row: weekRow(value.Time.YearWeek)},
		tipb.ScalarFuncSig_YearWeekWithoutMode: {spec: "t:i", row: weekRow(value.Time.YearWeek)},
		tipb.ScalarFuncSig_MonthName:           {spec: "t:s", row: monthNameRow},
		tipb.ScalarFuncSig_DayName:             {spec: "t:s", row: dayNameRow},
		tipb.ScalarFuncSig_LastDay:             {spec: "t:t", row: lastDayRow},
		tipb.ScalarFuncSig_DateDiff:            {spec: "tt:i", row: dateDiffRow},
		tipb.ScalarFuncSig_TimestampDiff:       {spec: "stt:i", bind: bindTimestampDiff},
		tipb.ScalarFuncSig_ExtractDatetime:     {spec: "st:i", bind: bindExtractTime},
		tipb.ScalarFuncSig_ExtractDuration:     {spec: "su:i", row: extractRow},
		tipb.ScalarFuncSig_DateFormatSig:       {spec: "ts:s", bind: bindDateFormat},
		tipb.ScalarFuncSig_TimeFormat:          {spec: "us:s", row: timeFormatRow},
		tipb.ScalarFuncSig_FromDays:            {spec: "i:t", row: fromDaysRow},
		tipb.ScalarFuncSig_MakeDate:            {spec: "ii:t", row: makeDateRow},
		tipb.ScalarFuncSig_PeriodAdd:           {spec: "ii:i", row: periodAddRow},
		tipb.ScalarFuncSig_PeriodDiff:          {spec: "ii:i", row: periodDiffRow},
	}
}

// bindPart binds a function that extracts a field of a date or time.
func bindPart[T value.Time | value.Duration](field func(T) int) func(*frame) (kernel, error) {
	return func(*frame) (kernel, error) { return mapTemporal(field), nil }
}

// bindYear is bindPart for the field by which whole tables are filtered most often. Its loop has no call.
func bindYear(*frame) (kernel, error) {
	sparse := mapTemporal(value.Time.Year)
	return func(f *frame, rows rowset) error {
		if rows.sel != nil || f.a[0].isConst() {
			return sparse(f, rows)
		}
		out := f.out.i64[:rows.n]
		for i, x := range f.a[0].i64[:rows.n] {
			out[i] = int64(value.Time(x).Year())
		}
		return nil
	}, nil
}

// mapTemporal returns the kernel of a function of one temporal argument that neither fails nor warns.
//
//go:noinline
func mapTemporal[T value.Time | value.Duration, R int | value.Time | value.Duration](fn func(T) R) kernel {
	return func(f *frame, rows rowset) error {
		v, out := f.a[0], f.out.i64
		if rows.sel == nil && !v.isConst() {
			out = out[:rows.n]
			for i, x := range v.i64[:rows.n] {
				out[i] = int64(fn(T(x)))
			}
			return nil
		}
		for j := range rows.len() {
			i := rows.at(j)
			out[i] = int64(fn(T(v.int(i))))
		}
		return nil
	}
}

// dropClock is the kernel that truncates times to their dates.
func dropClock(f *frame, rows rowset) error {
	v, out := f.a[0], f.out.i64
	if rows.sparse() || v.isConst() {
		return mapTemporal(value.Time.DateOnly)(f, rows)
	}
	for i, x := range v.i64[:len(out)] {
		out[i] = int64(value.Time(x).DateOnly())
	}
	return nil
}

// bindDate binds DATE(). Only a batch with a zero date is evaluated row by row.
func bindDate(*frame) (kernel, error) {
	slow := eachRow(dateRow)
	return func(f *frame, rows rowset) error {
		if rows.sparse() || slices.Contains(f.a[0].i64, 0) {
			return slow(f, rows)
		}
		return dropClock(f, rows)
	}, nil
}

// dayRow is for functions that need a day of the calendar.
func dayRow(fn func(value.Time) int) rowFn {
	return func(f *frame, i int) error {
		t := f.a[0].time(i)
		if t.HasZeroInDate() {
			return f.notADay(i, t, f.args[0])
		}
		return f.setInt(i, fn(t))
	}
}

// notADay makes row i NULL, with a warning, because t is no day of the calendar.
func (f *frame) notADay(i int, t value.Time, ft *tipb.FieldType) error {
	return f.nullTime(i, badDatetime(t.Append(nil, byte(ft.Tp), fsp(ft))))
}

func weekRow(fn func(t value.Time, mode int) int) rowFn {
	return func(f *frame, i int) error {
		t := f.a[0].time(i)
		if t.HasZeroInDate() {
			return f.notADay(i, t, f.args[0])
		}
		return f.setInt(i, fn(t, int(f.optional(1, i, 0)&7)))
	}
}

func toSeconds(t value.Time) int { return t.ToDays()*secondsPerDay + int(secondOfDay(t)) }

// clockField returns the number of whole units in the absolute value of d.
func clockField(d value.Duration, unit time.Duration) int { return int(time.Duration(d).Abs() / unit) }

func hourOf(d value.Duration) int        { return clockField(d, time.Hour) }
func minuteOf(d value.Duration) int      { return clockField(d, time.Minute) % 60 }
func secondOf(d value.Duration) int      { return clockField(d, time.Second) % 60 }
func microsecondOf(d value.Duration) int { return clockField(d, time.Microsecond) % 1e6 }

func timeToSecRow(f *frame, i int) error {
	return f.setInt(i, int(time.Duration(f.a[0].dur(i))/time.Second))
}

func dateRow(f *frame, i int) error {
	t := f.a[0].time(i)
	if t.IsZero() && f.ctx.SQLMode&dag.ModeNoZeroDate != 0 {
		return f.notADay(i, t, f.args[0])
	}
	f.out.i64[i] = int64(t.DateOnly())
	return nil
}

var monthNames = []string{"January", "February", "March", "April", "May", "June", "July", "August", "September",
	"October", "November", "December"}

var dayNames = []string{"Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"}

func monthNameRow(f *frame, i int) error {
	m := f.a[0].time(i).Month()
	if m < 1 || m > 12 {
		return f.setNull(i)
	}
	return f.put(i, []byte(monthNames[m-1]))
}

func dayNameRow(f *frame, i int) error {
	t := f.a[0].time(i)
	if t.HasZeroInDate() {
		return f.notADay(i, t, f.args[0])
	}
	return f.put(i, []byte(dayNames[t.Weekday()]))
}

func lastDayRow(f *frame, i int) error {
	t := f.a[0].time(i)
	last, ok := t.LastDay()
	if !ok {
		return f.notADay(i, t, f.args[0])
	}
	f.out.i64[i] = int64(last)
	return nil
}

func dateDiffRow(f *frame, i int) error {
	a, b := f.a[0].time(i), f.a[1].time(i)
	for k, t := range []value.Time{a, b} {
		if t.HasZeroInDate() {
			return f.notADay(i, t, f.args[k])
		}
	}
	return f.setInt(i, a.ToDays()-b.ToDays())
}

// unitAt reads the unit argument; an unknown unit is an error of the statement.
func (f *frame) unitAt(k, i int) (value.Unit, error) {
	return parsedArg(f, k, i, func(name []byte) (value.Unit, error) {
		unit, ok := value.ParseUnit(string(name))
		if !ok {
			return 0, value.Errorf(value.CodeWrongArguments, "Incorrect arguments to interval unit '%s'", name)
		}
		return unit, nil
	})
}

// bindTimestampDiff has a kernel for the seconds since a constant time, which is how the planner writes UNIX_TIMESTAMP of a
// TIMESTAMP column.
func bindTimestampDiff(*frame) (kernel, error) {
	each, days := eachRow(timestampDiffRow), NewZoneShift(time.UTC, time.UTC)
	return func(f *frame, rows rowset) error {
		if !f.shiftPays(rows) || !f.a[0].isConst() || !f.a[1].isConst() {
			return each(f, rows)
		}
		from, ok := f.a[1].time(0).GoTime(time.UTC)
		if unit, err := f.unitAt(0, 0); err != nil || unit != value.UnitSecond || !ok || from.Nanosecond() != 0 || from.Year() < 1 {
			return each(f, rows)
		}
		start := from.Unix()
		for k := range rows.len() {
			i := rows.at(k)
			if seconds, ok := days.unixSeconds(f.a[2].time(i)); ok && seconds >= start {
				f.out.i64[i] = seconds - start
			} else if err := timestampDiffRow(f, i); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func timestampDiffRow(f *frame, i int) error {
	unit, err := f.unitAt(0, i)
	if err != nil {
		return err
	}
	if unit > value.UnitYear {
		return value.Errorf(value.CodeWrongArguments, "Incorrect arguments to TIMESTAMPDIFF")
	}
	from, to := f.a[1].time(i), f.a[2].time(i)
	for k, t := range []value.Time{from, to} {
		if t.HasZeroInDate() {
			return f.notADay(i, t, f.args[k+1])
		}
	}
	f.out.i64[i] = to.Diff(unit, from)
	return nil
}

// bindExtractTime reads a unit that is the same for all rows once a batch.
func bindExtractTime(*frame) (kernel, error) {
	each := eachRow(extractRow)
	return func(f *frame, rows rowset) error {
		if rows.len() == 0 || !f.a[0].isConst() {
			return each(f, rows)
		}
		unit, err := f.unitAt(0, 0)
		if err != nil {
			return err
		}
		for k := range rows.len() {
			i := rows.at(k)
			f.out.i64[i] = f.a[1].time(i).Extract(unit)
		}
		return nil
	}, nil
}

// extractRow is EXTRACT from a datetime or a time.
func extractRow(f *frame, i int) error {
	unit, err := f.unitAt(0, i)
	switch {
	case err != nil:
		return err
	case f.args[1].Tp == column.TypeDuration:
		return f.setInt(i, int(f.a[1].dur(i).Extract(unit)))
	}
	return f.setInt(i, int(f.a[1].time(i).Extract(unit)))
}

func fromDaysRow(f *frame, i int) error {
	n := f.a[0].int(i)
	if n < 0 || n > 1<<31 {
		n = 0
	}
	if f.out.i64[i] = int64(value.FromDays(int(n))); f.out.i64[i] == 0 && f.ctx.has(mysqlDaysWarning) {
		f.ctx.Warnings.Add(dateOverflow()) // never an error: MySQL has dates for the days of year 0
	}
	return nil
}

// makeDateRow is MAKEDATE(year, day of year); years below 100 have MySQL's two-digit meaning.
func makeDateRow(f *frame, i int) error {
	year, day := f.a[0].int(i), f.a[1].int(i)
	if day < 1 || day > 4e6 || year < 0 || year > 9999 {
		return f.setNull(i)
	}
	t, ok := value.MakeTime(twoDigitYear(int(year)), 1, 1, 0, 0, 0, 0).AddInterval(value.Interval{Days: day - 1})
	if !ok {
		return f.setNull(i)
	}
	f.out.i64[i] = int64(t)
	return nil
}

// periodMonths reads a period, YYMM or YYYYMM, as a count of months.
func periodMonths(period int64) (months int64, ok bool) {
	year, month := period/100, period%100
	if period <= 0 || month == 0 || month > 12 || year > 9999 {
		return 0, false
	}
	return twoDigitYear(year)*12 + month - 1, true
}

func wrongPeriod(name string) error {
	return value.Errorf(value.CodeWrongArguments, "Incorrect arguments to %s", name)
}

func periodAddRow(f *frame, i int) error {
	months, ok := periodMonths(f.a[0].int(i))
	if !ok {
		return wrongPeriod("period_add")
	}
	months += f.a[1].int(i)
	f.out.i64[i] = months/12*100 + months%12 + 1
	return nil
}

func periodDiffRow(f *frame, i int) error {
	a, okA := periodMonths(f.a[0].int(i))
	b, okB := periodMonths(f.a[1].int(i))
	if !okA || !okB {
		return wrongPeriod("period_diff")
	}
	f.out.i64[i] = a - b
	return nil
}
