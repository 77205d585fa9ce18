package expr

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// pow10 is 10^k for k in [0, 18].
func pow10(k int) int64 { return value.Pow10Int64(k) }

// limit65 is 10^65, the first coefficient with too many digits, and floor65 its negative.
var (
	limit65 = value.Pow10Decimal256(column.MaxPrecision)
	floor65 = limit65.Negate()
)

// fits65 reports whether |x| has at most 65 digits.
func fits65(x decimal256.Num) bool { return cmp256(x, limit65) < 0 && cmp256(x, floor65) > 0 }

// mul64 is the exact product of two signed words.
func mul64(a, b int64) decimal128.Num {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	hi -= uint64(a>>63&b) + uint64(b>>63&a)
	return decimal128.New(int64(hi), lo)
}

// small reports whether x survives in one word.
func small(x decimal128.Num) bool { return x.HighBits() == int64(x.LowBits())>>63 }

// withSign gives a magnitude its sign.
func withSign(x decimal128.Num, negative bool) decimal128.Num {
	if negative {
		return x.Negate()
	}
	return x
}

// divide is a / b at the given scale. b is not zero.
func divide(a, b value.Decimal, scale int) (value.Decimal, error) {
	x, okX := a.Int64Coef()
	y, okY := b.Int64Coef()
	if q, ok := newQuotient(int(a.Scale), int(b.Scale), scale); ok && okX && okY {
		if z := q.of(x, y); small(z) { // operands and quotient are single words
			return value.DecimalFromScaled(int64(z.LowBits()), scale), nil
		}
	}
	return a.Div(b, max(scale-int(a.Scale), 0))
}

// quotient divides decimals in single words, 128 bits by 64: all first operands have one scale, all second ones another. MySQL cuts the quotient after
// whole words of nine digits and then rounds; that is plain rounding unless the scale ends with a word.
type quotient struct {
	factor uint64 // the power of ten between the operands and the result
	cut    bool
}

func newQuotient(scaleA, scaleB, scale int) (q quotient, ok bool) {
	shift := scale + scaleB - scaleA
	if shift < 0 || shift > 18 {
		return q, false
	}
	q.factor = uint64(pow10(shift))
	q.cut = scale%9 == 0 && value.QuotientDigits(scaleA, scaleB, scale-scaleA) == scale
	return q, true
}

// of is x / y, with y not zero. It always fits in two words.
func (q quotient) of(x, y int64) decimal128.Num {
	den := absWord(y)
	hi, lo := bits.Mul64(absWord(x), q.factor)
	var high uint64
	if hi >= den {
		high, hi = hi/den, hi%den
	}
	low, rest := bits.Div64(hi, lo, den)
	z := decimal128.New(int64(high), low)
	if rest >= den-rest && !q.cut {
		z = z.Add(decimal128.FromU64(1))
	}
	return withSign(z, (x < 0) != (y < 0))
}

func absWord(x int64) uint64 { return uint64(max(x, -x)) }
