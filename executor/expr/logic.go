package expr

import (
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/simd"
)

func logicFunctions() functions {
	out := functions{
		tipb.ScalarFuncSig_LogicalAnd: {spec: "ii:i", build: buildLogic(logicAnd)},
		tipb.ScalarFuncSig_LogicalOr:  {spec: "ii:i", build: buildLogic(logicOr)},
		tipb.ScalarFuncSig_LogicalXor: {spec: "ii:i", total: true, row: func(f *frame, i int) error {
			f.out.setBool(i, (f.a[0].int(i) != 0) != (f.a[1].int(i) != 0))
			return nil
		}},
		tipb.ScalarFuncSig_UnaryMinusInt:     {spec: "i:i", row: unaryMinusInt},
		tipb.ScalarFuncSig_UnaryMinusReal:    {spec: "r:r", total: true, row: unaryMinusReal},
		tipb.ScalarFuncSig_UnaryMinusDecimal: {spec: "d:d", row: unaryMinusDecimal},
	}
	for typ, letter := range map[string]string{"Int": "i", "Real": "r", "Decimal": "d", "JSON": "j"} {
		addNamed(out, "UnaryNot"+typ, function{spec: letter + ":i", row: truthRow(false), build: buildNot})
	}
	addTruthTests(out)
	for typ, letter := range sigTypes {
		addNamed(out, typ+"IsNull", function{spec: letter + ":i", build: buildNullTest})
	}
	return out
}

// buildNot turns the argument into its opposite where it can do that itself, and so stay able to select rows directly.
func buildNot(s *callSite) (node, error) {
	n, ok := s.args[0].(interface{ negate(ft *tipb.FieldType) })
	if ok && column.KindOf(s.args[0].typ()) == column.KindOf(s.expr.FieldType) {
		n.negate(s.expr.FieldType)
		return s.args[0], nil
	}
	return s.plainCall(s.fn, s.args...)
}

// addTruthTests has IS TRUE and IS FALSE, which turn NULL to 0, and the variants that keep it.
func addTruthTests(out functions) {
	for _, typ := range []string{"Int", "Real", "Decimal"} {
		spec := sigTypes[typ] + ":i"
		for name, want := range map[string]bool{"IsTrue": true, "IsFalse": false} {
			addNamed(out, typ+name, function{spec: spec, nulls: true, row: truthRow(want)})
			addNamed(out, typ+name+"WithNull", function{spec: spec, row: truthRow(want)})
		}
	}
}

// truthRow tests whether the argument's truth is as wanted; NULL, where it is seen, is neither.
func truthRow(want bool) rowFn {
	return func(f *frame, i int) error {
		v := f.a[0]
		truth := truthAt(v, i)
		if v.kind == column.Bytes {
			truth = !jsonIsZero(v.str(i))
		}
		f.out.setBool(i, truth == want && !v.null(i))
		return nil
	}
}

func unaryMinusInt(f *frame, i int) error {
	switch abs, negative := f.a[0].magnitude(i); {
	case abs > 1<<63:
		return outOfRange("BIGINT", "-%d", abs)
	case abs == 1<<63 && negative && f.out.kind != column.Uint64:
		return outOfRange("BIGINT", "-(-%d)", abs)
	}
	f.out.i64[i] = -f.a[0].int(i)
	return nil
}

func unaryMinusReal(f *frame, i int) error {
	f.out.f64[i] = -f.a[0].real(i)
	return nil
}

func unaryMinusDecimal(f *frame, i int) error { return f.putDec(i, f.a[0].dec(i).Neg(), true) }

// putDec stores a decimal result, or fails with MySQL's out of range error.
func (f *frame) putDec(i int, d value.Decimal, ok bool) error {
	if !ok || !f.out.setDec(i, d) {
		return outOfRange("DECIMAL", "(%s)", d)
	}
	return nil
}

type logicOp uint8

const (
	logicAnd logicOp = iota
	logicOr
)

// logicNode is AND or OR in three-valued logic. The right side is evaluated only on rows that the left does not decide, so
// that errors there do not arise.
type logicNode struct {
	ft          *tipb.FieldType
	op          logicOp
	left, right node
	out         vec
	rest        []int32
	flags       []uint8 // 1 for each physical row that an OR has selected
	both        bool    // see isHarmless

	// for selection
	conds  [2]condition
	chosen [2][]int32
	tuples func() *tupleSet // of a disjunction, see newTupleSet

	operands int // in the chain of ANDs or ORs that ends here
}

func buildLogic(op logicOp) func(s *callSite) (node, error) {
	return func(s *callSite) (node, error) {
		n := &logicNode{ft: s.expr.FieldType, op: op, left: s.args[0], right: s.args[1]}
		n.both = s.ctx.Enabled(optimization.BranchFreeEvaluation) && isHarmless(n.right)
		n.conds = [2]condition{newCondition(n.left), newCondition(n.right)}
		n.operands = countOperands(n.left, op) + countOperands(n.right, op)
		n.tuples = sync.OnceValue(func() *tupleSet { return newTupleSet(n, s.ctx) })
		return n, nil
	}
}

func (n *logicNode) typ() *tipb.FieldType { return n.ft }

