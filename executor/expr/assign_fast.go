package expr

import (
	"math"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

const (
	// wordDigits is the number of decimal digits that always fit in an int64.
	wordDigits = 18
	// exactDouble bounds the integers that a float64 holds exactly.
	exactDouble = 1 << 53
)

func isPlainInteger(ft *tipb.FieldType) bool {
	return ft.Tp == column.TypeLongLong || narrowBits(ft.Tp) > 0
}

// chooseFastPaths sets unchanged and fast for the frequent pairs of types.
func (n *assignNode) chooseFastPaths() {
	from, to := n.from, n.ft
	exact := isPlainInteger(from) || from.Tp == column.TypeDecimal && column.Scale(from) <= wordDigits
	switch {
	case isPlainInteger(to):
		n.toInteger(exact)
	case to.Tp == column.TypeDecimal && exact && column.Scale(to) <= wordDigits:
		n.toDecimal()
	case to.Tp == column.TypeDouble && !column.IsUnsigned(to) && (to.Decimal < 0 || to.Decimal > column.MaxScale):
		n.toDouble(exact)
	case (to.Tp == column.TypeDate || to.Tp == column.TypeDatetime) && evalType(from) == etTime:
		n.toTime()
	case evalType(to) == etString && evalType(from) == etString && !isEnum(to) && !isEnum(from) && to.Tp != column.TypeString &&
		to.Charset == "utf8mb4" && from.Charset == to.Charset:
		n.unchanged = n.fitsText
	}
}

// coefficient returns an integer, or the digits of a decimal, if they fit in an int64.
func (v *vec) coefficient(i int) (_ int64, ok bool) {
	switch v.kind {
	case column.Int64, column.Decimal64:
		return v.int(i), true
	case column.Uint64:
		return v.int(i), v.int(i) >= 0
	}
	return v.word(i)
}

// allBetween reports whether the words of the rows are in [lo, hi]. What lies under a NULL counts, too.
func allBetween(words []int64, rows rowset, lo, hi int64) bool {
	span := uint64(hi - lo)
	if span == math.MaxUint64 {
		return true
	}
	if rows.sel == nil {
		for _, x := range words[:rows.n] {
			if uint64(x-lo) > span {
				return false
			}
		}
		return true
	}
	for _, i := range rows.sel {
		if uint64(words[i]-lo) > span {
			return false
		}
	}
	return true
}

// roundOff divides x by unit, a power of ten, and rounds half away from zero.
func roundOff(x, unit int64) (rounded int64, exact bool) {
	q, r := x/unit, x%unit
	return q + b2i(2*r >= unit) - b2i(2*r <= -unit), r == 0
}

func (n *assignNode) toInteger(exact bool) {
	from, unsigned := n.from, column.IsUnsigned(n.ft)
	hi := int64(min(n.target.MaxInteger(), math.MaxInt64))
	lo := -hi - 1
	if unsigned || isPlainInteger(from) && column.IsUnsigned(from) {
		lo = 0
	}
	if isPlainInteger(from) {
		n.unchanged = func(v *vec, rows rowset) bool { return allBetween(v.i64, rows, lo, hi) }
	}
	switch {
	case exact:
		unit := pow10(scaleOf(from))
		n.fast = func(v *vec, i int) bool {
			x, ok := v.coefficient(i)
			if !ok || x < 0 && unsigned { // out of range even if it rounds to 0
				return false
			}
			x, _ = roundOff(x, unit)
			n.out.i64[i] = x
			return x >= lo && x <= hi
		}
	case evalType(from) == etReal:
		n.fast = func(v *vec, i int) bool {
			x := math.RoundToEven(v.real(i))
			n.out.i64[i] = int64(x)
			return math.Abs(x) < exactDouble && int64(x) >= lo && int64(x) <= hi
		}
	}
}

func (n *assignNode) toDecimal() {
	scale, unsigned := scaleOf(n.from), column.IsUnsigned(n.ft)
	hi := pow10(min(column.Precision(n.ft), wordDigits)) - 1
	lo := -hi
	if unsigned {
		lo = 0
	}
	if scale == n.out.scale && n.out.scale == column.Scale(n.ft) && column.KindOf(n.ft) == column.Decimal64 {
		n.unchanged = func(v *vec, rows rowset) bool { return v.kind == column.Decimal64 && allBetween(v.i64, rows, lo, hi) }
	}
	unit, factor := pow10(max(scale-n.out.scale, 0)), pow10(max(n.out.scale-scale, 0))
	lo, hi = lo/factor, hi/factor
	n.fast = func(v *vec, i int) bool {
		x, ok := v.coefficient(i)
		if !ok || x < 0 && unsigned {
			return false
		}
		x, exact := roundOff(x, unit)
		if x < lo || x > hi || !exact && !n.ctx.Warnings.countIfFull() {
			return false
		}
		if n.out.kind == column.Decimal64 {
			n.out.i64[i] = x * factor
			return true
		}
		return n.out.setWide(i, widen64(x*factor))
	}
}

// countIfFull counts a warning whose text would be dropped. It returns false if the list has room for the text.
func (w *Warnings) countIfFull() bool {
	if w == nil {
		return true
	}
	if len(w.List) < w.limit() {
		return false
	}
	w.Count++
	return true
}

func (n *assignNode) toDouble(exact bool) {
	from := n.from
	if evalType(from) == etReal {
		n.unchanged = func(*vec, rowset) bool { return true }
	}
	if exact {
		unit := float64(pow10(scaleOf(from)))
		n.fast = func(v *vec, i int) bool { // the quotient of two exact numbers is correctly rounded
			x, ok := v.coefficient(i)
			n.out.f64[i] = float64(x) / unit
			return ok && x > -exactDouble && x < exactDouble
		}
	}
}

func (n *assignNode) toTime() {
	isDate, digits := n.ft.Tp == column.TypeDate, fsp(n.ft)
	fits := func(t value.Time) bool {
		if isDate {
			return t == t.DateOnly() && t.IsValid()
		}
		rounded, ok := t.Rounded(digits)
		return ok && rounded == t && t.IsValid()
	}
	n.unchanged = func(v *vec, rows rowset) bool {
		for k := range rows.len() {
			if i := rows.at(k); !v.null(i) && !fits(v.time(i)) {
				return false
			}
		}
		return true
	}
}

func (n *assignNode) fitsText(v *vec, rows rowset) bool {
	if v.kind != column.Bytes {
		return false
	}
	ascii := !rows.sparse() && assign.IsASCII(v.data)
	for k := range rows.len() {
		if s := v.str(rows.at(k)); len(s) > int(n.ft.Flen) || !ascii && !utf8.Valid(s) {
			return false
		}
	}
	return true
}
