package expr

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// By MySQL's rules a price times a discount times a tax is a number of up to 53 digits, for which there are 256 bits. In fact it has 12. So sums,
// differences and products of decimals are computed in words of 64 bits first, if the receiver takes them, and in as many bits as the type
// asks for where one does not fit.

// wordOp computes words from words of equal scale.
type wordOp struct {
	dense   denseInts  // nil: there is one argument, an integer, which becomes a decimal
	factors [2]int64   // that bring the arguments to the result's scale
	spread  [2][]int64 // constants, brought to it and repeated
	scaled  [2][]int64
	picked  [3][]int64 // of few rows: the arguments, and the result
	out     vec
	misses  int
	usage   optimization.Usage
}

// missesMax is after how many batches with a value that did not fit no more are tried.
const missesMax = 4

func newWordOp(dense denseInts, factorA, factorB int64) *wordOp {
	return &wordOp{dense: dense, factors: [2]int64{factorA, factorB}}
}

// argument is the words of an argument for n rows, or for the listed ones alone; ok is false on overflow.
func (o *wordOp) argument(k int, v *vec, n int, rows []int32) (words []int64, ok bool) {
	switch {
	case v.isConst():
		if len(o.spread[k]) < n {
			x := mul64(v.i64[0], o.factors[k])
			if !small(x) {
				return nil, false
			}
			o.spread[k] = slices.Repeat([]int64{int64(x.LowBits())}, n)
		}
		return o.spread[k][:n], true
	case rows != nil:
		o.picked[k] = resize(o.picked[k], n)
		for i, r := range rows {
			o.picked[k][i] = v.i64[r]
		}
		return scaleWords(o.picked[k], o.factors[k], &o.scaled[k])
	}
	return scaleWords(v.i64[:n], o.factors[k], &o.scaled[k])
}

// run computes the result; ok is false on overflow. Where few rows count they are taken together.
func (o *wordOp) run(args []*vec, rows rowset) (ok bool) {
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
		o.picked[2] = resize(o.picked[2], n)
		result = o.picked[2]
	}
	if o.dense == nil {
		copy(result, words[0])
	} else if o.dense(words[0], words[1], result) != 0 {
		return false
	}
	for i, r := range few {
		o.out.i64[r] = result[i]
	}
	return true
}

// evalWords evaluates a node of decimals to a result of kind Decimal64, whatever its type. ok is false where that is not possible, or
// not known to be: eval is to be asked then. Nothing that it computes can fail or warn, so that it may be computed again.
func evalWords(n node, in *input) (v *vec, ok bool, err error) {
	switch n := n.(type) {
	case *columnNode:
		if n.kind != column.Decimal64 {
			return nil, false, nil
		}
		v, err = n.eval(in)
		return v, err == nil, err
	case *constNode:
		return n.word()
	case *callNode:
		return n.evalWords(in)
	}
	return nil, false, nil
}

// word is a constant decimal in one word.
func (c *constNode) word() (v *vec, ok bool, err error) {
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

func (c *callNode) evalWords(in *input) (v *vec, ok bool, err error) {
	o := c.words
	if o == nil || o.misses > missesMax {
		return nil, false, nil
	}
	for k, arg := range c.nums {
		if integer, isColumn := arg.(*columnNode); isColumn && o.dense == nil {
			c.a[k], err = integer.eval(in)
			ok = true
		} else {
			c.a[k], ok, err = evalWords(arg, in)
		}
		if !ok || err != nil {
			return nil, false, err
		}
	}
	if !o.run(c.a, in.rowset) {
		if c.kind != column.Decimal64 { // else there is but this way, or an error
			o.misses++
		}
		return nil, false, nil
	}
	o.usage.Record(optimization.NarrowDecimals)
	o.out.scale = c.res.scale
	o.out.valid = c.a[0].valid
	if len(c.a) > 1 {
		o.unite(c.a[0].valid, c.a[1].valid)
	}
	return &o.out, true, nil
}

// unite makes the result NULL where an argument is. Constants are not.
func (o *wordOp) unite(a, b []byte) {
	switch {
	case a == nil:
		o.out.valid = b
	case b == nil:
		o.out.valid = a
	default:
		o.out.bits = append(o.out.bits[:0], a[:min(len(a), len(b))]...)
		for i := range o.out.bits {
			o.out.bits[i] &= b[i]
		}
		o.out.valid = o.out.bits
	}
}
