package expr

import (
	"bytes"

	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// compareOp is a comparison as the set of orders for which it is true: bit 0 less, bit 1 equal, bit 2 greater.
type compareOp uint8

const (
	opLT compareOp = 1
	opEQ compareOp = 2
	opLE compareOp = 3
	opGT compareOp = 4
	opNE compareOp = 5
	opGE compareOp = 6
)

// holds maps an order (-1, 0, 1) to 0 or 1 without branching.
func (op compareOp) holds(order int64) int64 { return int64(op>>(uint(order+1)&3)) & 1 }

// flip is the operator with its sides exchanged.
func (op compareOp) flip() compareOp { return op&opEQ | op>>2&1 | op&1<<2 }

// compareFunctions has LT ... NullEQ for every evaluation type.
func compareFunctions() functions {
	out := functions{}
	add := func(typ, letter string) {
		spec := letter + letter + ":i"
		for name, op := range map[string]compareOp{"LT": opLT, "LE": opLE, "GT": opGT, "GE": opGE, "EQ": opEQ, "NE": opNE} {
			addNamed(out, name+typ, function{spec: spec, total: letter != "j" && letter != "v", build: op.build})
		}
		addNamed(out, "NullEQ"+typ, function{spec: spec, nulls: true, bind: bindNullEQ})
	}
	for typ, letter := range sigTypes {
		add(typ, letter)
	}
	add("VectorFloat32", "v")
	return out
}

// compareNode is a comparison; beyond what a call does it can select rows directly.
type compareNode struct {
	callNode
	op  compareOp
	sel selectFn // nil: no direct way
}

// build binds the comparison kernel, and the selecting one.
func (op compareOp) build(s *callSite) (_ node, err error) {
	c := &compareNode{op: op}
	c.init(s.ctx, s.fn, s.expr, s.args)
	if c.run, err = bindCompare(&c.frame, op); err != nil {
		return nil, err
	}
	c.sel = bindSelect(c)
	c.bindNarrow()
	return c, nil
}

// eval looks at each entry of an encoded column of strings once.
func (c *compareNode) eval(in *input) (*vec, error) {
	if col, _, _ := c.sides(); col != nil && col.kind == column.Bytes && c.sel != nil {
		if ok, err := c.evalEncoded(in, col, c.sel); ok || err != nil {
			return &c.res, err
		}
	}
	if v, ok, err := c.evalNarrow(in); err != nil {
		return nil, err
	} else if ok {
		v.kind = c.kind
		return v, nil
	}
	return c.callNode.eval(in)
}

// negate turns the comparison into its opposite, of type ft.
func (c *compareNode) negate(ft *tipb.FieldType) {
	run, _ := bindCompare(&c.frame, c.op^7) // only the collation can fail, and build has found it
	c.ft, c.op, c.run = ft, c.op^7, run
	c.sel = bindSelect(c)
}

// orderFn compares row i of two columns.
type orderFn func(a, b *vec, i int) int

// bindCompare picks the loop for the physical types of both sides.
func bindCompare(f *frame, op compareOp) (kernel, error) {
	switch evalType(f.args[0]) {
	case etInt, etTime, etDuration:
		return compareInts(op, column.KindOf(f.args[0]), column.KindOf(f.args[1])), nil
	case etReal:
		return op.compareReals, nil
	}
	if compareAsInts(f.args[0], f.args[1]) {
		return compareInts(op, column.Int64, column.Int64), nil
	}
	if con, ok := f.nums[1].(*constNode); ok && evalType(f.args[0]) == etString && !con.out.null(0) {
		return bindCompareString(f, con.out.str(0), op)
	}
	order, err := bindOrder(f, f.args[0], f.args[1])
	if err != nil {
		return nil, err
	}
	return func(f *frame, rows rowset) error {
		a, b, out := f.a[0], f.a[1], f.out.i64
		for k := range rows.len() {
			i := rows.at(k)
			out[i] = op.holds(int64(order(a, b, i)))
		}
		return nil
	}, nil
}

// bindCompareString compares with the constant y, as a selection does.
func bindCompareString(f *frame, y []byte, op compareOp) (kernel, error) {
	c, err := f.collator()
	if err != nil {
		return nil, err
	}
	test := testString(c, y, op)
	return func(f *frame, rows rowset) error {
		for k := range rows.len() {
			i := rows.at(k)
			f.out.i64[i] = b2i(test(f.a[0].str(i)))
		}
		return nil
	}, nil
}

// compareAsInts reports whether both types are 64-bit decimals of one scale, whose coefficients compare like signed integers.
func compareAsInts(a, b *tipb.FieldType) bool {
	return column.KindOf(a) == column.Decimal64 && column.KindOf(b) == column.Decimal64 && scaleOf(a) == scaleOf(b)
}

// compareInts compares integers of equal or mixed sign. A signed column is brought to unsigned order by flipping the
// top bit; of mixed signs the signed side, if negative, is less.
//
//go:noinline
func compareInts(op compareOp, ka, kb column.Kind) kernel {
	flip := orderFlip(ka)
	if flip != orderFlip(kb) {
		return op.compareMixedInts
	}
	return func(f *frame, rows rowset) error {
		a, b, out := f.a[0], f.a[1], f.out.i64
		switch {
		case b.isConst() && !a.isConst():
			compareIntsWith(op, flip, a.i64, b.uint(0), rows, out)
		case rows.sel == nil && !a.isConst():
			denseCompareInts(op, flip, a.i64[:rows.n], b.i64[:rows.n], out)
		default:
			for k := range rows.len() {
				i := rows.at(k)
				x, y := a.uint(i)^flip, b.uint(i)^flip
				out[i] = op.holds(b2i(x > y) - b2i(x < y))
			}
		}
		return nil
	}
}

// compareIntsWith compares with a constant, which stands on the right side most of the time.
func compareIntsWith(op compareOp, flip uint64, a []int64, with uint64, rows rowset, out []int64) {
	low, span, invert := op.interval(with ^ flip)
	low ^= flip
	if rows.sel != nil {
		for _, i := range rows.sel {
			out[i] = b2i(uint64(a[i])-low <= span) ^ invert
		}
		return
	}
	a, out = a[:rows.n], out[:rows.n]
	for i, v := range a {
		out[i] = b2i(uint64(v)-low <= span) ^ invert
	}
}

// interval returns the words for which the comparison with y holds, or with invert 1 those for which it does not.
func (op compareOp) interval(y uint64) (low, span uint64, invert int64) {
	if op&opEQ == 0 {
		op, invert = op^7, 1
	}
	switch op {
	case opLE:
		return 0, y, invert
	case opGE:
		return y, ^y, invert
	}
	return y, 0, invert
}

func denseCompareInts(op compareOp, flip uint64, a, b, out []int64) {
	b, out = b[:len(a)], out[:len(a)]
	for i, x := range a {
		x, y := uint64(x)^flip, uint64(b[i])^flip
		out[i] = op.holds(b2i(x > y) - b2i(x < y))
	}
}

func (op compareOp) compareMixedInts(f *frame, rows rowset) error {
	a, b, out := f.a[0], f.a[1], f.out.i64
	for k := range rows.len() {
		i := rows.at(k)
		out[i] = op.holds(int64(orderInts(a, b, i)))
	}
	return nil
}

func (op compareOp) compareReals(f *frame, rows rowset) error {
	a, b, out := f.a[0], f.a[1], f.out.i64
	for k := range rows.len() {
		i := rows.at(k)
		x, y := a.real(i), b.real(i)
		out[i] = op.holds(b2i(x > y) - b2i(x < y))
	}
	return nil
}

// bindOrder picks the row comparison for two arguments of f, of one evaluation type.
func bindOrder(f *frame, a, b *tipb.FieldType) (orderFn, error) {
	switch evalType(a) {
	case etReal:
		return orderReals, nil
	case etDecimal:
		return bindOrderDecimals(a, b), nil
	case etString:
		return bindOrderStrings(f)
	case etJSON:
		return func(x, y *vec, i int) int { return compareJSON(x.str(i), y.str(i)) }, nil
	case etVector:
		return func(x, y *vec, i int) int { return compareVectors(x.str(i), y.str(i)) }, nil
	default:
		return orderInts, nil
	}
}

func orderInts(a, b *vec, i int) int {
	na, nb := a.negInt(i), b.negInt(i)
	if na != nb {
		return int(b2i(nb) - b2i(na))
	}
	x, y := a.uint(i), b.uint(i)
	return int(b2i(x > y) - b2i(x < y))
}

func orderReals(a, b *vec, i int) int {
	x, y := a.real(i), b.real(i)
	return int(b2i(x > y) - b2i(x < y))
}

// bindOrderDecimals compares coefficients directly where scales are equal, else products with powers of ten that
// cannot overflow: 64 bits by 10^18 fits in 128.
func bindOrderDecimals(a, b *tipb.FieldType) orderFn {
	ka, kb, sa, sb := column.KindOf(a), column.KindOf(b), scaleOf(a), scaleOf(b)
	switch {
	case ka == column.Decimal64 && kb == column.Decimal64 && sa == sb:
		return func(x, y *vec, i int) int {
			p, q := x.int(i), y.int(i)
			return int(b2i(p > q) - b2i(p < q))
		}
	case ka == column.Decimal64 && kb == column.Decimal64 && max(sa, sb)-min(sa, sb) <= 18:
		fa, fb := pow10(max(sb-sa, 0)), pow10(max(sa-sb, 0))
		return func(x, y *vec, i int) int {
			return mul64(x.int(i), fa).Cmp(mul64(y.int(i), fb))
		}
	case ka == column.Decimal128 && kb == column.Decimal128 && sa == sb:
		return func(x, y *vec, i int) int { return x.d128[i&x.mask].Cmp(y.d128[i&y.mask]) }
	case sa == sb:
		return func(x, y *vec, i int) int { return cmp256(x.wide(i), y.wide(i)) }
	case max(sa, sb)-min(sa, sb) > 18:
		return orderDecimals
	}
	fa, fb := pow10(max(sb-sa, 0)), pow10(max(sa-sb, 0))
	return func(x, y *vec, i int) int {
		p, okP := x.word(i)
		q, okQ := y.word(i)
		switch {
		case okP && okQ: // as values of wide types mostly do
			return mul64(p, fa).Cmp(mul64(q, fb))
		case okP && sa < sb && y.kind == column.Decimal128: // only the side that is multiplied has to be a word
			return mul64(p, fa).Cmp(y.d128[i&y.mask])
		case okQ && sb < sa && x.kind == column.Decimal128:
			return x.d128[i&x.mask].Cmp(mul64(q, fb))
		}
		return orderDecimals(x, y, i)
	}
}

func orderDecimals(a, b *vec, i int) int { return a.dec(i).Cmp(b.dec(i)) }

// cmp256 is faster than decimal256.Num.Cmp, which may compare twice.
func cmp256(a, b decimal256.Num) int {
	x, y := a.Array(), b.Array()
	x[3], y[3] = x[3]^1<<63, y[3]^1<<63
	for k := 3; k >= 0; k-- {
		if x[k] != y[k] {
			return int(b2i(x[k] > y[k]) - b2i(x[k] < y[k]))
		}
	}
	return 0
}

// collator is the collation that a function works by: the one its result type names, as TiDB sends it; where that is
// empty, the first argument with one.
func (f *frame) collator() (value.Collator, error) { return value.CollatorByID(f.collation()) }

func (f *frame) collation() int32 {
	id := f.expr.FieldType.Collate
	for _, a := range f.args {
		if id == 0 && evalType(a) == etString {
			id = a.Collate
		}
	}
	return id
}

// isBytewise reports whether a collation orders and equates strings as bytes.
func isBytewise(c value.Collator) bool { return c.KeyIsIdentity() && !c.PadSpace() }

func bindOrderStrings(f *frame) (orderFn, error) {
	c, err := f.collator()
	if err != nil {
		return nil, err
	}
	if isBytewise(c) {
		return func(x, y *vec, i int) int { return bytes.Compare(x.str(i), y.str(i)) }, nil
	}
	return func(x, y *vec, i int) int { return c.Compare(x.str(i), y.str(i)) }, nil
}

// bindNullEQ is <=>: never NULL, and true for two NULLs.
func bindNullEQ(f *frame) (kernel, error) {
	order, err := bindOrder(f, f.args[0], f.args[1])
	if err != nil {
		return nil, err
	}
	return eachRow(func(f *frame, i int) error {
		a, b := f.a[0], f.a[1]
		na, nb := a.null(i), b.null(i)
		f.out.setBool(i, na && nb || !na && !nb && order(a, b, i) == 0)
		return nil
	}), nil
}

// collationBinary is MySQL's id of the collation of byte strings.
const collationBinary = 63

func abs32(x int32) int32 { return max(x, -x) }
