package assign

import (
	"bytes"
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// Converter brings values to the types of columns by MySQL's rules of assignment. In strict mode what does not fit is an
// error; else a warning, and the nearest value is stored.
type Converter struct {
	Strict   bool
	Location *time.Location
	Mode     value.TimeMode
	Warnings Warnings // nil drops them
	clock    Clock
	Row      int // from 1, for messages
	// AllowNull: a column that takes no NULL gets it all the same, as a trigger may give it another value.
	AllowNull bool
	// SingleRow: the statement gives one row, whose NULL for a column that takes none is an error in every mode.
	SingleRow bool
	// tolerated is the date mode whose zero date rules only warn. It is empty in strict mode.
	tolerated value.TimeMode
	buf       []byte
}

// Clock supplies the current time of a statement.
type Clock interface{ Now() time.Time }

// Warnings collects the warnings of a statement.
type Warnings interface{ Add(*value.Error) }

// New returns a Converter for a time zone, which defaults to UTC, and the date rules of a SQL mode (dag.Mode bits).
func New(zone *time.Location, mode uint64, warnings Warnings, clock Clock, strict bool) Converter {
	c := Converter{Strict: strict, Location: cmp.Or(zone, time.UTC), Warnings: warnings, clock: clock, Row: 1}
	c.Mode = value.TimeMode{
		NoZeroInDate:      mode&dag.ModeNoZeroInDate != 0,
		NoZeroDate:        mode&dag.ModeNoZeroDate != 0,
		AllowInvalidDates: mode&dag.ModeAllowInvalidDates != 0,
	}
	if !strict { // zero dates and incomplete dates are stored as they are, whatever the mode forbids
		c.tolerated = c.Mode
		c.Mode.NoZeroDate, c.Mode.NoZeroInDate = false, false
	}
	return c
}

func (c *Converter) warn(err *value.Error) {
	if c.Warnings != nil {
		c.Warnings.Add(err)
	}
}

// Report reports a value that was changed to fit: the statement's error in strict mode, else a warning.
func (c *Converter) Report(err *value.Error) error {
	if c.Strict {
		return err
	}
	c.warn(err)
	return nil
}

// Convert gives d, a value of type src (nil: a literal or text, whose kind says all), as a value of column f. Bytes may alias d.
func (c *Converter) Convert(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	if d.IsNull() {
		return c.null(f)
	}
	if column.IsGeometry(f.ft) {
		return geometry(f, d)
	}
	if d.Kind() == datum.JSON && !f.acceptsJSON() {
		var err error
		if d, err = c.scalarOf(f, d); err != nil || d.Kind() != datum.Bytes && d.Kind() != datum.Int64 {
			return d, err
		}
		src = nil
	}
	if column.IsVector(src) && d.Kind() == datum.Bytes && f.takesVectorText() {
		d, src = datum.NewBytes(value.AppendVectorText(nil, d.Bytes(), value.VectorExact)), nil
	}
	switch f.ft.Tp {
	case column.TypeMySQLVector:
		return c.vector(f, d, src)
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		return c.integer(f, d, src)
	case column.TypeDecimal:
		return c.decimal(f, d, src)
	case column.TypeFloat, column.TypeDouble:
		return c.float(f, d, src)
	case column.TypeDate, column.TypeNewDate, column.TypeDatetime, column.TypeTimestamp:
		return c.time(f, d, src)
	case column.TypeDuration:
		return c.duration(f, d, src)
	case column.TypeYear:
		return c.year(f, d, src)
	case column.TypeEnum, column.TypeSet:
		return c.enumSet(f, d, src)
	case column.TypeBit:
		return c.bit(f, d, src)
	case column.TypeJSON:
		return c.json(f, d, src)
	case column.TypeNull:
		return datum.Datum{}, nil
	default:
		return c.str(f, d, src)
	}
}

// null is NULL for a column: 1048 where it may not be, or outside of strict mode the type's zero, which is the empty string for an ENUM.
func (c *Converter) null(f *Target) (datum.Datum, error) {
	if !f.NotNull || c.AllowNull {
		return datum.Datum{}, nil
	}
	err := c.ReportNull(f)
	if f.ft.Tp == column.TypeEnum {
		return datum.NewUint64(0), err
	}
	return ImplicitDefault(f), err
}

// ReportNull is Report for a NULL that may not be.
func (c *Converter) ReportNull(f *Target) error {
	err := columnError(value.CodeBadNull, f, c.Row)
	if !f.HasImplicitDefault() {
		const codeBadNullNotIgnored = 3673
		return value.Errorf(codeBadNullNotIgnored, "Column '%s' cannot be null", f.name)
	}
	if c.SingleRow {
		return err
	}
	return c.Report(err)
}

// ImplicitDefault is what a column without a default gets that a statement does not name: the zero of its type.
func ImplicitDefault(f *Target) datum.Datum {
	switch f.ft.Tp {
	case column.TypeEnum:
		return datum.NewUint64(1)
	case column.TypeDate, column.TypeNewDate, column.TypeDatetime, column.TypeTimestamp:
		return datum.NewTime(0)
	case column.TypeDuration:
		return datum.NewDuration(0)
	case column.TypeJSON:
		return datum.NewJSON(value.JSONNull())
	case column.TypeMySQLVector:
		return datum.NewBytes(zeroVector(f.ft))
	}
	switch column.KindOf(f.ft) {
	case column.Int64:
		return datum.NewInt64(0)
	case column.Uint64:
		return datum.NewUint64(0)
	case column.Float64:
		return datum.NewFloat64(0)
	case column.Bytes:
		return datum.NewBytes(f.padded([]byte{}))
	default:
		return datum.NewDecimal(value.Decimal{}.Rescale(column.Scale(f.ft)))
	}
}

// text is d as a string. The result is valid until the next call.
func (c *Converter) text(d datum.Datum, src *tipb.FieldType) []byte {
	switch d.Kind() {
	case datum.Bytes:
		return d.Bytes()
	case datum.Int64:
		if src != nil && src.Tp == column.TypeYear {
			return d.AppendText(c.buf[:0], src)
		}
		c.buf = strconv.AppendInt(c.buf[:0], d.Int64(), 10)
	case datum.Uint64:
		if src != nil && src.Tp != column.TypeLongLong {
			c.buf = d.AppendText(c.buf[:0], src)
		} else {
			c.buf = strconv.AppendUint(c.buf[:0], d.Uint64(), 10)
		}
	case datum.Decimal:
		c.buf = d.Decimal().Append(c.buf[:0])
	default:
		c.buf = d.AppendText(c.buf[:0], typeOf(d, src))
	}
	return c.buf
}

// typeOf is src, or a type that shows all of a literal.
func typeOf(d datum.Datum, src *tipb.FieldType) *tipb.FieldType {
	if src != nil {
		return src
	}
	switch d.Kind() {
	case datum.Time:
		return &tipb.FieldType{Tp: column.TypeDatetime, Decimal: value.MaxFsp}
	case datum.Duration:
		return &tipb.FieldType{Tp: column.TypeDuration, Decimal: value.MaxFsp}
	case datum.JSON:
		return &tipb.FieldType{Tp: column.TypeJSON}
	}
	return &tipb.FieldType{Tp: column.TypeDouble, Decimal: column.UnspecifiedLength}
}

func fspOf(src *tipb.FieldType) int {
	if src == nil || src.Decimal < 0 || src.Decimal > value.MaxFsp {
		return value.MaxFsp
	}
	return int(src.Decimal)
}

// number is d as an exact number, with what is wrong with it: the caller reports that, unless it has something worse to say. kind
// names the column's type in the message about a text that is no number.
func (c *Converter) number(f *Target, d datum.Datum, src *tipb.FieldType, kind string) (value.Decimal, *value.Error) {
	switch d.Kind() {
	case datum.Int64:
		return value.DecimalFromInt64(d.Int64()), nil
	case datum.Uint64:
		return value.DecimalFromUint64(d.Uint64()), nil
	case datum.Decimal:
		return d.Decimal(), nil
	case datum.Time:
		typ := byte(typeOf(d, src).Tp)
		return d.Time().Decimal(typ, fspOf(src)), nil
	case datum.Duration:
		return d.Duration().Decimal(fspOf(src)), nil
	case datum.Float64:
		dec, err := value.DecimalFromFloat64(d.Float64())
		if err != nil {
			return value.MaxDecimal(column.MaxPrecision, 0, d.Float64() < 0), columnError(value.CodeDataOutOfRangeCol, f, c.Row)
		}
		return dec, nil
	}
	s := c.text(d, src)
	dec, whole, err := value.ParseDecimal(s)
	if err != nil {
		return dec, columnError(value.CodeDataOutOfRangeCol, f, c.Row)
	}
	return dec, c.flaw(f, s, whole, kind)
}

// flaw is what is wrong with a text that was read as a number: 1366 if it begins with none, 1265 if more than that stands in it.
func (c *Converter) flaw(f *Target, s []byte, whole bool, kind string) *value.Error {
	switch {
	case whole:
		return nil
	case !startsNumber(s):
		return incorrectValue(value.CodeWrongValueForField, kind, s, f, c.Row)
	}
	return columnError(value.CodeDataTruncatedCol, f, c.Row)
}

// startsNumber reports whether s has digits where a number would have them.
func startsNumber(s []byte) bool {
	s = bytes.TrimLeft(s, " \t\n\v\f\r")
	if len(s) > 0 && (s[0] == '+' || s[0] == '-') {
		s = s[1:]
	}
	if len(s) > 0 && s[0] == '.' {
		s = s[1:]
	}
	return len(s) > 0 && s[0] >= '0' && s[0] <= '9'
}

// settle ends a conversion: fits says that the column can hold the value, and flaw, where not nil, what was wrong with its source.
func (c *Converter) settle(f *Target, d datum.Datum, fits bool, flaw *value.Error) (datum.Datum, error) {
	if !fits {
		flaw = columnError(value.CodeDataOutOfRangeCol, f, c.Row)
	}
	return d, c.reportIfSet(flaw)
}

// reportIfSet is Report for a flaw that there may be.
func (c *Converter) reportIfSet(flaw *value.Error) error {
	if flaw == nil {
		return nil
	}
	return c.Report(flaw)
}

func (c *Converter) integer(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	switch d.Kind() {
	case datum.Int64:
		v, fits := f.fitInt(d.Int64())
		return c.settle(f, v, fits, nil)
	case datum.Uint64:
		v, fits := f.fitUint(d.Uint64())
		return c.settle(f, v, fits, nil)
	case datum.Float64:
		d = roundedFloat(d.Float64())
		switch x := d.Float64(); { // not through a decimal, which has only the digits that identify x
		case x >= -1<<63 && x < 1<<63:
			v, fits := f.fitInt(int64(x))
			return c.settle(f, v, fits, nil)
		case x >= 1<<63 && x < 1<<64 && column.IsUnsigned(f.ft):
			v, fits := f.fitUint(uint64(x))
			return c.settle(f, v, fits, nil)
		}
	case datum.Time: // rounded as a time, so that 59.6 seconds carry to the minute
		d = datum.NewTime(d.Time().Round(0))
	case datum.Duration:
		d = datum.NewDuration(d.Duration().Round(0))
	case datum.Bytes:
		if n, ok := ParseInt(d.Bytes()); ok {
			v, fits := f.fitInt(n)
			return c.settle(f, v, fits, nil)
		}
	}
	dec, flaw := c.number(f, d, src, "integer")
	v, fits := f.fitDecimal(dec)
	if d.Kind() == datum.Decimal && dec.Sign() < 0 && column.IsUnsigned(f.ft) {
		fits = false // even if it rounds to 0
	}
	return c.settle(f, v, fits, flaw)
}

// ParseInt reads plain digits, up to 19 of them.
func ParseInt(s []byte) (v int64, ok bool) {
	neg := len(s) > 0 && s[0] == '-'
	if neg {
		s = s[1:]
	}
	if len(s) == 0 || len(s) > 19 {
		return 0, false
	}
	n := uint64(0)
	for _, ch := range s {
		if ch -= '0'; ch > 9 {
			return 0, false
		}
		n = n*10 + uint64(ch)
	}
	if neg {
		return -int64(n), n <= math.MaxInt64
	}
	return int64(n), n <= math.MaxInt64
}

// fitInt is v, or the bound of the column's type that v is beyond.
func (f *Target) fitInt(v int64) (_ datum.Datum, fits bool) {
	switch {
	case !column.IsUnsigned(f.ft):
		return datum.NewInt64(min(max(v, f.lo), f.hi)), v >= f.lo && v <= f.hi
	case v < 0:
		return datum.NewUint64(0), false
	}
	return f.fitUint(uint64(v))
}

func (f *Target) fitUint(v uint64) (_ datum.Datum, fits bool) {
	if column.IsUnsigned(f.ft) {
		return datum.NewUint64(min(v, f.uhi)), v <= f.uhi
	}
	return datum.NewInt64(int64(min(v, uint64(f.hi)))), v <= uint64(f.hi)
}

// fitDecimal is fitInt of the nearest integer.
func (f *Target) fitDecimal(dec value.Decimal) (_ datum.Datum, fits bool) {
	if v, ok := dec.Int64(); ok || v < 0 {
		d, fits := f.fitInt(v)
		return d, fits && ok
	}
	v, ok := dec.Uint64()
	d, fits := f.fitUint(v)
	return d, fits && ok
}

func (c *Converter) decimal(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	dec, flaw := c.number(f, d, src, "decimal")
	if flaw != nil && c.Strict && d.Kind() == datum.Bytes {
		flaw = incorrectValue(value.CodeWrongValueForField, "decimal", d.Bytes(), f, c.Row)
	}
	if err := c.reportIfSet(flaw); err != nil {
		return datum.Datum{}, err
	}
	precision, scale := column.Precision(f.ft), column.Scale(f.ft)
	if dec.Sign() < 0 && column.IsUnsigned(f.ft) {
		return datum.NewDecimal(value.Decimal{Scale: int32(scale)}), c.Report(columnError(value.CodeDataOutOfRangeCol, f, c.Row))
	}
	fit := dec.Rescale(scale)
	if !fit.FitsIn(precision, scale) {
		return datum.NewDecimal(value.MaxDecimal(precision, scale, dec.Sign() < 0)), c.Report(columnError(value.CodeDataOutOfRangeCol, f, c.Row))
	}
	if int(dec.Scale) > scale && fit.Cmp(dec) != 0 {
		c.warn(columnError(value.CodeDataTruncatedCol, f, c.Row)) // a note in strict mode too
	}
	return datum.NewDecimal(fit), nil
}

func (c *Converter) float(f *Target, d datum.Datum, src *tipb.FieldType) (datum.Datum, error) {
	v, flaw := c.floatValue(f, d, src)
	if err := c.reportIfSet(flaw); err != nil {
		return datum.Datum{}, err
	}
	limit := math.MaxFloat64
	if f.ft.Tp == column.TypeFloat {
		limit = math.MaxFloat32
	}
	if hasFloatScale(f.ft) {
		v, limit = RoundFloat(f.ft, v), min(limit, math.Pow10(int(f.ft.Flen-f.ft.Decimal))-1/math.Pow10(int(f.ft.Decimal)))
	}
	fit := min(max(v, -limit), limit)
	if column.IsUnsigned(f.ft) {
		fit = max(fit, 0)
	}
	if f.ft.Tp == column.TypeFloat {
		fit = float64(float32(fit))
		v = float64(float32(v))
	}
	if fit == 0 && f.UnsignedZero {
		fit = 0
	}
	return c.settle(f, datum.NewFloat64(fit), fit == v, nil)
}

func hasFloatScale(ft *tipb.FieldType) bool {
	return ft.Decimal >= 0 && ft.Decimal <= column.MaxScale && ft.Flen > 0
}

// RoundFloat rounds v to the scale of a FLOAT(M,D) or DOUBLE(M,D). The result is the double closest to the decimal number, from
// which MySQL's may differ in the last bits.
func RoundFloat(ft *tipb.FieldType, v float64) float64 {
	if !hasFloatScale(ft) {
		return v
	}
	unit := math.Pow10(int(ft.Decimal))
	if math.Abs(v*unit) < 1<<51 {
		return math.Round(v*unit) / unit
	}
	whole := math.Floor(v) // the product has too few bits for the last digit, so only the fraction is scaled, as in MySQL
	return whole + math.RoundToEven((v-whole)*unit)/unit
}

// floatValue is d as a float, with what is wrong with it.
func (c *Converter) floatValue(f *Target, d datum.Datum, src *tipb.FieldType) (float64, *value.Error) {
	switch d.Kind() {
	case datum.Float64:
		return d.Float64(), nil
	case datum.Bytes, datum.JSON:
		text := c.text(d, src)
		v, whole, ok := value.ParseFloat(text)
		switch {
		case !ok:
			return v, columnError(value.CodeDataOutOfRangeCol, f, c.Row)
		case !whole && c.Strict:
			return v, incorrectValue(value.CodeWrongValueForField, "double", text, f, c.Row)
		case !whole:
			return v, columnError(value.CodeDataTruncatedCol, f, c.Row)
		}
		return v, nil
	}
	dec, flaw := c.number(f, d, src, "double")
	return dec.Float64(), flaw
}