func (n *logicNode) eval(in *input) (*vec, error) {
	if t := n.tuples(); t != nil {
		if ok, err := t.eval(in, &n.out, column.KindOf(n.ft)); ok || err != nil {
			return &n.out, err
		}
	}
	l, err := n.left.eval(in)
	if err != nil {
		return nil, err
	}
	n.out.reset(column.KindOf(n.ft), in.n)
	if n.both && in.sel == nil && l.valid == nil && !l.isConst() {
		r, err := n.right.eval(in)
		if err != nil {
			return nil, err
		}
		if r.valid == nil && !r.isConst() {
			n.combine(l.i64[:in.n], r.i64[:in.n])
			return &n.out, nil
		}
	}
	// decider is the value that decides alone: 0 for AND, 1 for OR.
	decider := b2i(n.op == logicOr)
	n.rest = resize(n.rest, in.len())
	k := 0
	for j := range in.len() {
		i := in.at(j)
		n.out.i64[i] = decider
		n.rest[k] = int32(i)
		k += int(b2i(l.null(i) || b2i(l.int(i) != 0) != decider))
	}
	if k == 0 {
		return &n.out, nil
	}
	r, err := n.right.eval(in.on(n.rest[:k]))
	if err != nil {
		return nil, err
	}
	for _, row := range n.rest[:k] {
		i := int(row)
		switch {
		case !r.null(i) && b2i(r.int(i) != 0) == decider:
		case l.null(i) || r.null(i):
			n.out.setNull(i)
		default:
			n.out.i64[i] = 1 - decider
		}
	}
	return &n.out, nil
}

// isHarmless tells conditions on columns that neither fail nor warn, and cost less than to leave out the rows that need no answer.
func isHarmless(n node) bool {
	switch n := n.(type) {
	case *nullTest:
		return isColumn(n.arg)
	case *compareNode:
		col, _, _ := n.sides()
		return col != nil && n.fn.total && col.kind != column.Bytes
	case *logicNode:
		return n.both && isHarmless(n.left)
	}
	return false
}

// combine makes the result of sides that are known for all rows.
func (n *logicNode) combine(left, right []int64) {
	out := n.out.i64[:len(left)]
	if n.op == logicAnd {
		for i, l := range left {
			out[i] = b2i(l != 0) & b2i(right[i] != 0)
		}
		return
	}
	for i, l := range left {
		out[i] = b2i(l|right[i] != 0)
	}
}

// selector selects without a boolean column: AND narrows twice, OR unites two disjoint selections.
func (n *logicNode) selector() selectFn {
	if n.op == logicAnd {
		return func(in *input, dst []int32) ([]int32, error) {
			rows, err := n.conds[0].rows(in, dst)
			if err != nil || len(rows) == 0 {
				return rows, err
			}
			return n.conds[1].rows(in.on(rows), rows)
		}
	}
	return n.selectEither
}

func (n *logicNode) selectEither(in *input, dst []int32) ([]int32, error) {
	if t := n.tuples(); t != nil {
		return t.rows(in, dst)
	}
	n.chosen[0] = resize(n.chosen[0], in.len())
	first, err := n.conds[0].rows(in, n.chosen[0])
	if err != nil {
		return nil, err
	}
	if len(first) == in.len() {
		return append(dst[:0], first...), nil
	}
	// One flag for each physical row needs no unpredictable branches.
	dense := in.len()*denseUnionRatio >= in.n
	if dense {
		n.flags = resize(n.flags, in.n)
		clear(n.flags)
		markRows(n.flags, first)
		n.rest = simd.SelectRange(resize(n.rest, in.len()), n.flags, in.sel, 0, 0, false)
	} else {
		n.rest = appendOthers(n.rest[:0], in.rowset, first)
	}
	n.chosen[1] = resize(n.chosen[1], len(n.rest))
	second, err := n.conds[1].rows(in.on(n.rest), n.chosen[1])
	if err != nil {
		return nil, err
	}
	if !dense {
		return mergeRows(dst[:0], first, second), nil
	}
	markRows(n.flags, second)
	return simd.SelectRange(dst, n.flags, in.sel, 1, 0, false), nil
}

// denseUnionRatio is the ratio of physical to selected rows up to which OR marks rows instead of merging lists.
const denseUnionRatio = 8

// markRows sets the flags of some rows to 1.
func markRows[T uint8 | int64](flags []T, rows []int32) {
	for _, i := range rows {
		flags[i] = 1
	}
}

// appendOthers appends the rows of the set that are not in chosen, a subsequence of it.
func appendOthers(dst []int32, rows rowset, chosen []int32) []int32 {
	for j := range rows.len() {
		i := int32(rows.at(j))
		if len(chosen) > 0 && chosen[0] == i {
			chosen = chosen[1:]
			continue
		}
		dst = append(dst, i)
	}
	return dst
}

// mergeRows appends two ascending, disjoint lists in order.
func mergeRows(dst, a, b []int32) []int32 {
	for len(a) > 0 && len(b) > 0 {
		if a[0] < b[0] {
			dst, a = append(dst, a[0]), a[1:]
		} else {
			dst, b = append(dst, b[0]), b[1:]
		}
	}
	return append(append(dst, a...), b...)
}
