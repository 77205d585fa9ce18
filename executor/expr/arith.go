package expr

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// arithFunctions has + - * / DIV and %. The signatures that name the signs of their arguments do what the plain ones do:
// signs are read from the arguments.
func arithFunctions() functions {
	plus := function{spec: "ii:i", bind: bindInts(plusInt, simd.Add)}
	minus := function{spec: "ii:i", bind: bindInts(minusInt, simd.Subtract)}
	times := function{spec: "ii:i", bind: bindInts(timesInt, simd.Multiply)}
	div := function{spec: "ii:i", bind: bindDivideInts(divideInt, false)}
	mod := function{spec: "ii:i", bind: bindDivideInts(modInt, true)}
	out := functions{
		tipb.ScalarFuncSig_PlusInt:             plus,
		tipb.ScalarFuncSig_MinusInt:            minus,
		tipb.ScalarFuncSig_MultiplyInt:         times,
		tipb.ScalarFuncSig_MultiplyIntUnsigned: times,
		tipb.ScalarFuncSig_IntDivideInt:        div,
		tipb.ScalarFuncSig_ModInt:              mod,
		tipb.ScalarFuncSig_PlusReal:            {spec: "rr:r", bind: bindReal('+')},
		tipb.ScalarFuncSig_MinusReal:           {spec: "rr:r", bind: bindReal('-')},
		tipb.ScalarFuncSig_MultiplyReal:        {spec: "rr:r", bind: bindReal('*')},
		tipb.ScalarFuncSig_DivideReal:          {spec: "rr:r", bind: bindReal('/')},
		tipb.ScalarFuncSig_ModReal:             {spec: "rr:r", row: modReal},
		tipb.ScalarFuncSig_PlusDecimal:         {spec: "dd:d", bind: bindPlusDecimal},
		tipb.ScalarFuncSig_MinusDecimal:        {spec: "dd:d", bind: bindMinusDecimal},
		tipb.ScalarFuncSig_MultiplyDecimal:     {spec: "dd:d", bind: bindTimesDecimal},
		tipb.ScalarFuncSig_DivideDecimal:       {spec: "dd:d", bind: bindDivideDecimal},
		tipb.ScalarFuncSig_ModDecimal:          {spec: "dd:d", row: modDecimal},
		tipb.ScalarFuncSig_IntDivideDecimal:    {spec: "dd:i", row: intDivideDecimal},
	}
	addRange := func(fn function, first, last tipb.ScalarFuncSig) {
		for sig := first; sig <= last; sig++ {
			out[sig] = fn
		}
	}
	addRange(plus, tipb.ScalarFuncSig_PlusIntUnsignedUnsigned, tipb.ScalarFuncSig_PlusIntSignedSigned)
	addRange(minus, tipb.ScalarFuncSig_MinusIntUnsignedUnsigned, tipb.ScalarFuncSig_MinusIntForcedSignedUnsigned)
	addRange(div, tipb.ScalarFuncSig_IntDivideIntUnsignedUnsigned, tipb.ScalarFuncSig_IntDivideIntSignedUnsigned)
	addRange(mod, tipb.ScalarFuncSig_ModIntUnsignedUnsigned, tipb.ScalarFuncSig_ModIntSignedSigned)
	return out
}

// int128 is the signed or unsigned integer at row i in 128 bits.
func (v *vec) int128(i int) decimal128.Num {
	x := v.int(i)
	return decimal128.New(x>>63&-b2i(v.kind != column.Uint64), uint64(x))
}

// magnitude splits the signed or unsigned integer at row i into its absolute value and its sign.
func (v *vec) magnitude(i int) (abs uint64, negative bool) {
	x := v.int(i)
	if x < 0 && v.kind != column.Uint64 {
		return -uint64(x), true
	}
	return uint64(x), false
}

// putInt stores an integer result, and reports whether the result's kind can hold it.
func (f *frame) putInt(i int, x decimal128.Num) (ok bool) {
	f.out.i64[i] = int64(x.LowBits())
	if f.out.kind == column.Uint64 {
		return x.HighBits() == 0
	}
	return small(x)
}

func (f *frame) intOutOfRange(i int, op string) error {
	return outOfRange(f.intName(), "(%s %s %s)", f.a[0].intText(i), op, f.a[1].intText(i))
}

// intName is what messages call the result's type.
func (f *frame) intName() string {
	if f.out.kind == column.Uint64 {
		return "BIGINT UNSIGNED"
	}
	return "BIGINT"
}

// denseInts computes whole slices of signed words and reports whether any result overflowed.
type denseInts func(out, a, b []int64) (overflow bool)

// bindInts uses the dense loop where all is signed. What it computes at rows that do not count is not looked at; should
// there be an overflow, the row function finds out whether it counts.
func bindInts(row rowFn, dense denseInts) func(f *frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		slow := eachRow(row)
		for _, ft := range []*tipb.FieldType{f.args[0], f.args[1], f.expr.FieldType} {
			if column.KindOf(ft) != column.Int64 {
				return slow, nil
			}
		}
		var spread [2][]int64
		return func(f *frame, rows rowset) error {
			if rows.sparse() {
				return slow(f, rows)
			}
			a, b := f.a[0], f.a[1]
			if dense(f.out.i64, allCells(a, a.i64, rows.n, &spread[0]), allCells(b, b.i64, rows.n, &spread[1])) {
				return slow(f, rows)
			}
			return nil
		}, nil
	}
}

// allCells returns n rows of v, whose values are cells. A constant is repeated into buf, which must serve no other.
func allCells[T any](v *vec, cells []T, n int, buf *[]T) []T {
	if !v.isConst() {
		return cells[:n]
	}
	if len(*buf) < n {
		*buf = slices.Repeat(cells[:1], n)
	}
	return (*buf)[:n]
}

func plusInt(f *frame, i int) error {
	if !f.putInt(i, f.a[0].int128(i).Add(f.a[1].int128(i))) {
		return f.intOutOfRange(i, "+")
	}
	return nil
}

func minusInt(f *frame, i int) error {
	if !f.putInt(i, f.a[0].int128(i).Sub(f.a[1].int128(i))) {
		return f.intOutOfRange(i, "-")
	}
	return nil
}

// timesInt may wrap around, but only to below -2^64, which is out of range too.
func timesInt(f *frame, i int) error {
	if !f.putInt(i, f.a[0].int128(i).Mul(f.a[1].int128(i))) {
		return f.intOutOfRange(i, "*")
	}
	return nil
}

func divideInt(f *frame, i int) error {
	a, negA := f.a[0].magnitude(i)
	b, negB := f.a[1].magnitude(i)
	if b == 0 {
		return f.divByZero(i)
	}
	if !f.putInt(i, withSign(decimal128.FromU64(a/b), negA != negB)) {
		return f.intOutOfRange(i, "DIV")
	}
	return nil
}

func modInt(f *frame, i int) error {
	a, negative := f.a[0].magnitude(i)
	b, _ := f.a[1].magnitude(i)
	if b == 0 {
		return f.divByZero(i)
	}
	if !f.putInt(i, withSign(decimal128.FromU64(a%b), negative)) {
		return f.intOutOfRange(i, "%")
	}
	return nil
}

// divByZero makes row i NULL and warns or fails as the statement wants.
func (f *frame) divByZero(i int) error {
	f.out.setNull(i)
	return f.ctx.divByZero()
}
