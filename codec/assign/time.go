package assign

import (
	"math"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// codeInvalidTimestamp is ER_WARN_INVALID_TIMESTAMP.
const codeInvalidTimestamp = 1299

// time converts to DATE, DATETIME and TIMESTAMP, in the session's time zone.
func (c *Converter) time(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	t, err := c.timeValue(f, d, src)
	if f.ft.Tp == column.TypeTimestamp {
		fit, flaw := c.fitTimestamp(t)
		if flaw != nil && value.IsPartial(flaw) && !c.Strict {
			c.warn(value.Errorf(codeInvalidTimestamp, "Invalid TIMESTAMP value in column '%s' at row %d", f.name, c.Row))
			return datum.NewTime(fit), nil
		}
		if flaw != nil {
			t, err = 0, flaw
		}
		if err == nil && !c.warnsOf(t) {
			return datum.NewLocalTime(t, c.isSecondPass(f, d, src, t)), nil
		}
	}
	if err == nil && !c.warnsOf(t) {
		return datum.NewTime(t), nil
	}
	kind := "datetime"
	if f.ft.Tp == column.TypeDate || f.ft.Tp == column.TypeNewDate {
		kind = "date"
	}
	return datum.NewTime(t), c.Report(incorrectValue(value.CodeTruncatedWrong, kind, c.text(d, src), f, c.Row))
}

// warnsOf reports whether t is a zero date or an incomplete date that the SQL mode forbids, but that is stored with a warning.
func (c *Converter) warnsOf(t value.Time) bool {
	return !c.Strict && t.HasZeroInDate() && !c.tolerated.Check(t)
}

// isSecondPass reports whether d, whose wall clock is t, names the later of two moments with that wall clock.
func (c *Converter) isSecondPass(f *Target, d datum.Datum, src *tipb.FieldType, t value.Time) bool {
	if d.Kind() != datum.Bytes {
		return d.ComesAgain() && t.ComesTwice(c.Location)
	}
	return value.IsSecondPass(c.text(d, src), max(int(f.ft.Decimal), 0), c.Location)
}

func (c *Converter) timeValue(f *Target, d datum.Datum, src *tipb.FieldType) (value.Time, error) {
	var t value.Time
	var err error
	fsp := max(int(f.ft.Decimal), 0)
	isDate := f.ft.Tp == column.TypeDate || f.ft.Tp == column.TypeNewDate
	switch d.Kind() {
	case datum.Time:
		t = d.Time()
		if !c.Mode.Check(t) {
			return 0, errBadTime
		}
	case datum.Int64, datum.Uint64:
		t, err = value.TimeFromNumber(d.Int64(), c.Mode)
	case datum.Float64, datum.Decimal:
		dec, _ := c.number(f, d, src, "datetime") // a float beyond decimals is no date either
		t, err = value.TimeFromDecimal(dec, fsp, c.Mode)
		if day := dec.Truncate(0); err == nil && day.Precision() <= len("YYYYMMDD") && day.Cmp(dec) != 0 {
			c.warn(columnError(value.CodeDataTruncatedCol, f, c.Row))
		}
	case datum.Duration:
		var ok bool
		if t, ok = d.Duration().At(value.FromGoTime(c.clock.Now().In(c.Location), 0)); !ok {
			return 0, errBadTime
		}
	default:
		if isDate {
			t, err = value.ParseTime(c.text(d, src), column.TypeDatetime, 0, c.Location, c.Mode)
			return t.DateOnly(), err
		}
		return value.ParseTime(c.text(d, src), byte(f.ft.Tp), fsp, c.Location, c.Mode)
	}
	if isDate { // a time is rounded before its date is taken, other than by CAST
		return t.Round(0).DateOnly(), err
	}
	if err != nil {
		return 0, err
	}
	rounded, ok := t.Rounded(fsp)
	if !ok {
		return 0, errBadTime
	}
	return rounded, nil
}

var errBadTime = value.Errorf(value.CodeTruncatedWrong, "Incorrect datetime value")

// fitTimestamp reports times outside of TIMESTAMP's years and, as a partial error with the moment of the change, those that a change of clocks
// leaves out.
func (c *Converter) fitTimestamp(t value.Time) (value.Time, error) {
	if t == 0 {
		return 0, nil
	}
	utc, err := t.In(c.Location, time.UTC)
	if err != nil && !value.IsPartial(err) {
		return 0, err
	}
	if utc < value.MinTimestamp || utc > value.MaxTimestamp || !utc.IsValid() {
		return 0, errBadTime
	}
	if err != nil {
		t, _ = utc.In(time.UTC, c.Location)
	}
	return t, err
}

func (c *Converter) duration(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	var v value.Duration
	var err error
	fsp := max(int(f.ft.Decimal), 0)
	switch d.Kind() {
	case datum.Duration:
		v = d.Duration().Round(fsp)
	case datum.Time:
		v = d.Time().Duration().Round(fsp)
	case datum.Int64:
		v, err = value.DurationFromNumber(d.Int64())
	case datum.Uint64:
		v, err = value.DurationFromNumber(int64(min(d.Uint64(), math.MaxInt64)))
	case datum.Float64, datum.Decimal:
		dec, _ := c.number(f, d, src, "time") // a float beyond decimals is beyond the greatest time, too
		v, err = value.DurationFromDecimal(dec, fsp)
	default:
		if text := c.text(d, src); len(value.TrimSpaces(text)) > 0 { // the empty string is 00:00:00
			v, err = value.ParseDurationIn(text, fsp, c.Location)
		}
	}
	if err != nil {
		return datum.NewDuration(v), c.Report(incorrectValue(value.CodeTruncatedWrong, "time", c.text(d, src), f, c.Row))
	}
	return datum.NewDuration(v), nil
}

// year takes 0, 1901 to 2155, and years of two digits. 0 is the year 2000 where it is text, unless that is '0000'.
func (c *Converter) year(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	switch d.Kind() {
	case datum.Time:
		d = datum.NewInt64(int64(d.Time().Year()))
	case datum.Duration:
		d = datum.NewInt64(int64(c.clock.Now().In(c.Location).Year()))
	case datum.Float64:
		d = datum.NewFloat64(math.Trunc(d.Float64()))
	}
	dec, flaw := c.number(f, d, src, "year")
	v, ok := dec.Int64()
	switch {
	case !ok || v < 0 || dec.Sign() < 0 && d.Kind() == datum.Decimal || v >= 100 && v < 1901 || v > 2155:
		return c.settle(f, datum.NewInt64(0), false, nil)
	case flaw != nil && flaw.Code == value.CodeWrongValueForField: // no number
	case v == 0 && (d.Kind() != datum.Bytes || len(d.Bytes()) == 4):
	case v < 100:
		v = value.FullYear(v)
	}
	return c.settle(f, datum.NewInt64(v), true, flaw)
}
