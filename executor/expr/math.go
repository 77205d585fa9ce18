package expr

import (
	"hash/crc32"
	"math"
	"math/bits"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

func mathFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_Sqrt:      {spec: "r:r", bind: bindUnaryReal(math.Sqrt, domainRow(math.Sqrt, 0, math.Inf(1)))},
		tipb.ScalarFuncSig_Exp:       {spec: "r:r", bind: bindUnaryReal(exactExp, finiteRow("exp", exactExp))},
		tipb.ScalarFuncSig_Log1Arg:   {spec: "r:r", bind: bindUnaryReal(exactLog, logRow(exactLog))},
		tipb.ScalarFuncSig_Log2:      {spec: "r:r", row: logRow(exactLog2)},
		tipb.ScalarFuncSig_Log10:     {spec: "r:r", row: logRow(exactLog10)},
		tipb.ScalarFuncSig_Log2Args:  {spec: "rr:r", row: logBaseRow},
		tipb.ScalarFuncSig_Pow:       {spec: "rr:r", row: powRow},
		tipb.ScalarFuncSig_Sign:      {spec: "r:i", row: signRow},
		tipb.ScalarFuncSig_Sin:       {spec: "r:r", row: finiteRow("sin", exactSin)},
		tipb.ScalarFuncSig_Cos:       {spec: "r:r", row: finiteRow("cos", exactCos)},
		tipb.ScalarFuncSig_Tan:       {spec: "r:r", row: finiteRow("tan", exactTan)},
		tipb.ScalarFuncSig_Cot:       {spec: "r:r", row: finiteRow("cot", func(x float64) float64 { return 1 / exactTan(x) })},
		tipb.ScalarFuncSig_Asin:      {spec: "r:r", row: domainRow(exactAsin, -1, 1)},
		tipb.ScalarFuncSig_Acos:      {spec: "r:r", row: domainRow(exactAcos, -1, 1)},
		tipb.ScalarFuncSig_Atan1Arg:  {spec: "r:r", row: finiteRow("atan", exactAtan)},
		tipb.ScalarFuncSig_Atan2Args: {spec: "rr:r", row: atan2Row},
		tipb.ScalarFuncSig_Degrees:   {spec: "r:r", row: finiteRow("degrees", func(x float64) float64 { return x * (180 / math.Pi) })},
		tipb.ScalarFuncSig_Radians:   {spec: "r:r", row: finiteRow("radians", func(x float64) float64 { return x * (math.Pi / 180) })},
		tipb.ScalarFuncSig_PI:        {spec: ":r", row: func(f *frame, i int) error { return f.real(i, math.Pi) }},
		tipb.ScalarFuncSig_CRC32:     {spec: "s:i", row: func(f *frame, i int) error { return f.setInt(i, int(crc32.ChecksumIEEE(f.a[0].str(i)))) }},
		tipb.ScalarFuncSig_Conv:      {spec: "sii:s", row: convRow},
		tipb.ScalarFuncSig_BitCount:  {spec: "i:i", row: func(f *frame, i int) error { return f.setInt(i, bits.OnesCount64(f.a[0].uint(i))) }},

		tipb.ScalarFuncSig_RandWithSeedFirstGen: {spec: "i:r", nulls: true, row: seededRandRow},

		tipb.ScalarFuncSig_AbsInt:     {spec: "i:i", row: absIntRow},
		tipb.ScalarFuncSig_AbsUInt:    {spec: "i:i", row: castIntAsInt},
		tipb.ScalarFuncSig_AbsReal:    {spec: "r:r", row: finiteRow("abs", math.Abs)},
		tipb.ScalarFuncSig_AbsDecimal: {spec: "d:d", bind: bindAbsDecimal},

		tipb.ScalarFuncSig_CeilReal:      {spec: "r:r", row: finiteRow("ceil", math.Ceil)},
		tipb.ScalarFuncSig_CeilIntToInt:  {spec: "i:i", row: castIntAsInt},
		tipb.ScalarFuncSig_CeilIntToDec:  {spec: "i:d", row: castIntAsDecimal},
		tipb.ScalarFuncSig_CeilDecToDec:  {spec: "d:d", bind: bindRounding(toCeiling, decimalMap(value.Decimal.Ceil))},
		tipb.ScalarFuncSig_CeilDecToInt:  {spec: "d:i", bind: bindRounding(toCeiling, func(f *frame, i int) error { return f.castDecToInt(i, f.a[0].dec(i).Ceil()) })},
		tipb.ScalarFuncSig_FloorReal:     {spec: "r:r", row: finiteRow("floor", math.Floor)},
		tipb.ScalarFuncSig_FloorIntToInt: {spec: "i:i", row: castIntAsInt},
		tipb.ScalarFuncSig_FloorIntToDec: {spec: "i:d", row: castIntAsDecimal},
		tipb.ScalarFuncSig_FloorDecToDec: {spec: "d:d", bind: bindRounding(toFloor, decimalMap(value.Decimal.Floor))},
		tipb.ScalarFuncSig_FloorDecToInt: {spec: "d:i", bind: bindRounding(toFloor, func(f *frame, i int) error { return f.castDecToInt(i, f.a[0].dec(i).Floor()) })},

		tipb.ScalarFuncSig_RoundReal: {spec: "r:r", row: finiteRow("round", math.RoundToEven)},
		tipb.ScalarFuncSig_RoundInt:  {spec: "i:i", row: castIntAsInt},
		tipb.ScalarFuncSig_RoundDec:  {spec: "d:d", bind: bindRounding(toNearest, decimalMap(func(d value.Decimal) value.Decimal { return d.Round(0) }))},
		tipb.ScalarFuncSig_RoundWithFracReal: {spec: "ri:r", row: func(f *frame, i int) error {
			return f.real(i, roundReal(f.a[0].real(i), f.digits(i), math.RoundToEven))
		}},
		tipb.ScalarFuncSig_RoundWithFracInt: {spec: "ii:i", row: roundIntRow(true)},
		tipb.ScalarFuncSig_RoundWithFracDec: {spec: "di:d", bind: bindRounding(toNearest, roundDecRow(value.Decimal.Round))},
		tipb.ScalarFuncSig_TruncateReal:     {spec: "ri:r", row: func(f *frame, i int) error { return f.real(i, roundReal(f.a[0].real(i), f.digits(i), math.Trunc)) }},
		tipb.ScalarFuncSig_TruncateInt:      {spec: "ii:i", row: roundIntRow(false)},
		tipb.ScalarFuncSig_TruncateUint:     {spec: "ii:i", row: roundIntRow(false)},
		tipb.ScalarFuncSig_TruncateDecimal:  {spec: "di:d", bind: bindRounding(toZero, roundDecRow(value.Decimal.Truncate))},

		tipb.ScalarFuncSig_BitAndSig:  {spec: "ii:i", total: true, row: bitRow(func(a, b uint64) uint64 { return a & b })},
		tipb.ScalarFuncSig_BitOrSig:   {spec: "ii:i", total: true, row: bitRow(func(a, b uint64) uint64 { return a | b })},
		tipb.ScalarFuncSig_BitXorSig:  {spec: "ii:i", total: true, row: bitRow(func(a, b uint64) uint64 { return a ^ b })},
		tipb.ScalarFuncSig_LeftShift:  {spec: "ii:i", total: true, row: bitRow(func(a, b uint64) uint64 { return a << b })},
		tipb.ScalarFuncSig_RightShift: {spec: "ii:i", total: true, row: bitRow(func(a, b uint64) uint64 { return a >> b })},
		tipb.ScalarFuncSig_BitNegSig: {spec: "i:i", total: true, row: func(f *frame, i int) error {
			f.out.i64[i] = ^f.a[0].int(i)
			return nil
		}},
	}
}

