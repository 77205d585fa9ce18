package backfill

import (
	"bytes"
	"math"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// value returns the value of column j of the new table for r. ALTER TABLE converts as INSERT does, with MySQL's exceptions.
func (c *rowCopier) value(j int, r storedRow) (datum.Datum, error) {
	col, f := &c.columns[j], c.new.Fields[j]
	switch {
	case col.unused:
		return datum.Datum{}, nil
	case col.numbered && (col.from < 0 || lacksNumber(r.vals[col.from])):
		return autoIncDatum(f, r.number), nil
	case col.from < 0 && f.LacksInitial():
		return datum.Datum{}, convert.NewError(mysql.ErrInvalidUseOfNull)
	case col.from < 0:
		return col.value, nil
	case col.same:
		return r.vals[col.from], nil
	}
	d, was := r.vals[col.from], c.old.Fields[col.from]
	if d.IsNull() {
		return c.null(j)
	}
	if c.truncatesFractions {
		d = truncateFraction(d, f)
	}
	if c.roundsLikeMySQL {
		d = roundLikeMySQL(d, was, f)
	}
	if was.Type.Tp == column.TypeTimestamp {
		if f.Type.Tp == column.TypeTimestamp { // only the fractional precision changes
			t, _ := d.Time().Rounded(max(int(f.Type.Decimal), 0))
			return datum.NewTime(t), nil
		}
		t, err := d.Time().In(time.UTC, c.zone)
		if err != nil {
			return d, err
		}
		d = datum.NewTime(t)
	}
	fit, err := c.conv.Alter(was, f, d)
	if err != nil {
		return fit, err
	}
	return c.toUTC(f, fit)
}

// roundLikeMySQL returns d with the bits that MySQL has for it in column was, and rounds a tie for column f as MySQL does.
func roundLikeMySQL(d datum.Datum, was, f *convert.Field) datum.Datum {
	switch {
	case d.Kind() == datum.Decimal && f.HasScale():
		return datum.NewFloat64(schema.RoundLikeMySQL(f.Type, d.Decimal().Float64()))
	case d.Kind() != datum.Float64:
		return d
	case was.Type.Tp == column.TypeDouble:
		d = datum.NewFloat64(schema.RoundLikeMySQL(was.Type, d.Float64()))
	}
	return datum.NewFloat64(schema.RoundLikeMySQL(f.Type, d.Float64()))
}

// truncateFraction removes the fractional seconds that converting d to column f would round.
func truncateFraction(d datum.Datum, f *convert.Field) datum.Datum {
	to := column.EvalOf(f.Type)
	temporal, digits := to == column.EvalTime || to == column.EvalDuration, min(max(int(f.Type.Decimal), 0), value.MaxFsp)
	if !temporal && to != column.EvalInt {
		return d
	}
	unit := int(math.Pow10(value.MaxFsp - digits)) // in microseconds
	switch kind := d.Kind(); {
	case kind == datum.Time:
		return datum.NewTime(d.Time() - value.Time(d.Time().Micro()%unit))
	case kind == datum.Duration:
		return datum.NewDuration(d.Duration() - d.Duration()%value.Duration(time.Duration(unit)*time.Microsecond))
	case kind == datum.Decimal && temporal:
		return datum.NewDecimal(d.Decimal().Truncate(digits))
	case kind == datum.Bytes && temporal:
		text := d.Bytes()
		seconds := bytes.TrimRight(text, "0123456789")
		if bytes.HasSuffix(seconds, []byte(".")) && bytes.Count(seconds, []byte(":")) == 2 {
			return datum.NewBytes(text[:min(len(seconds)+digits, len(text))])
		}
	}
	return d
}

// null returns the value that replaces a NULL in column j.
func (c *rowCopier) null(j int) (datum.Datum, error) {
	f := c.new.Fields[j]
	zero := convert.ImplicitDefault(f)
	if f.Type.Tp == column.TypeEnum {
		zero = datum.NewUint64(0) // the error value, not the first member
	}
	switch {
	case !f.NotNull:
		return datum.Datum{}, nil
	case !f.HasImplicitDefault():
		return zero, convert.NewError(mysql.ErrInvalidUseOfNull)
	case !c.retyped:
		return zero, c.conv.Report(convert.NewError(mysql.ErrInvalidUseOfNull))
	case f.Type.Tp == column.TypeTimestamp:
		return c.new.Now(j), nil
	default:
		return zero, c.conv.ReportTruncated(&f.Target)
	}
}

// lacksNumber reports whether d is NULL or an integer 0, which AUTO_INCREMENT replaces with a generated value.
func lacksNumber(d datum.Datum) bool {
	return d.IsNull() || (d.Kind() == datum.Int64 || d.Kind() == datum.Uint64) && d.Uint64() == 0
}

// autoIncDatum returns n as a value of the AUTO_INCREMENT column f.
func autoIncDatum(f *convert.Field, n int64) datum.Datum {
	switch column.KindOf(f.Type) {
	case column.Uint64:
		return datum.NewUint64(uint64(n))
	case column.Float64:
		return datum.NewFloat64(float64(n))
	default:
		return datum.NewInt64(n)
	}
}
