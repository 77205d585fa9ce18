package dml

import (
	"errors"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// value is that of column j of the new table. ALTER TABLE converts as INSERT does, with some exceptions that are MySQL's.
func (c *rowCopier) value(j int, r storedRow) (datum.Datum, error) {
	col, f := &c.columns[j], c.new.fields[j]
	switch {
	case col.unused:
		return datum.Datum{}, nil
	case col.numbered && (col.from < 0 || lacksNumber(r.vals[col.from])):
		return numberFor(f, r.number), nil
	case col.from < 0:
		return col.value, nil
	case col.same:
		return r.vals[col.from], nil
	}
	d, was := r.vals[col.from], c.old.fields[col.from]
	if d.IsNull() {
		return c.null(f)
	}
	if was.ft.Tp == column.TypeTimestamp {
		if f.ft.Tp == column.TypeTimestamp { // other fraction digits
			t, _ := d.Time().Rounded(max(int(f.ft.Decimal), 0))
			return datum.NewTime(t), nil
		}
		t, err := d.Time().In(utcZone, c.zone)
		if err != nil {
			return d, err
		}
		d = datum.NewTime(t)
	}
	d, src, err := c.source(was, f, d)
	if err != nil {
		return d, err
	}
	fit, err := c.conv.convert(f, d, src)
	if err != nil {
		return fit, c.rename(err, was, f, d)
	}
	return c.toUTC(f, fit)
}

// null is what a NULL becomes.
func (c *rowCopier) null(f *field) (datum.Datum, error) {
	switch {
	case !f.notNull:
		return datum.Datum{}, nil
	case !c.retyped:
		return implicitDefault(f), c.conv.bad(errorf(mysql.ErrInvalidUseOfNull))
	case f.ft.Tp == column.TypeTimestamp:
		return c.new.now(f), nil
	default:
		return implicitDefault(f), c.conv.bad(columnError(value.CodeDataTruncatedCol, f, c.conv.row))
	}
}

// source returns a value of column was in the form in which ALTER TABLE passes it to column f, with the type of that form.
func (c *rowCopier) source(was, f *field, d datum.Datum) (_ datum.Datum, _ *fieldType, err error) {
	from := column.EvalOf(was.ft)
	isNumber := from <= column.EvalDecimal && !isEnumSet(was.ft)
	switch {
	case f.ft.Tp == column.TypeBit:
		d, err = c.integerOf(was, f, d)
		return d, nil, err
	case was.ft.Tp == column.TypeBit && (isTemporal(f.ft) || isEnumSet(f.ft)):
		return d, nil, nil
	case was.ft.Tp == column.TypeBit:
	case column.EvalOf(f.ft) == column.EvalInt && (isNumber && from != column.EvalInt || from == column.EvalDuration):
		return rounded(d), nil, nil
	case isNumber && (isEnumSet(f.ft) || f.ft.Tp == column.TypeJSON), (isNumber || isEnumSet(was.ft)) && isTemporal(f.ft):
		return datum.NewBytes(d.AppendText(nil, was.ft)), nil, nil
	case from == column.EvalReal && column.EvalOf(f.ft) == column.EvalString:
		return datum.NewBytes(datum.AppendFloatString(nil, d.Float64(), was.ft)), nil, nil
	}
	return d, was.ft, nil
}

// rounded rounds a number or a TIME to a whole number. Other values stay as they are.
func rounded(d datum.Datum) datum.Datum {
	switch d.Kind() {
	case datum.Float64:
		return roundedFloat(d.Float64())
	case datum.Decimal:
		return datum.NewDecimal(d.Decimal().Rescale(0))
	case datum.Duration:
		return datum.NewInt64(d.Duration().Round(0).Number())
	}
	return d
}

// integerOf returns the integer that a value stands for. Strings are read as digits, where INSERT takes their bytes.
func (c *rowCopier) integerOf(was, f *field, d datum.Datum) (datum.Datum, error) {
	switch d.Kind() {
	case datum.Time:
		return datum.NewInt64(d.Time().Round(0).Number(byte(was.ft.Tp))), nil
	case datum.JSON:
		scalar, err := c.conv.scalarOf(f, d)
		if err != nil || scalar.Kind() != datum.Bytes {
			return scalar, err
		}
		if x, whole, _ := value.ParseFloat(scalar.Bytes()); whole && d.Bytes()[0] == value.JSONDouble {
			return roundedFloat(x), nil
		}
		d = scalar
	case datum.Bytes:
	default:
		return rounded(d), nil
	}
	dec, whole, bad := value.ParseDecimal(d.Bytes())
	n := datum.NewDecimal(dec.Truncate(0))
	if signed, ok := n.Decimal().Int64(); ok {
		n = datum.NewInt64(signed)
	}
	if bad != nil || !whole || dec.Scale > 0 {
		return n, c.conv.bad(value.Errorf(value.CodeTruncatedWrong, "Truncated incorrect INTEGER value: '%.128s'", d.Bytes()))
	}
	return n, nil
}

// rename gives an error the code that ALTER TABLE has where INSERT has another one.
func (c *rowCopier) rename(err error, was, f *field, d datum.Datum) error {
	var e *value.Error
	if !errors.As(err, &e) {
		return err
	}
	switch {
	case e.Code == value.CodeDataTooLong && hasCharLength(was.ft) && was.ft.Tp == f.ft.Tp && was.ft.Charset == f.ft.Charset:
		return columnError(value.CodeDataTruncatedCol, f, c.conv.row)
	case e.Code == value.CodeWrongValueForField && f.ft.Tp == column.TypeDecimal &&
		d.Kind() == datum.Bytes && startsNumber(d.Bytes()):
		return value.Errorf(value.CodeTruncatedWrong, "Truncated incorrect DECIMAL value: '%.128s'", d.Bytes())
	}
	return err
}

// lacksNumber reports whether a value becomes the next AUTO_INCREMENT value.
func lacksNumber(d datum.Datum) bool {
	return d.IsNull() || (d.Kind() == datum.Int64 || d.Kind() == datum.Uint64) && d.Uint64() == 0
}

// numberFor is an AUTO_INCREMENT value in the form of its column.
func numberFor(f *field, n int64) datum.Datum {
	switch column.KindOf(f.ft) {
	case column.Uint64:
		return datum.NewUint64(uint64(n))
	case column.Float64:
		return datum.NewFloat64(float64(n))
	default:
		return datum.NewInt64(n)
	}
}
