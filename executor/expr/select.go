package expr

import (
	"bytes"
	"cmp"
	"math"

	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/internal/simd"
)

func (c *compareNode) selector() selectFn { return c.sel }

// bindSelect finds the direct way for a comparison of a column with a constant, or nil. NULL constants have none.
func bindSelect(c *compareNode) selectFn {
	if r := cmp.Or(c.wordRange(), c.widenedRange()); r != nil {
		return r.selector()
	}
	switch col, con, op := c.sides(); {
	case col == nil:
		return selectPairs(c)
	case col.kind == column.Float64:
		return selectReals(col, con.out.f64[0], op)
	case col.kind == column.Decimal128:
		x, exact := floorAt(con.out.dec(0), scaleOf(col.ft))
		if y, fits := column.Coef128(x); exact && fits {
			return select128(col, y, op)
		}
	case col.kind == column.Bytes && evalType(col.ft) == etString:
		return selectStrings(&c.frame, col, con.out.str(0), op)
	}
	return nil
}

// withConstant splits a comparison into a node of type N on the left and a constant that is not NULL. left is nil if it is not of
// that form.
func (c *compareNode) withConstant[N node]() (left N, con *constNode, op compareOp) {
	a, b, op := c.nums[0], c.nums[1], c.op
	if !varies(a) {
		a, b, op = b, a, op.flip()
	}
	if con, _ = b.(*constNode); con != nil && !con.out.null(0) {
		left, _ = a.(N)
	}
	return left, con, op
}

// sides splits a comparison into column and constant, the column on the left; col is nil if it is not of that form.
func (c *compareNode) sides() (col *columnNode, con *constNode, op compareOp) {
	return c.withConstant[*columnNode]()
}

// wordRange is the range of a column of words that is compared with a constant, or nil.
func (c *compareNode) wordRange() *rangeNode {
	if col, con, op := c.sides(); col != nil && isWord(col.kind) {
		return rangeOf(col, con, op)
	}
	return nil
}

// widenedRange is the range of an integer column that is cast to a decimal without loss, and compared with a constant, or nil.
func (c *compareNode) widenedRange() *rangeNode {
	cast, con, op := c.withConstant[*callNode]()
	if cast == nil || cast.expr.Sig != tipb.ScalarFuncSig_CastIntAsDecimal {
		return nil
	}
	col, ok := cast.nums[0].(*columnNode)
	if !ok || col.ft.Tp != column.TypeLongLong {
		return nil
	}
	digits := len("9223372036854775807")
	if col.kind == column.Uint64 {
		digits++
	}
	if column.Precision(cast.ft)-scaleOf(cast.ft) < digits || col.kind == column.Int64 && column.IsUnsigned(cast.ft) {
		return nil
	}
	return rangeOf(col, con, op)
}

// rangeNode is a condition on a column of words (integers, times, durations, short decimals): lo <= x <= hi, or not so.
//
// All of <, <=, =, >=, >, <> with a constant become such a range, and an AND of ranges over one column becomes one range.
// It serves selection only; as a node it is the column. One unsigned comparison tells membership: x - lo <= hi - lo, wrapping around, for signed and unsigned words alike.
type rangeNode struct {
	*columnNode
	lo, hi uint64 // inclusive, as ordinals
	empty  bool
	invert bool
}

// rangeOf turns a comparison with a constant into a range.
func rangeOf(col *columnNode, con *constNode, op compareOp) *rangeNode {
	var d value.Decimal
	if evalType(con.ft) == etDecimal {
		d = con.out.dec(0)
	} else {
		d = con.out.intAsDecimal(0)
	}
	x, exact := floorAt(d, scaleOf(col.ft))
	word, fits := column.CoefInt64(x)
	if col.kind == column.Uint64 {
		fits = x == decimal256.FromU64(uint64(word))
	}
	r := &rangeNode{columnNode: col, hi: math.MaxUint64}
	switch at := col.ordinal(word); { // of the greatest word that is not above the constant
	case !fits:
		// The constant lies outside of all values: every row is greater if it is negative, else less.
		r.empty = op.holds(-int64(x.Sign())) == 0
	case op == opEQ || op == opNE:
		r.lo, r.hi, r.empty, r.invert = at, at, !exact, op == opNE
	case op == opLE || op == opLT && !exact:
		r.hi = at
	case op == opGT || op == opGE && !exact:
		r.lo, r.empty = at+1, at == math.MaxUint64
	case op == opLT:
		r.hi, r.empty = at-1, at == 0
	default:
		r.lo = at
	}
	return r
}