// real stores a float that is known to be finite.
func (f *frame) real(i int, x float64) error {
	f.out.f64[i] = x
	return nil
}

func bitRow(op func(a, b uint64) uint64) rowFn {
	return func(f *frame, i int) error {
		f.out.i64[i] = int64(op(f.a[0].uint(i), f.a[1].uint(i)))
		return nil
	}
}

// finiteRow fails where the result is not finite.
func finiteRow(name string, fn func(float64) float64) rowFn {
	return func(f *frame, i int) error {
		x := f.a[0].real(i)
		if !f.putReal(i, fn(x)) {
			return outOfRange("DOUBLE", "%s(%g)", name, x)
		}
		return nil
	}
}

// domainRow is NULL outside of the function's domain, which is [lo, hi].
func domainRow(fn func(float64) float64, lo, hi float64) rowFn {
	return func(f *frame, i int) error {
		x := f.a[0].real(i)
		if !(x >= lo && x <= hi) {
			return f.setNull(i)
		}
		return f.real(i, fn(x))
	}
}

// badLog makes row i NULL because of a logarithm of what has none.
func (f *frame) badLog(i int) error {
	f.out.setNull(i)
	return f.ctx.rejected(value.Errorf(3020, "Invalid argument for logarithm"))
}

func logRow(fn func(float64) float64) rowFn {
	return func(f *frame, i int) error {
		x := f.a[0].real(i)
		if x <= 0 {
			return f.badLog(i)
		}
		return f.real(i, fn(x))
	}
}

