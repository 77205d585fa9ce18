package expr

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// isBranchFree reports whether the node qualifies for branch-free evaluation (predication): it is CASE WHEN c THEN v [ELSE w] END,
// and v and w are columns or constants of a 64-bit integer or decimal type. Such values are free to read for all rows, and the
// condition is unpredictable, so selecting by bit mask is faster than partitioning the rows.
func (n *choiceNode) isBranchFree() bool {
	if len(n.branches) == 0 || len(n.branches) > 2 || n.branches[0].when == nil ||
		len(n.branches) == 2 && (n.branches[1].when != nil || n.branches[1].notNull) {
		return false
	}
	isComputed := func(b branch) bool { return varies(b.value) && !isColumn(b.value) }
	return isWord(column.KindOf(n.ft)) && !slices.ContainsFunc(n.branches, isComputed)
}

// evalBranchFree is the branch-free form of eval. It requires a batch without a selection, and values that have the result's scale
// and no NULLs; a constant NULL in ELSE is allowed. Otherwise it returns false without evaluating the condition.
func (n *choiceNode) evalBranchFree(in *input) (done bool, err error) {
	if !n.blending || in.sel != nil {
		return false, nil
	}
	var other *vec // nil means NULL
	if len(n.branches) == 2 {
		if other, err = n.branches[1].value.eval(in); err != nil {
			return false, err
		}
		if other.isConst() && other.null(0) {
			other = nil
		}
	}
	then, err := n.branches[0].value.eval(in)
	if err != nil || !n.canMask(then) || other != nil && !n.canMask(other) {
		return false, err
	}
	truth, err := n.branches[0].when.eval(in) // evaluated only once, because it may warn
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
		selectConstants(out, truth, then.int(0), other.int(0))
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

// selectConstants is the special case of two constants, typical of conditional counts such as SUM(CASE WHEN c THEN 1 ELSE 0 END).
func selectConstants(out []int64, truth *vec, then, other int64) {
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

// canMask reports whether v has no NULLs and the same representation as the result.
func (n *choiceNode) canMask(v *vec) bool {
	return v.valid == nil && v.kind == column.KindOf(n.ft) && (v.kind != column.Decimal64 || v.scale == n.out.scale)
}
