package expr

import (
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// This file has the variants of casts from strings to numbers that flags of the result's type select.

func (f *frame) castHas(flag uint32) bool { return f.expr.FieldType.Flag&flag != 0 }

// notANumber deals with a text that is not wholly a number of the named type.
func (f *frame) notANumber(what string, s []byte) error {
	if f.castHas(column.FlagQuietNumber) {
		return nil
	}
	return f.ctx.truncated(truncatedWrong(what, s))
}

// timeTextNumber is the number of a printed date, time or exact number: its sign, digits and fraction.
func timeTextNumber(s []byte) value.Decimal {
	digits := make([]byte, 0, len("99991231235959.999999"))
	for k, c := range s {
		if isDigit(c) || c == '.' || c == '-' && k == 0 {
			digits = append(digits, c)
		}
	}
	d, _, _ := value.ParseDecimal(digits) // such digits fit a decimal
	return d
}

// textAsLongNumber converts a text for a comparison with integers. The result compares with them as the text's DOUBLE does, and
// has the same warnings, except that from 2^53 on, where a DOUBLE is equal to several integers, all digits count.
func (f *frame) textAsLongNumber(i int, s []byte) error {
	if f.putPlainInteger(i, s) {
		return nil
	}
	x, err := f.readReal(s)
	if err != nil {
		return err
	}
	if math.Abs(x) < 1<<53 {
		tenths := 10 * int64(math.Floor(x))
		if x != math.Floor(x) { // every fraction compares alike
			tenths += 5
		}
		return f.castDec(i, value.DecimalFromScaled(tenths, 1))
	}
	most := value.MaxDecimal(column.Precision(f.expr.FieldType), column.Scale(f.expr.FieldType), x < 0)
	d, _, overflow := value.ParseDecimal(s)
	if overflow != nil || d.Abs().Cmp(most.Abs()) > 0 {
		d = most
	}
	return f.castDec(i, d)
}

// putPlainInteger stores a text that consists of a sign and up to 19 digits in a 128-bit decimal. It returns false, and stores
// nothing, for other texts and types.
func (f *frame) putPlainInteger(i int, s []byte) bool {
	const wordDigits = 19
	ft, scale, negative := f.expr.FieldType, f.out.scale, len(s) > 0 && s[0] == '-'
	if negative {
		s = s[1:]
	}
	if f.out.kind != column.Decimal128 || scale >= wordDigits || column.IsUnsigned(ft) ||
		len(s) == 0 || len(s) > min(wordDigits, column.Precision(ft)-scale) {
		return false
	}
	var n uint64
	for _, c := range s {
		if !isDigit(c) {
			return false
		}
		n = n*10 + uint64(c-'0')
	}
	hi, lo := bits.Mul64(n, uint64(pow10(scale)))
	f.out.d128[i] = withSign(decimal128.New(int64(hi), lo), negative)
	return true
}
