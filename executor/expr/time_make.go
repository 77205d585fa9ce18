package expr

import (
	"math"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// timeMakers put times together, and convert them to and from Unix time.
func timeMakers() functions {
	return functions{
		tipb.ScalarFuncSig_MakeTime:          {spec: "iir:u", row: makeTimeRow},
		tipb.ScalarFuncSig_SecToTime:         {spec: "r:u", row: secToTimeRow},
		tipb.ScalarFuncSig_UnixTimestampInt:  {spec: "t:i", bind: bindUnixTime(unixIntRow), cheap: true},
		tipb.ScalarFuncSig_UnixTimestampDec:  {spec: "t:d", bind: bindUnixTime(unixDecRow), cheap: true},
		tipb.ScalarFuncSig_FromUnixTime1Arg:  {spec: "d:t", row: fromUnixRow},
		tipb.ScalarFuncSig_FromUnixTime2Arg:  {spec: "ds:s", row: fromUnixRow},
		tipb.ScalarFuncSig_StrToDateDate:     {spec: "ss:t", row: strToDateRow},
		tipb.ScalarFuncSig_StrToDateDatetime: {spec: "ss:t", row: strToDateRow},
		tipb.ScalarFuncSig_StrToDateDuration: {spec: "ss:u", row: strToDateRow},
		tipb.ScalarFuncSig_SysDateWithFsp:    {spec: "i:t", row: nowRow, volatile: true},
		tipb.ScalarFuncSig_SysDateWithoutFsp: {spec: ":t", row: nowRow, volatile: true},
		tipb.ScalarFuncSig_ConvertTz:         {spec: "tss:t", bind: bindConvertTZ, cheap: true},
	}
}

// makeTimeRow is MAKETIME(hour, minute, second): minutes and seconds out of range make NULL, hours are clamped.
func makeTimeRow(f *frame, i int) error {
	hour, neg := f.a[0].magnitude(i)
	minute, second := f.a[1].int(i), f.a[2].real(i)
	if minute < 0 || minute > 59 || !(second >= 0 && second < 60) {
		return f.setNull(i)
	}
	return f.putClampedDur(i, value.MakeDuration(neg, int64(min(hour, 839)), minute, 0, int64(math.Round(second*1e6))))
}

func secToTimeRow(f *frame, i int) error {
	const limit = 839 * 3600
	s := min(max(f.a[0].real(i), -limit), limit)
	return f.putClampedDur(i, value.Duration(int64(math.Round(s*1e6))*1000))
}

// unixMicros is the Unix time of a wall clock in the session's zone, 0 out of range.
func (f *frame) unixMicros(t value.Time) int64 {
	g, ok := t.GoTime(f.ctx.zone())
	us := g.UnixMicro()
	if !ok || us < 0 || us > unixMaxMicros {
		return 0
	}
	if f.args[0].Tp == column.TypeTimestamp && f.ctx.has(mysqlRepeatedHour) {
		f.warnIfRepeated(t, g)
	}
	return us
}

// codeUnknown is ER_UNKNOWN_ERROR.
const codeUnknown = 1105

// warnIfRepeated warns if the TIMESTAMP t, which is taken to be the instant first, may be a later one. The planner avoids the
// function where it knows the instant.
func (f *frame) warnIfRepeated(t value.Time, first time.Time) {
	if changesWithin(first, 24*time.Hour) && t.ComesTwice(f.ctx.zone()) {
		f.ctx.Warnings.Add(value.Errorf(codeUnknown,
			"TIMESTAMP '%s' occurs twice in this time zone; UNIX_TIMESTAMP assumes the first. "+
				"SET time_zone = '+00:00' keeps the instant",
			t.Append(nil, column.TypeTimestamp, 0)))
	}
}

func unixIntRow(f *frame, i int) error {
	f.out.i64[i] = f.unixMicros(f.a[0].time(i)) / 1e6
	return nil
}

func unixDecRow(f *frame, i int) error {
	d := value.DecimalFromScaled(f.unixMicros(f.a[0].time(i)), value.MaxFsp)
	return f.putDec(i, d.Truncate(f.out.scale), true)
}

// unixMaxMicros is the end of the range of Unix times: the year 3001 in UTC.
const unixMaxMicros = 32536771199*1e6 + 999999

// fromUnixRow is FROM_UNIXTIME: the wall clock at a Unix time with fraction, or its text by a pattern. It is NULL out of range.
func fromUnixRow(f *frame, i int) error {
	since, ok := value.SecondsInterval(f.a[0].dec(i))
	if !ok || since.Micros < 0 || since.Micros > unixMaxMicros {
		return f.setNull(i)
	}
	t := value.FromUnixMicro(since.Micros, f.ctx.zone())
	if len(f.a) == 1 {
		return f.putTime(i, t, nil)
	}
	out, ok := shownTime{Time: t}.appendFormatted(f.out.data, f.a[1].str(i))
	return f.putFound(i, out, ok, nil)
}

func nowRow(f *frame, i int) error {
	if f.ctx.Now == nil {
		return &UnsupportedError{What: "SYSDATE without a clock"}
	}
	f.out.i64[i] = int64(value.FromGoTime(f.ctx.Now().In(f.ctx.zone()), fsp(f.expr.FieldType)))
	return nil
}

// strToDateRow is STR_TO_DATE, whose result is a datetime or a time.
func strToDateRow(f *frame, i int) error {
	s, isDate := f.a[0].str(i), evalType(f.expr.FieldType) == etTime
	p, ok := parseByFormat(s, f.a[1].str(i))
	t, kind := value.MakeTime(p.year, p.month, p.day, p.hour, p.minute, p.second, p.micros), "time"
	if isDate {
		mode := f.ctx.timeMode()
		kind, ok = "datetime", ok && mode.Check(t) && !(mode.NoZeroDate && (t.Year() == 0 || t.HasZeroInDate()))
	}
	if !ok {
		return f.nullTime(i, value.Errorf(1411, "Incorrect %s value: '%s' for function str_to_date", kind, s))
	}
	if p.hasRest {
		if err := f.ctx.rejectedByMySQL(truncatedWrong(kind, s)); err != nil {
			return err
		}
	}
	if isDate {
		return f.putTime(i, t, nil)
	}
	return f.putDur(i, t.Duration(), nil)
}

// bindConvertTZ moves a wall clock from one zone to another; an unknown zone makes NULL.
func bindConvertTZ(*frame) (kernel, error) {
	zones := map[string]*time.Location{}
	named := func(f *frame, name []byte) *time.Location {
		const nameMax = 256
		if len(name) > nameMax {
			return nil
		}
		loc, known := zones[string(name)]
		if !known {
			loc = f.zoneNamed(name)
			if len(zones) < 1000 {
				zones[string(name)] = loc
			}
		}
		return loc
	}
	row := func(f *frame, i int) error {
		from, to := named(f, f.a[1].str(i)), named(f, f.a[2].str(i))
		t := f.a[0].time(i)
		if from == nil || to == nil {
			return f.setNull(i)
		}
		g, ok := t.GoTime(from)
		if !ok {
			return f.setNull(i)
		}
		if us := g.UnixMicro(); us < 1e6 || us > unixMaxMicros { // the first second stands for none
			return f.putTime(i, t, nil)
		}
		return f.putTime(i, value.FromGoTime(g.In(to), value.MaxFsp), nil)
	}
	each, shift := eachRow(row), &ZoneShift{}
	return func(f *frame, rows rowset) error {
		if !f.shiftPays(rows) || !f.a[1].isConst() || !f.a[2].isConst() {
			return each(f, rows)
		}
		from, to := named(f, f.a[1].str(0)), named(f, f.a[2].str(0))
		if from == nil || to == nil {
			return each(f, rows)
		}
		if shift.from != from || shift.to != to {
			shift = NewZoneShift(from, to)
		}
		return shiftRows(f, rows, shift, row)
	}, nil
}

// zoneNamed finds a zone by its name or its offset, such as +08:00. SYSTEM is the session's. An
// unknown one is nil.
func (f *frame) zoneNamed(name []byte) *time.Location {
	s := string(name)
	if strings.EqualFold(s, "SYSTEM") {
		return f.ctx.zone()
	}
	if len(s) > 0 && (s[0] == '+' || s[0] == '-') {
		d, err := value.ParseDuration([]byte(s[1:]+":00"), 0)
		if err != nil || d > value.Duration(14*time.Hour) || strings.Count(s, ":") != 1 {
			return nil
		}
		seconds := int(time.Duration(d) / time.Second)
		if s[0] == '-' {
			seconds = -seconds
		}
		return time.FixedZone(s, seconds)
	}
	loc, err := value.LoadZone(s)
	if err != nil {
		return nil
	}
	return loc
}
