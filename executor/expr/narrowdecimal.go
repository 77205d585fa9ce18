package expr

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// This file implements narrow decimals: speculative 64-bit arithmetic for wide DECIMAL types. By MySQL's rules, price * discount *
// tax has up to 53 digits and needs 256 bits, although actual values have about 12. Sums, differences, products, absolute values
// and comparisons are therefore computed in int64 first, provided that the operands are columns or constants whose values fit, and
// the consumer accepts a 64-bit result. If a value overflows, the batch is computed again at the full width of the type.

// narrowOp is a decimal operation on int64 coefficients.
type narrowOp struct {
	dense     denseInts  // nil for a cast of one integer argument to a decimal
	factors   [2]int64   // scale the arguments to the result's scale
	constants [2][]int64 // constant arguments, scaled and repeated for each row
	scaled    [2][]int64
	gathered  [3][]int64 // for a sparse selection: the gathered arguments and the result
	out       vec
	overflows int
	usage     optimization.Usage
}

// maxOverflows is the number of overflowing batches beyond which the fast path is no longer tried.
const maxOverflows = 4

func newNarrowOp(dense denseInts, factorA, factorB int64) *narrowOp {
	return &narrowOp{dense: dense, factors: [2]int64{factorA, factorB}}
}

// argument returns the scaled coefficients of argument k, for n rows or, if rows is not nil, for the listed rows. ok is false on
// overflow.
func (o *narrowOp) argument(k int, v *vec, n int, rows []int32) (words []int64, ok bool) {
	switch {
	case v.isConst():
		if len(o.constants[k]) < n {
			x := mul64(v.i64[0], o.factors[k])
			if !small(x) {
				return nil, false
			}
			o.constants[k] = slices.Repeat([]int64{int64(x.LowBits())}, n)
		}
		return o.constants[k][:n], true
	case rows != nil:
		o.gathered[k] = resize(o.gathered[k], n)
		for i, r := range rows {
			o.gathered[k][i] = v.i64[r]
		}
		return scaleWords(o.gathered[k], o.factors[k], &o.scaled[k])
	}
	return scaleWords(v.i64[:n], o.factors[k], &o.scaled[k])
}

// run computes the result. ok is false on overflow. If less than a quarter of the rows are selected, it gathers them first.
func (o *narrowOp) run(args []*vec, rows rowset) (ok bool) {
	n, few := rows.n, []int32(nil)
	if rows.sel != nil && len(rows.sel)*4 < rows.n {
		n, few = len(rows.sel), rows.sel
	}
	var words [2][]int64
	for k, v := range args {
		if words[k], ok = o.argument(k, v, n, few); !ok {
			return false
		}
	}
	o.out.reset(column.Decimal64, rows.n)
	result := o.out.i64
	if few != nil {
		o.gathered[2] = resize(o.gathered[2], n)
		result = o.gathered[2]
	}
	if o.dense == nil {
		copy(result, words[0])
	} else if o.dense(result, words[0], words[1]) {
		return false
	}
	for i, r := range few {
		o.out.i64[r] = result[i]
	}
	return true
}

// evalNarrow evaluates a decimal node to a Decimal64 result, regardless of its type. If ok is false, the node does not qualify or a
// value overflowed, and the caller must use eval. The arithmetic neither fails nor warns, so it is safe to repeat.
func evalNarrow(n node, in *input) (v *vec, ok bool, err error) {
	switch n := n.(type) {
	case *columnNode:
		return n.evalNarrow(in)
	case *constNode:
		return n.narrowed()
	case *callNode:
		return n.evalNarrow(in)
	}
	return nil, false, nil
}

// narrowColumn holds the values of a 128-bit column in 64 bits.
type narrowColumn struct {
	vec
	overflows int
}

func (c *columnNode) evalNarrow(in *input) (v *vec, ok bool, err error) {
	if c.kind == column.Decimal128 && c.narrow == nil {
		c.narrow = new(narrowColumn)
	}
	if c.kind != column.Decimal64 && (c.narrow == nil || c.narrow.overflows > maxOverflows || in.sparse()) {
		return nil, false, nil
	}
	if v, err = c.eval(in); err != nil || c.kind == column.Decimal64 {
		return v, err == nil, err
	}
	out, lost := c.narrow, int64(0)
	out.reset(column.Decimal64, in.n)
	out.scale, out.valid = v.scale, v.valid
	for i, x := range v.d128[:in.n] {
		out.i64[i] = int64(x.LowBits())
		lost |= x.HighBits() ^ int64(x.LowBits())>>63
	}
	if lost != 0 {
		out.overflows++
	}
	return &out.vec, lost == 0, nil
}

// narrowed returns a decimal constant as a Decimal64. ok is false if it is NULL or does not fit.
func (c *constNode) narrowed() (v *vec, ok bool, err error) {
	if c.out.kind == column.Decimal64 {
		return &c.out, !c.out.null(0), nil
	}
	if c.narrow == nil {
		c.narrow = &vec{}
		if x, fits := c.out.word(0); fits && !c.out.null(0) && evalType(c.ft) == etDecimal {
			*c.narrow = vec{kind: column.Decimal64, scale: c.out.scale, i64: []int64{x}}
		}
	}
	return c.narrow, len(c.narrow.i64) > 0, nil
}

func (c *callNode) evalNarrow(in *input) (v *vec, ok bool, err error) {
	o := c.words
	if o == nil || o.overflows > maxOverflows {
		return nil, false, nil
	}
	for k, arg := range c.nums {
		if integer, isColumn := arg.(*columnNode); isColumn && o.dense == nil {
			c.a[k], err = integer.eval(in)
			ok = true
		} else {
			c.a[k], ok, err = evalNarrow(arg, in)
		}
		if !ok || err != nil {
			return nil, false, err
		}
	}
	if !o.run(c.a, in.rowset) {
		if c.kind != column.Decimal64 { // a Decimal64 result has no wider path: the overflow is an error
			o.overflows++
		}
		return nil, false, nil
	}
	o.usage.Record(optimization.NarrowDecimals)
	o.out.scale = c.res.scale
	for _, arg := range c.a { // constants are never NULL here
		o.out.copyNulls(arg, in.n)
	}
	return &o.out, true, nil
}

// bindAbsDecimal adds a narrow form to ABS.
func bindAbsDecimal(f *frame) (kernel, error) {
	if scaleOf(f.args[0]) == scaleOf(f.expr.FieldType) && f.ctx.Enabled(optimization.NarrowDecimals) {
		f.words = newNarrowOp(denseAbs, 1, 1)
	}
	return eachRow(absDecimalRow), nil
}

func denseAbs(out, a, _ []int64) (overflow bool) {
	signs := int64(0)
	out = out[:len(a)]
	for i, x := range a {
		out[i] = max(x, -x)
		signs |= out[i]
	}
	return signs < 0
}

// bindNarrow adds a narrow form to a comparison of decimals that differ in scale or have more than 64 bits.
func (c *compareNode) bindNarrow() {
	a, b := c.args[0], c.args[1]
	scale := max(scaleOf(a), scaleOf(b))
	if evalType(a) != etDecimal || compareAsInts(a, b) || scale-min(scaleOf(a), scaleOf(b)) > 18 ||
		!c.ctx.Enabled(optimization.NarrowDecimals) {
		return
	}
	c.words = newNarrowOp(func(out, x, y []int64) (overflow bool) {
		denseCompareInts(c.op, 1<<63, x, y, out)
		return false
	}, pow10(scale-scaleOf(a)), pow10(scale-scaleOf(b)))
}
