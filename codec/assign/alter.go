package assign

import (
	"errors"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// Alter converts d, a non-NULL value of column was, to column f. ALTER TABLE converts as INSERT does, with MySQL's exceptions.
func (c *Converter) Alter(was, f *Target, d datum.Datum) (datum.Datum, error) {
	d, src, err := c.alterSource(was, f, d)
	if err != nil {
		return d, err
	}
	fit, err := c.Convert(f, d, src)
	if err != nil {
		return fit, c.alterError(err, was, f, d)
	}
	return fit, nil
}

// alterSource returns a value of column was in the form in which ALTER TABLE passes it to column f, with the type of that form.
func (c *Converter) alterSource(was, f *Target, d datum.Datum) (_ datum.Datum, _ *tipb.FieldType, err error) {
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
	case isNumber && from != column.EvalReal && column.EvalOf(f.ft) == column.EvalString && was.ft.Tp != column.TypeYear &&
		was.ft.Flag&column.FlagZerofill != 0:
		return datum.NewBytes(d.AppendZerofilled(nil, was.ft)), nil, nil
	case from == column.EvalReal && column.EvalOf(f.ft) == column.EvalString:
		return datum.NewBytes(datum.AppendFloatString(nil, d.Float64(), was.ft)), nil, nil
	}
	return d, was.ft, nil
}

// rounded rounds a number or a TIME to an integer, and returns other values unchanged.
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

// integerOf converts a value to an integer for a BIT column. It parses strings as numbers, whereas INSERT stores their bytes.
func (c *Converter) integerOf(was, f *Target, d datum.Datum) (datum.Datum, error) {
	switch d.Kind() {
	case datum.Time:
		return datum.NewInt64(d.Time().Round(0).Number(byte(was.ft.Tp))), nil
	case datum.JSON:
		scalar, err := c.scalarOf(f, d)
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
		return n, c.Report(value.Errorf(value.CodeTruncatedWrong, "Truncated incorrect INTEGER value: '%.128s'", d.Bytes()))
	}
	return n, nil
}

// alterError replaces an error of Convert where ALTER TABLE reports another code than INSERT.
func (c *Converter) alterError(err error, was, f *Target, d datum.Datum) error {
	var e *value.Error
	if !errors.As(err, &e) {
		return err
	}
	switch {
	case e.Code == value.CodeDataTooLong && hasCharLength(was.ft) && was.ft.Tp == f.ft.Tp && was.ft.Charset == f.ft.Charset:
		return columnError(value.CodeDataTruncatedCol, f, c.Row)
	case e.Code == value.CodeWrongValueForField && f.ft.Tp == column.TypeDecimal &&
		d.Kind() == datum.Bytes && startsNumber(d.Bytes()):
		return value.Errorf(value.CodeTruncatedWrong, "Truncated incorrect DECIMAL value: '%.128s'", d.Bytes())
	}
	return err
}