// orderFlip is what to XOR the words of a kind with to bring them to unsigned order, and back.
func orderFlip(k column.Kind) uint64 { return uint64(b2i(k != column.Uint64)) << 63 }

// ordinal maps a value of a 64-bit column to an unsigned number with the same order.
func (c *columnNode) ordinal(x int64) uint64 { return uint64(x) ^ orderFlip(c.kind) }

// lowest is the word whose ordinal is lo.
func (r *rangeNode) lowest() int64 { return int64(r.lo ^ orderFlip(r.kind)) }

// floorAt is the greatest coefficient at scale that is not above d. One that exceeds 256 bits saturates, beyond every column.
func floorAt(d value.Decimal, scale int) (_ decimal256.Num, exact bool) {
	if int(d.Scale) <= scale {
		return d.Rescale(scale).Coef, true
	}
	d.Scale -= int32(scale)
	floor := d.Floor()
	return floor.Coef, floor.Cmp(d) == 0
}

func (r *rangeNode) selector() selectFn {
	return func(in *input, dst []int32) ([]int32, error) {
		e, err := in.encoded(r.offset)
		if err != nil {
			return nil, err
		}
		if p, ok := e.(*column.Packed); ok && p.Len() >= in.n {
			return dropNulls(column.NullBits(p), r.choosePacked(p, in.rowset, dst)), nil
		}
		v, err := r.columnNode.eval(in)
		if err != nil {
			return nil, err
		}
		return dropNulls(v.valid, r.choose(v.i64, in.rowset, dst)), nil
	}
}

func (r *rangeNode) choose(x []int64, rows rowset, dst []int32) []int32 {
	if r.empty && !r.invert {
		return dst[:0]
	}
	if r.empty {
		return allRows(rows, dst)
	}
	return simd.SelectRange(dst, batchValues(x, rows), rows.sel, r.lowest(), int64(r.hi-r.lo), r.invert)
}

// batchValues returns the values of the physical rows of a batch. With a selection, a column need only contain the selected rows.
func batchValues[T any](values []T, rows rowset) []T {
	if rows.sel != nil && len(values) < rows.n {
		return values
	}
	return values[:rows.n]
}

// dropNulls removes the rows that are not valid.
func dropNulls(valid []byte, rows []int32) []int32 {
	if valid == nil {
		return rows
	}
	return simd.SelectSetBits(rows, valid, rows)
}

// fuseRanges turns comparisons of words into ranges and joins those over one column.
func fuseRanges(conds []condition) []condition {
	out := conds[:0]
	byColumn := map[int]*rangeNode{}
	for _, c := range conds {
		var r *rangeNode
		if n, ok := c.node.(*compareNode); ok {
			r = n.wordRange()
		}
		if r == nil {
			out = append(out, c)
			continue
		}
		if !r.invert {
			if first := byColumn[r.offset]; first != nil {
				first.lo, first.hi = max(first.lo, r.lo), min(first.hi, r.hi)
				first.empty = first.empty || r.empty || first.lo > first.hi
				continue
			}
			byColumn[r.offset] = r
		}
		out = append(out, newCondition(r))
	}
	return out
}

//go:noinline
func selectReals(col *columnNode, y float64, op compareOp) selectFn {
	return func(in *input, dst []int32) ([]int32, error) {
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		k := 0
		for j := range in.len() {
			i := in.at(j)
			x := v.f64[i]
			dst[k] = int32(i)
			k += int(op.holds(b2i(x > y) - b2i(x < y)))
		}
		return dropNulls(v.valid, dst[:k]), nil
	}
}

