package expr

import (
	"math/bits"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/simd"
)

func (v *vec) intText(i int) string {
	if v.kind == column.Uint64 {
		return strconv.FormatUint(v.uint(i), 10)
	}
	return strconv.FormatInt(v.int(i), 10)
}

// decimalRow is the general form of an operation, for any kinds and scales.
func decimalRow(symbol string, op func(a, b value.Decimal) (value.Decimal, error)) rowFn {
	return func(f *frame, i int) error {
		a, b := f.a[0].dec(i), f.a[1].dec(i)
		d, err := op(a, b)
		if err != nil || !f.out.setDec(i, d) {
			return outOfRange("DECIMAL", "(%s %s %s)", a, symbol, b)
		}
		return nil
	}
}

func bindPlusDecimal(f *frame) (kernel, error) {
	return bindAdditive(f, simd.Add, decimal128.Num.Add, decimalRow("+", value.Decimal.Add)), nil
}

func bindMinusDecimal(f *frame) (kernel, error) {
	return bindAdditive(f, simd.Subtract, decimal128.Num.Sub, decimalRow("-", value.Decimal.Sub)), nil
}

// bindAdditive leaves words, see narrowOp, and picks a loop over 128 bits where the result's scale is the arguments' larger one: each argument
// is first brought to it.
func bindAdditive(f *frame, words denseInts, wide func(a, b decimal128.Num) decimal128.Num, row rowFn) kernel {
	slow := eachRow(row)
	kout := column.KindOf(f.expr.FieldType)
	sa, sb, scale := scaleOf(f.args[0]), scaleOf(f.args[1]), scaleOf(f.expr.FieldType)
	if scale != max(sa, sb) || scale-min(sa, sb) > 18 || !f.ctx.Enabled(optimization.NarrowDecimals) {
		return slow
	}
	f.words = newNarrowOp(words, pow10(scale-sa), pow10(scale-sb))
	if kout == column.Decimal128 && fits128(f.args[0], scale) && fits128(f.args[1], scale) {
		return add128s(wide, pow10(scale-sa), pow10(scale-sb))
	}
	return slow
}

// fits128 reports whether every value of ft, brought to scale, has at most 37 digits: the sum of two such is in 38.
func fits128(ft *tipb.FieldType, scale int) bool {
	return column.KindOf(ft) != column.Decimal256 && column.Precision(ft)+scale-scaleOf(ft) <= 37
}

// scaleWords multiplies by a power of ten, into buf unless it is one; ok is false on overflow.
func scaleWords(x []int64, factor int64, buf *[]int64) (_ []int64, ok bool) {
	if factor == 1 {
		return x, true
	}
	*buf = resize(*buf, len(x))
	out, bad := *buf, int64(0)
	for i, v := range x {
		p := mul64(v, factor)
		out[i] = int64(p.LowBits())
		bad |= p.HighBits() ^ out[i]>>63
	}
	return out, bad == 0
}

// to128 is row i of a column of one or two words, multiplied by a factor above 0. It wraps around.
func (v *vec) to128(i int, factor int64) decimal128.Num {
	i &= v.mask
	if v.kind != column.Decimal128 {
		return mul64(v.i64[i], factor)
	}
	x := v.d128[i]
	hi, lo := bits.Mul64(x.LowBits(), uint64(factor))
	return decimal128.New(x.HighBits()*factor+int64(hi), lo)
}

// add128s needs no check: fits128 held for both arguments.
//
//go:noinline
func add128s(op func(a, b decimal128.Num) decimal128.Num, fa, fb int64) kernel {
	return func(f *frame, rows rowset) error {
		a, b, out := f.a[0], f.a[1], f.out.d128
		for j := range rows.len() {
			i := rows.at(j)
			out[i] = op(a.to128(i, fa), b.to128(i, fb))
		}
		return nil
	}
}

// bindTimesDecimal picks a loop where the result keeps all fraction digits of the product.
func bindTimesDecimal(f *frame) (kernel, error) {
	slow := eachRow(decimalRow("*", value.Decimal.Mul))
	if scaleOf(f.args[0])+scaleOf(f.args[1]) != scaleOf(f.expr.FieldType) || !f.ctx.Enabled(optimization.NarrowDecimals) {
		return slow, nil
	}
	f.words = newNarrowOp(simd.Multiply, 1, 1)
	ka, kb, kout := column.KindOf(f.args[0]), column.KindOf(f.args[1]), column.KindOf(f.expr.FieldType)
	switch {
	case ka == column.Decimal64 && kb == column.Decimal64 && kout == column.Decimal128:
		return times64to128, nil
	case kout == column.Decimal128 && column.Precision(f.args[0])+column.Precision(f.args[1]) <= 38:
		return times128, nil
	case kout == column.Decimal256:
		return timesWide, nil
	default:
		return slow, nil
	}
}