func logBaseRow(f *frame, i int) error {
	base, x := f.a[0].real(i), f.a[1].real(i)
	if base <= 0 || base == 1 || x <= 0 {
		return f.badLog(i)
	}
	return f.real(i, exactLog(x)/exactLog(base))
}

func powRow(f *frame, i int) error {
	a, b := f.a[0].real(i), f.a[1].real(i)
	if !f.putReal(i, exactPow(a, b)) {
		return outOfRange("DOUBLE", "pow(%g,%g)", a, b)
	}
	return nil
}

func atan2Row(f *frame, i int) error { return f.real(i, exactAtan2(f.a[0].real(i), f.a[1].real(i))) }

func signRow(f *frame, i int) error {
	x := f.a[0].real(i)
	return f.setInt(i, int(b2i(x > 0)-b2i(x < 0)))
}

func absIntRow(f *frame, i int) error {
	abs, negative := f.a[0].magnitude(i)
	if negative && abs > math.MaxInt64 {
		return outOfRange("BIGINT", "abs(-%d)", abs)
	}
	f.out.i64[i] = int64(abs)
	return nil
}

func absDecimalRow(f *frame, i int) error {
	if x, ok := f.a[0].word(i); ok && x != math.MinInt64 && f.a[0].scale == f.out.scale {
		f.out.setWord(i, max(x, -x))
		return nil
	}
	return f.putDec(i, f.a[0].dec(i).Abs(), true)
}

func decimalMap(fn func(value.Decimal) value.Decimal) rowFn {
	return func(f *frame, i int) error { return f.putDec(i, fn(f.a[0].dec(i)), true) }
}

// digits is the second argument of ROUND and TRUNCATE, bounded to where it still matters.
func (f *frame) digits(i int) int { return int(f.a[1].clamped(i, -400, 400)) }

func roundDecRow(round func(value.Decimal, int) value.Decimal) rowFn {
	return func(f *frame, i int) error {
		digits := f.a[1].clamped(i, -column.MaxPrecision-1, column.MaxScale)
		return f.putDec(i, round(f.a[0].dec(i), int(digits)), true)
	}
}

// roundReal rounds at a decimal digit. Where the power of ten overflows nothing is left to round, or nothing of x.
func roundReal(x float64, digits int, round func(float64) float64) float64 {
	power := math.Pow10(digits)
	scaled := x * power
	switch {
	case digits >= 0 && (math.IsInf(power, 0) || math.IsInf(scaled, 0)):
		return x
	case power == 0:
		return 0
	case digits < 0:
		ten := math.Pow10(-digits)
		return round(x/ten) * ten
	default:
		return round(scaled) / power
	}
}