//go:noinline
func select128(col *columnNode, y decimal128.Num, op compareOp) selectFn {
	return func(in *input, dst []int32) ([]int32, error) {
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		k := 0
		for j := range in.len() {
			i := in.at(j)
			dst[k] = int32(i)
			k += int(op.holds(int64(v.d128[i].Cmp(y))))
		}
		return dropNulls(v.valid, dst[:k]), nil
	}
}

// stringTest is a condition on one string.
type stringTest func(s []byte) bool

func selectStrings(f *frame, col *columnNode, y []byte, op compareOp) selectFn {
	c, err := f.collator()
	if err != nil {
		return nil
	}
	test := testString(c, y, op)
	if op == opNE && (len(y) == 0 || !c.CaseInsensitive() && c.PadSpace() && len(value.TrimSpaces(y)) == 0) {
		return selectFilled(col, test, isBytewise(c) || !c.CaseInsensitive() && c.PadSpace())
	}
	if op == opEQ {
		return selectFiltered(f.ctx, col, test, false, func() rowFilter { return equalityFilter(c, y) })
	}
	return selectByTest(col, test)
}

// selectFilled is selectByTest for strings that must not be empty. With byLength, no character is ignorable, so their length
// decides unless they end with a space.
//
//go:noinline
func selectFilled(col *columnNode, test stringTest, byLength bool) selectFn {
	byTest := selectByTest(col, test)
	return func(in *input, dst []int32) ([]int32, error) {
		if e, err := in.encoded(col.offset); err != nil || column.IsEncoded(e) {
			return byTest(in, dst)
		}
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		k := 0
		for j := range in.len() { // which ones are empty is chance: counting is faster than a branch
			i := in.at(j)
			dst[k] = int32(i)
			k += int(b2i(v.offs[i] < v.offs[i+1]))
		}
		filled := dst[:0]
		for _, i := range dst[:k] {
			from, to := v.offs[i], v.offs[i+1]
			if !v.null(int(i)) && (byLength && v.data[to-1] != ' ' || test(v.data[from:to])) {
				filled = append(filled, i)
			}
		}
		return filled, nil
	}
}

// testString compares with the constant y. Case-sensitive collations equate equal bytes, but for trailing spaces.
func testString(c value.Collator, y []byte, op compareOp) stringTest {
	switch {
	case isBytewise(c) && op == opEQ:
		return func(x []byte) bool { return string(x) == string(y) }
	case isBytewise(c):
		return func(x []byte) bool { return op.holds(int64(bytes.Compare(x, y))) != 0 }
	case !c.CaseInsensitive() && c.PadSpace() && (op == opEQ || op == opNE):
		y = bytes.TrimRight(y, " ")
		return func(x []byte) bool { return (string(value.TrimSpaces(x)) == string(y)) == (op == opEQ) }
	default:
		text := textbatch.For(c)
		prefix := value.KeyPrefix(value.Compact(c), y, 0, math.MaxUint64, new([]byte))
		return func(x []byte) bool {
			b := text.Bounds(x)
			if order := b2i(b.Low() > prefix) - b2i(b.High() < prefix); order != 0 {
				return op.holds(order) != 0
			}
			if string(x) == string(y) {
				return op&opEQ != 0
			}
			return op.holds(int64(c.Compare(x, y))) != 0
		}
	}
}

// selectByTest selects the rows of a string column that pass a test.
//
//go:noinline
func selectByTest(col *columnNode, test stringTest) selectFn {
	picked := pickedTest{test: test}
	return func(in *input, dst []int32) ([]int32, error) {
		e, err := in.encoded(col.offset)
		if err != nil {
			return nil, err
		}
		switch e := e.(type) {
		case *column.Coded:
			if e.Len() >= in.n {
				return selectCodes(e, func(code int) bool { return test(e.Entry(code)) }, in.rowset, dst), nil
			}
		case *column.Picked:
			if e.Len() >= in.n {
				return picked.choose(e, in.rowset, dst), nil
			}
		}
		v, err := col.eval(in)
		if err != nil {
			return nil, err
		}
		return selectWhere(in.rowset, dst, func(i int) bool { return !v.null(i) && test(v.data[v.offs[i]:v.offs[i+1]]) }), nil
	}
}