// times64to128 cannot overflow: two words make two words.
func times64to128(f *frame, rows rowset) error {
	a, b, out := f.a[0], f.a[1], f.out.d128
	if rows.sel == nil && !a.isConst() && !b.isConst() {
		x, y, out := a.i64[:rows.n], b.i64[:rows.n], out[:rows.n]
		for i := range out {
			out[i] = mul64(x[i], y[i])
		}
		return nil
	}
	for j := range rows.len() {
		i := rows.at(j)
		out[i] = mul64(a.int(i), b.int(i))
	}
	return nil
}

// times128 is for precisions that add up to at most 38 digits, which 127 bits hold.
func times128(f *frame, rows rowset) error {
	a, b, out := f.a[0], f.a[1], f.out.d128
	for j := range rows.len() {
		i := rows.at(j)
		x, y := a.to128(i, 1), b.to128(i, 1)
		if small(x) && small(y) {
			out[i] = mul64(int64(x.LowBits()), int64(y.LowBits()))
		} else {
			out[i] = x.Mul(y)
		}
	}
	return nil
}

// timesWide makes 256 bits; most products of real data are of two words and take the short way.
func timesWide(f *frame, rows rowset) error {
	a, b, out := f.a[0], f.a[1], f.out.d256
	for j := range rows.len() {
		i := rows.at(j)
		x, okX := a.word(i)
		y, okY := b.word(i)
		if okX && okY {
			out[i] = widen128(mul64(x, y))
			continue
		}
		p, err := value.Decimal{Coef: a.wide(i)}.Mul(value.Decimal{Coef: b.wide(i)})
		if err != nil {
			return outOfRange("DECIMAL", "(%s * %s)", a.dec(i), b.dec(i))
		}
		out[i] = p.Coef
	}
	return nil
}

// word is the coefficient at row i if it fits in one word.
func (v *vec) word(i int) (int64, bool) {
	i &= v.mask
	switch v.kind {
	case column.Decimal64:
		return v.i64[i], true
	case column.Decimal128:
		return int64(v.d128[i].LowBits()), small(v.d128[i])
	default:
		return column.CoefInt64(v.d256[i])
	}
}

// setWord makes row i of a result of decimals, or of signed integers, a coefficient of one word.
func (v *vec) setWord(i int, x int64) {
	switch v.kind {
	case column.Decimal64, column.Int64:
		v.i64[i] = x
	case column.Decimal128:
		v.d128[i] = decimal128.FromI64(x)
	default:
		v.d256[i] = widen64(x)
	}
}

// bindDivideDecimal divides words by words, and leaves to divideDecimal what is longer.
func bindDivideDecimal(f *frame) (kernel, error) {
	q, ok := newQuotient(scaleOf(f.args[0]), scaleOf(f.args[1]), scaleOf(f.expr.FieldType))
	if !ok || f.expr.FieldType.Decimal < 0 || !f.ctx.Enabled(optimization.NarrowDecimals) {
		return eachRow(divideDecimal), nil
	}
	return func(f *frame, rows rowset) error {
		a, b := f.a[0], f.a[1]
		for k := range rows.len() {
			i := rows.at(k)
			x, okX := a.word(i)
			y, okY := b.word(i)
			if okX && okY && y != 0 {
				z := q.of(x, y)
				if small(z) {
					f.out.setWord(i, int64(z.LowBits()))
					continue
				}
				if f.out.setWide(i, widen128(z)) {
					continue
				}
			}
			if err := divideDecimal(f, i); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func divideDecimal(f *frame, i int) error {
	a, b := f.a[0].dec(i), f.a[1].dec(i)
	if b.IsZero() {
		return f.divByZero(i)
	}
	scale := f.out.scale
	if f.expr.FieldType.Decimal < 0 { // the planner leaves it to div_precision_increment
		scale = min(int(a.Scale)+f.ctx.DivIncrement(), column.MaxScale)
	}
	d, err := divide(a, b, scale)
	if err != nil || !f.out.setDec(i, d) {
		return outOfRange("DECIMAL", "(%s / %s)", a, b)
	}
	return nil
}

func modDecimal(f *frame, i int) error {
	a, b := f.a[0].dec(i), f.a[1].dec(i)
	if b.IsZero() {
		return f.divByZero(i)
	}
	d, err := a.Mod(b)
	return f.putDec(i, d, err == nil)
}

func intDivideDecimal(f *frame, i int) error {
	a, b := f.a[0].dec(i), f.a[1].dec(i)
	if b.IsZero() {
		return f.divByZero(i)
	}
	q, err := a.IntDiv(b)
	x, ok := q.Coef128()
	if err != nil || !ok || !f.putInt(i, x) {
		return outOfRange(f.intName(), "(%s DIV %s)", a, b)
	}
	return nil
}
