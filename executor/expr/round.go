package expr

import (
	"math"
	"math/bits"

	"github.com/scree-db/scree/codec/column"
)

// rounding is the 64-bit fast path of decimal rounding (narrow decimals). It applies to values that fit in an int64, as nearly all
// do regardless of their declared precision, if the number of digits is constant.
type rounding struct {
	unit, inverse uint64    // the number to divide by, and 2^64 / unit
	add           [2]uint64 // bias added to the magnitude first, for positive and for negative numbers
	factor        int64     // scales the quotient to the result's scale
	limit         uint64    // upper bound of the quotient
}

// roundMode is a rounding direction.
type roundMode uint8

const (
	toZero roundMode = iota
	toNearest
	toFloor
	toCeiling
)

// newRounding returns a division by unit, which is at least 2.
func newRounding(unit uint64, mode roundMode) *rounding {
	r := &rounding{unit: unit, inverse: math.MaxUint64 / unit, factor: 1, limit: math.MaxInt64}
	switch mode {
	case toNearest:
		r.add = [2]uint64{unit / 2, unit / 2}
	case toFloor:
		r.add[1] = unit - 1
	case toCeiling:
		r.add[0] = unit - 1
	}
	return r
}

// bindRounding binds a function that rounds its first argument to the number of fraction digits in an optional second argument, by
// default 0. row is the general implementation for any decimal.
//
//go:noinline
func bindRounding(mode roundMode, row rowFn) func(*frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		if run := bindIntegerQuotient(f, mode); run != nil {
			return run, nil
		}
		digits := 0
		if len(f.nums) > 1 {
			c, ok := f.nums[1].(*constNode)
			if !ok || c.out.null(0) || c.out.kind != column.Int64 || absWord(c.out.int(0)) > column.MaxScale {
				return eachRow(row), nil
			}
			digits = int(c.out.int(0))
		}
		return roundNarrow(f, mode, digits, math.MaxInt64, row), nil
	}
}

// roundNarrow returns a kernel that rounds to the given number of digits in 64-bit arithmetic. It falls back to row for values that
// do not fit in 64 bits, or whose result exceeds limit.
func roundNarrow(f *frame, mode roundMode, digits int, limit uint64, row rowFn) kernel {
	dropped, added := scaleOf(f.args[0])-digits, scaleOf(f.expr.FieldType)-digits
	if dropped < 1 || dropped > 18 || added < 0 || added > 18 || column.IsUnsigned(f.expr.FieldType) {
		return eachRow(row)
	}
	r := newRounding(uint64(pow10(dropped)), mode)
	r.factor, r.limit = pow10(added), limit/uint64(pow10(added))
	return func(f *frame, rows rowset) error {
		for k := range rows.len() {
			i := rows.at(k)
			x, fits := f.a[0].word(i)
			if z, ok := r.round(x); fits && ok {
				f.out.setWord(i, z)
			} else if err := row(f, i); err != nil {
				return err
			}
		}
		return nil
	}
}

// round divides by multiplying with the reciprocal, which yields the quotient or one less, and then corrects it. A division
// instruction takes ten times as long. ok is false if the result exceeds the limit.
func (r *rounding) round(x int64) (_ int64, ok bool) {
	sign := x >> 63
	magnitude := uint64((x^sign)-sign) + r.add[sign&1]
	q, _ := bits.Mul64(magnitude, r.inverse)
	if magnitude-q*r.unit >= r.unit {
		q++
	}
	return (int64(q)*r.factor ^ sign) - sign, q <= r.limit
}
