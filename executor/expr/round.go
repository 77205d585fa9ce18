package expr

import (
	"math"
	"math/bits"

	"github.com/scree-db/scree/codec/column"
)

// rounding drops the last digits of decimals that fit in a word, as nearly all do, whatever their type has room for.
type rounding struct {
	unit, inverse uint64    // the power of ten that is dropped, and 2^64 divided by it
	add           [2]uint64 // to the magnitude before, of positive and of negative numbers
	factor        int64     // that brings what is left to the result's scale
	limit         uint64    // of the result's magnitude
}

// roundMode is where a number goes that lies between two others.
type roundMode uint8

const (
	toZero roundMode = iota
	toNearest
	toFloor
	toCeiling
)

// bindRounding is for functions that round their first argument to the digits that a second one says, or to none. row is the same for any decimal.
func bindRounding(mode roundMode, row rowFn) func(*frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		digits := 0
		if len(f.nums) > 1 {
			c, ok := f.nums[1].(*constNode)
			if !ok || c.out.null(0) || c.out.kind != column.Int64 || absWord(c.out.int(0)) > column.MaxScale {
				return eachRow(row), nil
			}
			digits = int(c.out.int(0))
		}
		return roundWords(f, mode, digits, math.MaxInt64, row), nil
	}
}

// roundWords rounds to so many digits, and leaves to row what is no word, or is beyond a limit after that.
func roundWords(f *frame, mode roundMode, digits int, limit uint64, row rowFn) kernel {
	dropped, added := scaleOf(f.args[0])-digits, scaleOf(f.expr.FieldType)-digits
	if dropped < 1 || dropped > 18 || added < 0 || added > 18 || column.IsUnsigned(f.expr.FieldType) {
		return eachRow(row)
	}
	unit := uint64(pow10(dropped))
	r := &rounding{unit: unit, inverse: math.MaxUint64 / unit, factor: pow10(added), limit: limit / uint64(pow10(added))}
	switch mode {
	case toNearest:
		r.add = [2]uint64{unit / 2, unit / 2}
	case toFloor:
		r.add[1] = unit - 1
	case toCeiling:
		r.add[0] = unit - 1
	}
	return func(f *frame, rows rowset) error {
		for k := range rows.len() {
			i := rows.at(k)
			x, isWord := f.a[0].word(i)
			if z, ok := r.of(x); isWord && ok {
				f.out.setWord(i, z)
			} else if err := row(f, i); err != nil {
				return err
			}
		}
		return nil
	}
}

// of multiplies by the inverse, which gives the quotient or one less: a division takes ten times as long.
func (r *rounding) of(x int64) (_ int64, ok bool) {
	sign := x >> 63
	magnitude := uint64((x^sign)-sign) + r.add[sign&1]
	q, _ := bits.Mul64(magnitude, r.inverse)
	if magnitude-q*r.unit >= r.unit {
		q++
	}
	return (int64(q)*r.factor ^ sign) - sign, q <= r.limit
}
