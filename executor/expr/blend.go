package expr

import (
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// blends tells CASE WHEN c THEN v [ELSE w] END of columns and constants of one word each. These cost nothing to read for all rows, and which rows the
// condition is true for is chance: to choose without a branch is faster than to list the rows of each.
func (n *choiceNode) blends() bool {
	if len(n.branches) == 0 || len(n.branches) > 2 || n.branches[0].when == nil || len(n.branches) == 2 && (n.branches[1].when != nil || n.branches[1].notNull) {
		return false
	}
	for _, b := range n.branches {
		switch b.value.(type) {
		case *columnNode, *constNode:
		default:
			return false
		}
	}
	switch column.KindOf(n.ft) {
	case column.Int64, column.Uint64, column.Decimal64:
		return true
	}
	return false
}

// blend is eval for such choices. It reports false, and has done nothing, where there are NULLs among the values, or other scales.
func (n *choiceNode) blend(in *input) (done bool, err error) {
	if !n.blending || in.sel != nil {
		return false, nil
	}
	var other *vec // nil: NULL
	if len(n.branches) == 2 {
		if other, err = n.branches[1].value.eval(in); err != nil {
			return false, err
		}
		if other.isConst() && other.null(0) {
			other = nil
		}
	}
	then, err := n.branches[0].value.eval(in)
	if err != nil || !n.takesWords(then) || other != nil && !n.takesWords(other) {
		return false, err
	}
	truth, err := n.branches[0].when.eval(in) // once, as it may warn
	if err != nil {
		return false, err
	}
	n.usage.Record(optimization.BranchFreeEvaluation)
	n.out.reset(column.KindOf(n.ft), in.n)
	if other == nil {
		n.out.clear(in.n)
	}
	out := n.out.i64[:in.n]
	if then.isConst() && other != nil && other.isConst() && !truth.isConst() {
		blendConstants(out, truth, then.int(0), other.int(0))
		return true, nil
	}
	for i := range out {
		chosen := b2i(truth.int(i) != 0)
		if truth.valid != nil {
			chosen &= b2i(!truth.null(i))
		}
		out[i] = then.int(i) & -chosen
		if other != nil {
			out[i] |= other.int(i) &^ -chosen
		} else {
			n.out.valid[i>>3] |= byte(chosen) << (i & 7)
		}
	}
	return true, nil
}

// blendConstants is for one of two constants: what is added up to count rows, as a rule.
func blendConstants(out []int64, truth *vec, then, other int64) {
	truths := truth.i64[:len(out)]
	if truth.valid == nil {
		for i, t := range truths {
			chosen := -b2i(t != 0)
			out[i] = then&chosen | other&^chosen
		}
		return
	}
	for i, t := range truths {
		chosen := -(b2i(t != 0) & int64(truth.valid[i>>3]>>(i&7)&1))
		out[i] = then&chosen | other&^chosen
	}
}

func (n *choiceNode) takesWords(v *vec) bool {
	return v.valid == nil && v.kind == column.KindOf(n.ft) && (v.kind != column.Decimal64 || v.scale == n.out.scale)
}