// roundIntRow rounds or cuts an integer before the decimal point.
func roundIntRow(nearest bool) rowFn {
	return func(f *frame, i int) error {
		digits := f.digits(i)
		if digits >= 0 {
			f.out.i64[i] = f.a[0].int(i)
			return nil
		}
		var rounded decimal128.Num
		x, negative := f.a[0].magnitude(i)
		if digits >= -19 {
			power := uint64(pow10(-digits-1)) * 10
			rest := x % power
			if rounded = decimal128.FromU64(x - rest); nearest && rest >= power-rest {
				rounded = rounded.Add(decimal128.FromU64(power))
			}
		}
		if !f.putInt(i, withSign(rounded, negative)) {
			return outOfRange(f.intName(), "round(%s,%d)", f.a[0].intText(i), digits)
		}
		return nil
	}
}

// convRow is CONV(s, from, to): a negative base reads or writes with a sign. Bases are 2 to 36.
func convRow(f *frame, i int) error {
	from, to := f.a[1].int(i), f.a[2].int(i)
	base := func(b int64) bool { return b >= 2 && b <= 36 || b <= -2 && b >= -36 }
	if !base(from) || !base(to) || len(f.a[0].str(i)) == 0 {
		return f.setNull(i)
	}
	n, valid := convRead(trimSpaces(f.a[0].str(i)), int(max(from, -from)), from < 0)
	if !valid {
		if err := f.ctx.rejectedByMySQL(truncatedWrong("DECIMAL", f.a[0].str(i))); err != nil {
			return err
		}
	}
	out := f.out.data
	if to < 0 && int64(n) < 0 {
		out, n = append(out, '-'), -n
	}
	return f.putAppended(i, appendRadix(out, n, int(max(to, -to))))
}

// convRead reads the digits of a base at the front of s. A minus sign gives the two's complement; beyond 64 bits it is the
// bound, of a signed word if signed, else of an unsigned one, for which a negative number is 0. valid is false without digits and
// beyond the bound.
func convRead(s []byte, base int, signed bool) (_ uint64, valid bool) {
	neg := false
	if len(s) > 0 && (s[0] == '-' || s[0] == '+') {
		neg = s[0] == '-'
		s = s[1:]
	}
	k := 0
	for k < len(s) {
		if d, err := strconv.ParseUint(string(s[k:k+1]), 36, 8); err != nil || int(d) >= base {
			break
		}
		k++
	}
	if k == 0 {
		return 0, false
	}
	n, err := strconv.ParseUint(string(s[:k]), base, 64) // math.MaxUint64 on overflow
	if err != nil && neg && !signed {
		n = 0
	}
	valid = err == nil
	if bound := math.MaxInt64 + uint64(b2i(neg)); signed && n > bound {
		n, valid = bound, false
	}
	if neg {
		n = -n
	}
	return n, valid
}

// seededRandom is MySQL's generator of numbers from 0 to 1.
type seededRandom struct{ a, b uint64 }

const seededRandomMax = 0x3FFFFFFF

func newSeededRandom(seed uint32) seededRandom {
	return seededRandom{uint64(seed*0x10001+55555555) % seededRandomMax, uint64(seed*0x10000001) % seededRandomMax}
}

func (r *seededRandom) next() float64 {
	r.a = (r.a*3 + r.b) % seededRandomMax
	r.b = (r.a + r.b + 33) % seededRandomMax
	return float64(r.a) / seededRandomMax
}

// seedAt is the seed in argument 0; NULL is 0.
func (f *frame) seedAt(i int) uint32 {
	if f.a[0].null(i) {
		return 0
	}
	return uint32(f.a[0].int(i))
}

// seededRandRow is the first number for a seed.
func seededRandRow(f *frame, i int) error {
	r := newSeededRandom(f.seedAt(i))
	return f.real(i, r.next())
}

// bindRandSequence gives the numbers for the first row's seed, one after the other.
func bindRandSequence(*frame) (kernel, error) {
	var r *seededRandom
	return eachRow(func(f *frame, i int) error {
		if r == nil {
			r = new(newSeededRandom(f.seedAt(i)))
		}
		return f.real(i, r.next())
	}), nil
}
