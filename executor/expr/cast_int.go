package expr

import (
	"errors"
	"math"
	"math/bits"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// castFromNumbers has the casts whose source is an integer, a real or a decimal.
func castFromNumbers() functions {
	return functions{
		tipb.ScalarFuncSig_CastIntAsInt:      {spec: "i:i", total: true, row: castIntAsInt},
		tipb.ScalarFuncSig_CastIntAsReal:     {spec: "i:r", total: true, bind: bindIntAsReal},
		tipb.ScalarFuncSig_CastIntAsString:   {spec: "i:s", row: castIntAsString},
		tipb.ScalarFuncSig_CastIntAsDecimal:  {spec: "i:d", bind: bindIntAsDecimal},
		tipb.ScalarFuncSig_CastIntAsTime:     {spec: "i:t", row: castIntAsTemporal},
		tipb.ScalarFuncSig_CastIntAsDuration: {spec: "i:u", row: castIntAsTemporal},

		tipb.ScalarFuncSig_CastRealAsInt:      {spec: "r:i", row: castRealAsInt},
		tipb.ScalarFuncSig_CastRealAsReal:     {spec: "r:r", row: castRealAsReal},
		tipb.ScalarFuncSig_CastRealAsString:   {spec: "r:s", row: castRealAsString},
		tipb.ScalarFuncSig_CastRealAsDecimal:  {spec: "r:d", row: castRealAsDecimal},
		tipb.ScalarFuncSig_CastRealAsTime:     {spec: "r:t", row: castRealAsTemporal},
		tipb.ScalarFuncSig_CastRealAsDuration: {spec: "r:u", row: castRealAsTemporal},

		tipb.ScalarFuncSig_CastDecimalAsInt:      {spec: "d:i", bind: bindDecimalAsInt},
		tipb.ScalarFuncSig_CastDecimalAsReal:     {spec: "d:r", bind: bindDecimalAsReal},
		tipb.ScalarFuncSig_CastDecimalAsString:   {spec: "d:s", row: castDecimalAsString},
		tipb.ScalarFuncSig_CastDecimalAsDecimal:  {spec: "d:d", bind: bindCastDecimal},
		tipb.ScalarFuncSig_CastDecimalAsTime:     {spec: "d:t", row: castDecimalAsTemporal},
		tipb.ScalarFuncSig_CastDecimalAsDuration: {spec: "d:u", row: castDecimalAsTemporal},
	}
}

// fsp is the number of fraction digits of a temporal type.
func fsp(ft *tipb.FieldType) int { return int(min(max(ft.Decimal, 0), value.MaxFsp)) }

// castIntAsInt changes the sign's meaning and keeps the bits, as CAST does. No CAST is to a type of fewer than 64 bits: that is how a
// column stores the value, the nearest one that it can have.
func castIntAsInt(f *frame, i int) error {
	switch bits := narrowBits(f.expr.FieldType.Tp); {
	case bits == 0:
		f.out.i64[i] = f.a[0].int(i)
	case column.IsUnsigned(f.expr.FieldType):
		f.out.i64[i] = f.a[0].clamped(i, 0, 1<<bits-1)
	default:
		f.out.i64[i] = f.a[0].clamped(i, -1<<(bits-1), 1<<(bits-1)-1)
	}
	return nil
}

// narrowBits are those of an integer type of fewer than 64, and 0 for other types.
func narrowBits(tp int32) uint8 {
	switch tp {
	case column.TypeTiny:
		return 8
	case column.TypeShort:
		return 16
	case column.TypeInt24:
		return 24
	case column.TypeLong:
		return 32
	}
	return 0
}

// intAsReal is the integer at row i as a float.
func (v *vec) intAsReal(i int) float64 {
	if v.kind == column.Uint64 {
		return float64(v.uint(i))
	}
	return float64(v.int(i))
}

// setReal stores x with the precision of the result's type.
func (f *frame) setReal(i int, x float64) {
	if f.expr.FieldType.Tp == column.TypeFloat {
		x = float64(float32(x))
	}
	f.out.f64[i] = x
}

func castIntAsReal(f *frame, i int) error {
	f.setReal(i, f.a[0].intAsReal(i))
	return nil
}

func castIntAsString(f *frame, i int) error {
	d := datum.NewInt64(f.a[0].int(i))
	if f.a[0].kind == column.Uint64 {
		d = datum.NewUint64(f.a[0].uint(i))
	}
	f.out.data = d.AppendText(f.out.data, f.args[0])
	return f.endCast(i)
}

// intAsDecimal is the integer at row i as a decimal.
func (v *vec) intAsDecimal(i int) value.Decimal {
	if v.kind == column.Uint64 {
		return value.DecimalFromUint64(v.uint(i))
	}
	return value.DecimalFromInt64(v.int(i))
}

// bindIntAsDecimal leaves words, see narrowOp, and widens without looking at digits where the type has room for all integers.
func bindIntAsDecimal(f *frame) (kernel, error) {
	ft := f.expr.FieldType
	slow, scale := eachRow(castIntAsDecimal), column.Scale(ft)
	if column.KindOf(f.args[0]) != column.Int64 || column.IsUnsigned(ft) || scale > 18 || column.Precision(ft)-scale < intDigits(f.nums[0]) {
		return slow, nil
	}
	f.words = newNarrowOp(nil, pow10(scale), 1)
	return widened(column.KindOf(ft), pow10(scale), slow), nil
}

// intDigits is how many digits integers may have. Those of a column are of its type; what a function gives is less certain.
func intDigits(n node) int {
	if bits := narrowBits(n.typ().Tp); bits > 0 && isColumn(n) {
		return len(strconv.FormatInt(1<<bits, 10))
	}
	return 19
}

// widened multiplies by a power of ten, for results of a kind that has room for all of them. A kind without such a loop gets slow.
//
//go:noinline
func widened(to column.Kind, factor int64, slow kernel) kernel {
	switch to {
	case column.Decimal64:
		return func(f *frame, rows rowset) error {
			for j := range rows.len() {
				i := rows.at(j)
				f.out.i64[i] = f.a[0].int(i) * factor
			}
			return nil
		}
	case column.Decimal128:
		return func(f *frame, rows rowset) error {
			for j := range rows.len() {
				i := rows.at(j)
				f.out.d128[i] = f.a[0].to128(i, factor)
			}
			return nil
		}
	}
	return slow
}

func castIntAsDecimal(f *frame, i int) error { return f.castDec(i, f.a[0].intAsDecimal(i)) }

// castDec stores d rounded to the result's scale; beyond its precision it is clamped, with a warning.
func (f *frame) castDec(i int, d value.Decimal) error {
	ft := f.expr.FieldType
	precision, scale := column.Precision(ft), column.Scale(ft)
	if d.Sign() < 0 && column.IsUnsigned(ft) {
		d = value.Decimal{}
		if err := f.ctx.overflowed(outOfRange("DECIMAL UNSIGNED", "(%d, %d)", precision, scale), beyondCast()); err != nil {
			return err
		}
	}
	d = d.Rescale(scale)
	if !d.FitsIn(precision, scale) {
		failure := outOfRange("DECIMAL", "(%d, %d)", precision, scale)
		if f.ctx.has(mysqlCastRange) {
			failure = beyondCast()
		}
		if err := f.ctx.overflowed(failure, beyondCast()); err != nil {
			return err
		}
		d = value.MaxDecimal(precision, scale, d.Sign() < 0)
	}
	return f.putDec(i, d, true)
}

// beyondCast is the warning of a DECIMAL that a cast had to clamp.
func beyondCast() *value.Error {
	return value.Errorf(1264, "Out of range value for column 'CAST' at row 1")
}

// bindCastDecimal widens without looking at digits where the type has room for every value.
func bindCastDecimal(f *frame) (kernel, error) {
	from, to := f.args[0], f.expr.FieldType
	row := func(f *frame, i int) error { return f.castDec(i, f.a[0].dec(i)) }
	slow, step := eachRow(row), column.Scale(to)-column.Scale(from)
	if step < 0 {
		return roundNarrow(f, toNearest, column.Scale(to), uint64(pow10(min(column.Precision(to), 18))-1), row), nil
	}
	ints := column.Precision(to) - column.Scale(to) - column.Precision(from) + column.Scale(from)
	if ka := column.KindOf(from); ka == column.Decimal256 || step > 18 || ints < 0 || column.IsUnsigned(to) {
		return slow, nil
	}
	return widened(column.KindOf(to), pow10(step), slow), nil
}

// castsToDuration reports whether a cast to a temporal type is to TIME, and not to a date.
func (f *frame) castsToDuration() bool { return f.expr.FieldType.Tp == column.TypeDuration }

// notTemporal makes row i NULL because text is no value of the result's temporal type.
func (f *frame) notTemporal(i int, text []byte) error {
	if f.castsToDuration() {
		return f.nullTime(i, truncatedWrong("time", text))
	}
	return f.nullTime(i, badDatetime(text))
}

func castIntAsTemporal(f *frame, i int) error {
	x := f.a[0].int(i)
	if f.a[0].kind == column.Uint64 && x < 0 {
		return f.notTemporal(i, []byte(f.a[0].intText(i)))
	}
	if f.castsToDuration() {
		d, err := value.DurationFromNumber(x)
		return f.putDur(i, d, err)
	}
	t, err := value.TimeFromNumber(x, f.castTimeMode())
	return f.putTime(i, t, err)
}

// readFsp is how many digits of a second are read of a number for a type: all of them for a DATE, which has none to round.
func readFsp(ft *tipb.FieldType) int {
	if ft.Tp == column.TypeDate {
		return value.MaxFsp
	}
	return fsp(ft)
}

// castTimeMode are the rules for dates that a cast reads. One for a function that takes parts of dates takes dates without a day or month in every
// sql_mode.
func (f *frame) castTimeMode() value.TimeMode {
	mode := f.ctx.timeMode()
	if f.expr.FieldType.Flag&column.FlagPartialDate != 0 {
		mode.NoZeroInDate = false
	}
	return mode
}

// nullTime makes row i NULL because of a value that is no date or time.
func (f *frame) nullTime(i int, err *value.Error) error {
	f.out.setNull(i)
	return f.ctx.badTime(err)
}

// putTime stores a time that a conversion gave, brought to the result's type. With an error a zero time becomes NULL;
// another is the valid part of its source.
func (f *frame) putTime(i int, t value.Time, err error) error {
	ft, partial := f.expr.FieldType, !t.IsZero()
	if ft.Tp == column.TypeDate { // the last half second of a day is of that day
		t = t.DateOnly()
	}
	f.out.i64[i] = int64(t.Round(fsp(ft)))
	return f.conversionError(i, err, partial)
}

// putDur is putTime for durations. A value beyond the bound is clamped, one with an error that is not partial is NULL.
func (f *frame) putDur(i int, d value.Duration, err error) error {
	d, _ = d.Round(fsp(f.expr.FieldType)).Clamp()
	f.out.i64[i] = int64(d)
	return f.conversionError(i, err, value.IsPartial(err))
}

// conversionError deals with the error, if any, that came with the time at row i. Only a partial value stays.
func (f *frame) conversionError(i int, err error, partial bool) error {
	switch failure, ok := errors.AsType[*value.Error](err); {
	case !ok:
		return err
	case partial:
		return f.ctx.truncated(failure)
	default:
		return f.nullTime(i, failure)
	}
}

// realToInt rounds to the nearest integer, halves to even as MySQL's rint does; clamped tells that it did not fit.
func realToInt(x float64, unsigned bool) (_ int64, clamped bool) {
	x = math.RoundToEven(x)
	switch {
	case math.IsNaN(x):
		return 0, true
	case x < math.MinInt64:
		return math.MinInt64, true
	case x < math.MaxInt64:
		return int64(x), false
	case !unsigned:
		return math.MaxInt64, true
	case x < math.MaxUint64:
		return int64(uint64(x)), false
	default:
		return -1, true
	}
}

func castRealAsInt(f *frame, i int) error { return f.castReal(i, f.a[0].real(i)) }

func (f *frame) castReal(i int, x float64) error {
	n, clamped := realToInt(x, f.out.kind == column.Uint64)
	f.out.i64[i] = n
	if clamped {
		return f.ctx.overflowed(outOfRange(f.intName(), "%g", x), truncatedWrong("INTEGER", doubleText(x)))
	}
	return nil
}

func castRealAsReal(f *frame, i int) error {
	return f.narrowReal(i, f.a[0].real(i))
}

// narrowReal is setReal for a number that may be beyond the range of FLOAT. Such a number is clamped.
func (f *frame) narrowReal(i int, x float64) error {
	if f.setReal(i, x); !math.IsInf(f.out.f64[i], 0) {
		return nil
	}
	f.setReal(i, math.Copysign(math.MaxFloat32, x))
	return f.ctx.overflowed(outOfRange("DOUBLE", "cast(%g as float)", x), beyondCast())
}

func castRealAsString(f *frame, i int) error {
	f.out.data = datum.AppendFloatString(f.out.data, f.a[0].real(i), f.args[0])
	return f.endCast(i)
}

func castRealAsDecimal(f *frame, i int) error { return f.realAsDec(i, f.a[0].real(i)) }

func (f *frame) realAsDec(i int, x float64) error {
	d, err := value.DecimalFromFloat64(x)
	if err != nil {
		ft := f.expr.FieldType
		if err := f.ctx.overflowed(outOfRange("DECIMAL", "%g", x), beyondCast()); err != nil {
			return err
		}
		d = value.MaxDecimal(column.Precision(ft), column.Scale(ft), x < 0)
	}
	return f.castDec(i, d)
}

func castRealAsTemporal(f *frame, i int) error {
	x, err := value.DecimalFromFloat64(f.a[0].real(i))
	if err != nil {
		return f.notTemporal(i, f.a[0].realText(i))
	}
	return f.decAsTemporal(i, x)
}

func (v *vec) realText(i int) []byte { return doubleText(v.real(i)) }

func doubleText(x float64) []byte {
	return datum.AppendFloat(nil, x, &tipb.FieldType{Tp: column.TypeDouble, Decimal: -1})
}

func bindDecimalAsInt(f *frame) (kernel, error) {
	if f.castsToYear() {
		return eachRow(castDecimalAsYear), nil
	}
	return bindRounding(toNearest, castDecimalAsInt)(f)
}

func castDecimalAsInt(f *frame, i int) error { return f.castDecToInt(i, f.a[0].dec(i)) }

func (f *frame) castDecToInt(i int, d value.Decimal) error {
	var ok bool
	if f.out.kind == column.Uint64 {
		var u uint64
		u, ok = d.Uint64()
		f.out.i64[i] = int64(u)
	} else {
		f.out.i64[i], ok = d.Int64()
	}
	if !ok {
		err := truncatedWrong("DECIMAL", d.Append(nil))
		return f.ctx.overflowed(err, err)
	}
	return nil
}

func castDecimalAsReal(f *frame, i int) error {
	return f.narrowReal(i, f.a[0].decAsReal(i))
}

// decAsReal divides one exact number by another where both are floats exactly, which rounds once and so rightly.
func (v *vec) decAsReal(i int) float64 {
	const exact = 1 << exactRealBits
	if w, ok := v.word(i); ok && w < exact && w > -exact && v.scale <= exactRealScale {
		return float64(w) / float64(pow10(v.scale))
	}
	if v.kind == column.Decimal128 && v.scale <= 18 { // an integer of one word also rounds once
		x, unit := v.d128[i&v.mask], uint64(pow10(v.scale))
		if abs := x.Abs(); uint64(abs.HighBits()) < unit {
			if whole, rest := bits.Div64(uint64(abs.HighBits()), abs.LowBits(), unit); rest == 0 {
				return math.Copysign(float64(whole), float64(x.HighBits()))
			}
		}
	}
	return v.dec(i).Float64()
}

func castDecimalAsString(f *frame, i int) error {
	f.out.data = datum.NewDecimal(f.a[0].dec(i)).AppendZerofilled(f.out.data, f.args[0])
	return f.endCast(i)
}

func castDecimalAsTemporal(f *frame, i int) error { return f.decAsTemporal(i, f.a[0].dec(i)) }

func (f *frame) decAsTemporal(i int, x value.Decimal) error {
	if f.castsToDuration() {
		d, err := value.DurationFromDecimal(x, fsp(f.expr.FieldType))
		return f.putDur(i, d, err)
	}
	t, err := value.TimeFromDecimal(x, readFsp(f.expr.FieldType), f.castTimeMode())
	return f.putTime(i, t, err)
}
