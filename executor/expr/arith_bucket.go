package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// This file divides integers by a constant, as the buckets of histograms and time series do: x DIV 60, x - x % 60, FLOOR(x / 60).

// constantDivisor returns the value of n if it is a constant whole number from 2 to the greatest signed integer.
func constantDivisor(n node) (_ uint64, ok bool) {
	c, ok := n.(*constNode)
	if !ok || c.out.null(0) || c.out.scale > 18 {
		return 0, false
	}
	x, ok := c.out.coefficient(0)
	unit := pow10(c.out.scale)
	return uint64(x / unit), ok && x%unit == 0 && x/unit >= 2
}

// bindDivideInts binds DIV, or % if remainder is set. row is the general implementation.
//
//go:noinline
func bindDivideInts(row rowFn, remainder bool) func(*frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		d, ok := constantDivisor(f.nums[1])
		if !ok || column.KindOf(f.args[0]) != column.Int64 || column.KindOf(f.expr.FieldType) != column.Int64 {
			return eachRow(row), nil
		}
		r := newRounding(d, toZero)
		if !remainder {
			return r.divideRows, nil
		}
		return func(f *frame, rows rowset) error {
			for k := range rows.len() {
				i := rows.at(k)
				x := f.a[0].int(i)
				q, _ := r.round(x)
				f.out.i64[i] = x - q*int64(d)
			}
			return nil
		}, nil
	}
}

// divideRows is the kernel that divides a signed integer. The quotient cannot overflow.
func (r *rounding) divideRows(f *frame, rows rowset) error {
	a, out := f.a[0], f.out
	for k := range rows.len() {
		i := rows.at(k)
		q, _ := r.round(a.int(i))
		out.setWord(i, q)
	}
	return nil
}

// bindIntegerQuotient fuses the rounding of x / d to a whole number with the division, for an integer x and a constant d (narrow
// decimals). It makes x the argument of the call. It returns nil if the call is of another form.
//
// The decimal quotient is itself rounded. That changes nothing if 2d is less than the reciprocal of its last digit: the fraction
// of x / d then differs from 0, 1/2 and 1 by more than that digit, or not at all.
func bindIntegerQuotient(f *frame, mode roundMode) kernel {
	division := callOf(f.nums[0], tipb.ScalarFuncSig_DivideDecimal)
	if division == nil || len(f.nums) > 1 || scaleOf(f.expr.FieldType) != 0 || column.IsUnsigned(f.expr.FieldType) {
		return nil
	}
	cast := callOf(division.nums[0], tipb.ScalarFuncSig_CastIntAsDecimal)
	if cast == nil || cast.words == nil { // it has words if narrow decimals are enabled and it holds every value of a signed integer
		return nil
	}
	x, scale := cast.nums[0], scaleOf(division.ft)
	d, ok := constantDivisor(division.nums[1])
	if !ok || division.ft.Decimal < 0 || d >= uint64(pow10(min(scale, 18)))/2 || column.Precision(division.ft)-scale < intDigits(x) {
		return nil
	}
	optimization.NarrowDecimals.Applied()
	f.nums, f.args = []node{x}, []*tipb.FieldType{x.typ()}
	return newRounding(d, mode).divideRows
}
