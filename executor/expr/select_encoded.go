package expr

import (
	"errors"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// This file holds selection kernels for encoded execution: predicates that run on encoded columns without decoding them. A
// comparison with a constant translates the constant to the domain of the codes.

// choosePacked is rangeNode.choose for a frame-of-reference packed column. It compares the packed offsets directly.
func (r *rangeNode) choosePacked(p *column.Packed, rows rowset, dst []int32) []int32 {
	low, high, some := r.packedBounds(p)
	greatest := uint64(1)<<(8*p.Width) - 1
	switch {
	case !some || low == 0 && high == greatest:
		if some == r.invert {
			return dst[:0]
		}
		return allRows(rows, dst)
	case p.Width == 1:
		return chooseNumbers(p.Numbers, uint8(low), uint8(high-low), r.invert, rows, dst)
	case p.Width == 2:
		return chooseNumbers(arrow.Uint16Traits.CastFromBytes(p.Numbers), uint16(low), uint16(high-low), r.invert, rows, dst)
	}
	return chooseNumbers(arrow.Uint32Traits.CastFromBytes(p.Numbers), uint32(low), uint32(high-low), r.invert, rows, dst)
}

// packedBounds returns the least and the greatest packed offset whose value is in the range. some is false if there is none.
func (r *rangeNode) packedBounds(p *column.Packed) (low, high uint64, some bool) {
	base, from, to := r.ordinal(int64(p.Base)), r.lo, r.hi
	if r.empty || to < base || to < from {
		return 0, 0, false
	}
	if from > base {
		low = (from-base-1)>>p.Shift + 1
	}
	high = min((to-base)>>p.Shift, 1<<(8*p.Width)-1)
	return low, high, low <= high
}

func allRows(rows rowset, dst []int32) []int32 {
	if rows.sel != nil {
		return append(dst[:0], rows.sel...)
	}
	dst = dst[:rows.n]
	for i := range dst {
		dst[i] = int32(i)
	}
	return dst
}

// chooseNumbers selects the rows whose numbers are in [low, low+width], or with invert the other rows.
func chooseNumbers[T simd.Narrow](numbers []T, low, width T, invert bool, rows rowset, dst []int32) []int32 {
	return simd.SelectRange(dst, batchValues(numbers, rows), rows.sel, low, width, invert)
}

// selectCodes selects the rows of a dictionary-encoded column. It calls test once for each dictionary entry.
func selectCodes(c *column.Coded, test func(code int) bool, rows rowset, dst []int32) []int32 {
	var passed simd.CodeSet
	none, all := true, true
	for code := range c.Entries() {
		ok := test(code)
		if ok {
			passed.Add(byte(code))
		}
		none, all = none && !ok, all && ok
	}
	switch {
	case none:
		return dst[:0]
	case all:
		return dropNulls(column.NullBits(c), allRows(rows, dst))
	}
	return dropNulls(column.NullBits(c), simd.SelectCodes(dst, batchValues(c.Codes, rows), rows.sel, &passed))
}

// pickedTest evaluates a predicate on late-materialized join output (column.Picked) without copying the strings. It tests each
// source row at most once, on first use, and caches the result until the source column changes.
type pickedTest struct {
	test    stringTest
	source  column.SourceKey
	strings func(row int) []byte // accessor of source
	results []testResult         // one for each source row
}

type testResult uint8

const (
	untested testResult = iota
	failed
	passed
)

// choose selects the rows that pass.
func (t *pickedTest) choose(p *column.Picked, rows rowset, dst []int32) []int32 {
	of, from := p.Source()
	if !t.source.Matches(p) {
		t.source, t.strings = p.SourceKey(), stringsOf(of)
		t.results = resize(t.results, of.Len())
		clear(t.results)
	}
	k := 0
	for j := range rows.len() {
		i := rows.at(j)
		r := from[i]
		if r < 0 {
			continue
		}
		v := t.results[r]
		if v == untested {
			if v = failed; of.IsValid(int(r)) && t.test(t.strings(int(r))) {
				v = passed
			}
			t.results[r] = v
		}
		dst[k] = int32(i)
		k += int(b2i(v == passed))
	}
	return dst[:k]
}

// stringsOf returns a function that reads the string in a row of a.
func stringsOf(a arrow.Array) func(row int) []byte {
	if c, ok := a.(*column.Coded); ok {
		return func(row int) []byte { return c.Entry(int(c.Codes[row])) }
	}
	return column.Plain(a, nil, nil).(*array.Binary).Value
}

// evalEncoded computes a predicate on an encoded string column as a boolean result, from the rows that the selection kernel sel
// returns. ok is false if the column is not encoded.
func (c *callNode) evalEncoded(in *input, col *columnNode, sel selectFn) (ok bool, err error) {
	e, err := in.encoded(col.offset)
	if e == nil || err != nil || e.Len() < in.n {
		return false, err
	}
	c.live = resize(c.live, in.len())
	rows, err := sel(in, c.live)
	if err != nil {
		return false, err
	}
	c.res.reset(c.kind, in.n)
	clear(c.res.i64)
	markRows(c.res.i64, rows)
	c.res.valid = column.NullBits(e)
	return true, nil
}

// choosePacked tests a frame-of-reference packed column against the bitmap of an IN list, without decoding it.
func (d *denseMembers) choosePacked(p *column.Packed, invert bool, rows rowset, dst []int32) []int32 {
	offset := p.Base - uint64(d.low)
	switch p.Width {
	case 1:
		return chooseMembers(d, p.Numbers, offset, p.Shift, invert, rows, dst)
	case 2:
		return chooseMembers(d, arrow.Uint16Traits.CastFromBytes(p.Numbers), offset, p.Shift, invert, rows, dst)
	}
	return chooseMembers(d, arrow.Uint32Traits.CastFromBytes(p.Numbers), offset, p.Shift, invert, rows, dst)
}

// chooseMembers selects the rows whose bit at offset + number<<shift is set, or with invert the other rows.
func chooseMembers[T simd.Integer](
	d *denseMembers, numbers []T, offset uint64, shift int, invert bool, rows rowset, dst []int32,
) []int32 {
	set := simd.Members{Bits: d.bits, Span: d.span}
	return simd.SelectMembers(dst, batchValues(numbers, rows), rows.sel, set, offset, shift, invert)
}

// selectPairs returns a selection kernel for a comparison of two columns. They must be integers, times or durations of the same
// signedness, or 64-bit decimals of the same scale; otherwise it returns nil. If both columns are packed in 2 bytes, the kernel
// does not decode them.
func selectPairs(c *compareNode) selectFn {
	left, okL := c.nums[0].(*columnNode)
	right, okR := c.nums[1].(*columnNode)
	if !okL || !okR || left.kind != right.kind {
		return nil
	}
	if left.kind != column.Int64 && left.kind != column.Uint64 && !compareAsInts(left.ft, right.ft) {
		return nil
	}
	flip := orderFlip(left.kind)
	return func(in *input, dst []int32) ([]int32, error) {
		a, errA := in.encoded(left.offset)
		b, errB := in.encoded(right.offset)
		if err := errors.Join(errA, errB); err != nil {
			return nil, err
		}
		p, okP := a.(*column.Packed)
		q, okQ := b.(*column.Packed)
		if okP && okQ && p.Width == 2 && q.Width == 2 && p.Len() >= in.n && q.Len() >= in.n { // typical of dates
			rows := choosePackedPairs(p, q, flip, c.op, in.rowset, dst)
			return dropNulls(column.NullBits(q), dropNulls(column.NullBits(p), rows)), nil
		}
		v, err := left.eval(in)
		if err != nil {
			return nil, err
		}
		w, err := right.eval(in)
		if err != nil {
			return nil, err
		}
		rows := choosePairs(v.i64, w.i64, [2]uint64{}, [2]int{}, flip, c.op, in.rowset, dst)
		return dropNulls(w.valid, dropNulls(v.valid, rows)), nil
	}
}

// choosePackedPairs is choosePairs for two columns that are packed in 2 bytes. If their values are multiples of the same step from
// a common origin, the comparison is a range test on the difference of the packed numbers.
func choosePackedPairs(p, q *column.Packed, flip uint64, op compareOp, rows rowset, dst []int32) []int32 {
	x, y := arrow.Uint16Traits.CastFromBytes(p.Numbers)[:rows.n], arrow.Uint16Traits.CastFromBytes(q.Numbers)[:rows.n]
	left, right := p.Base^flip, q.Base^flip
	distance := max(left, right) - min(left, right)
	if p.Shift != q.Shift || distance&(1<<p.Shift-1) != 0 {
		return choosePairs(x, y, [2]uint64{p.Base, q.Base}, [2]int{p.Shift, q.Shift}, flip, op, rows, dst)
	}
	// equal is the value of x-y in rows with equal values. All distances beyond the range of x-y have the same effect.
	equal := uint32(min(distance>>p.Shift, math.MaxUint16+1))
	if right < left {
		equal = -equal
	}
	switch op {
	case opEQ, opNE:
		return simd.SelectDifference(dst, x, y, rows.sel, equal, 0, op == opNE)
	case opGE, opLT:
		return simd.SelectDifference(dst, x, y, rows.sel, equal, math.MaxInt32, op == opLT)
	}
	return simd.SelectDifference(dst, x, y, rows.sel, equal+1, math.MaxInt32, op == opLE)
}

// choosePairs selects the rows for which op holds between x and y. Each value is computed as base + number<<shift.
func choosePairs[T uint16 | int64](
	x, y []T, bases [2]uint64, shifts [2]int, flip uint64, op compareOp, rows rowset, dst []int32,
) []int32 {
	k := 0
	if rows.sel == nil {
		x, y, dst = x[:rows.n], y[:rows.n], dst[:rows.n]
		for i := range x {
			a, b := (bases[0]+uint64(x[i])<<(shifts[0]&63))^flip, (bases[1]+uint64(y[i])<<(shifts[1]&63))^flip
			dst[k] = int32(i)
			k += int(op.holds(b2i(a > b) - b2i(a < b)))
		}
		return dst[:k]
	}
	for _, i := range rows.sel {
		a, b := (bases[0]+uint64(x[i])<<(shifts[0]&63))^flip, (bases[1]+uint64(y[i])<<(shifts[1]&63))^flip
		dst[k] = i
		k += int(op.holds(b2i(a > b) - b2i(a < b)))
	}
	return dst[:k]
}
