package expr

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// tupleSet implements IN-list hashing for row values and ranges: each row is looked up in a hash set, and then among sorted
// intervals, instead of being compared with every branch.
//
//	(a = 1 AND b = 2) OR (a = 3 AND b = 4) OR ...                  =>  (a, b) IN hash set
//	(a = 1 AND b > 2 AND b < 5) OR (a = 3 AND b >= 4) OR ...       =>  b IN the intervals of a
//
// The disjunction must have more than maxLinearTuples branches, and each must equate the same columns, in the same order, with
// constants. One more column may be bounded by every branch. The columns must be 64-bit integers, times or decimals; those that are
// equated may also be strings.
type tupleSet struct {
	cols []tupleColumn
	// bounded is the index in cols of the column with intervals, or -1.
	bounded int
	// ignored has a bit for each column whose comparisons are left out; see without.
	ignored uint64
	// set maps the values of the equated columns to an index in intervals, if a column is bounded.
	set       map[string]int
	intervals [][]interval // each sorted and disjoint
	// branches are the conjuncts of the branches in the set. unknown are the branches that compare with NULL, and are never true.
	branches [][]node
	unknown  []node
	partial  map[uint64]*tupleSet // the results of without
	vecs     []*vec
	key      []byte
	rest     []int32
}

// interval is an inclusive range of the results of columnNode.ordinal.
type interval struct{ lo, hi uint64 }

// tupleColumn is one of the compared columns.
type tupleColumn struct {
	*columnNode
	// text returns the collation key of a string. It is nil for a 64-bit column.
	text      func(buf, s []byte) []byte
	collation int32
	folded    []byte
	// values holds the constants that a 64-bit column is equated with, as a prefilter.
	values members
}

const (
	// maxLinearTuples is the number of branches up to which they are compared one by one.
	maxLinearTuples = 16
	// maxTupleColumns is the number of bits in tupleSet.ignored.
	maxTupleColumns = 64
	// maxPartialSets bounds the memory for rows with NULLs. Further combinations of NULL columns are compared with every branch.
	maxPartialSets = 15
)

// newTupleSet returns nil if the disjunction is short or has another form.
func newTupleSet(or *logicNode, ctx *Context) *tupleSet {
	if or.op != logicOr || or.operands <= Threshold(ctx, maxLinearTuples, 2) || !ctx.Enabled(optimization.InListHashing) {
		return nil
	}
	t := &tupleSet{bounded: -1}
	boundedOffset := -1
	for _, b := range splitLogic(nil, or, logicOr) {
		conjuncts, null := splitLogic(nil, b, logicAnd), false
		for _, n := range conjuncts {
			if comparesWithNull(n) {
				null = true
				continue
			}
			c, ok := n.(*compareNode)
			if !ok || c.op == opNE {
				return nil
			}
			col, _, _ := c.sides()
			if col == nil {
				return nil
			}
			if c.op != opEQ {
				boundedOffset = col.offset
			}
		}
		if null {
			t.unknown = append(t.unknown, b)
		} else {
			t.branches = append(t.branches, conjuncts)
		}
	}
	if len(t.branches) == 0 || !t.initColumns(boundedOffset) || !t.fill() {
		return nil
	}
	t.vecs = make([]*vec, len(t.cols))
	optimization.InListHashing.Applied()
	return t
}

// comparesWithNull reports whether n is the constant NULL, or a comparison of a column with it.
func comparesWithNull(n node) bool {
	if c, ok := n.(*compareNode); ok {
		return isColumn(c.nums[0]) && isNullConst(c.nums[1]) || isNullConst(c.nums[0]) && isColumn(c.nums[1])
	}
	return isNullConst(n)
}

// splitLogic appends the operands of a chain of ANDs or ORs to dst.
func splitLogic(dst []node, n node, op logicOp) []node {
	if l, ok := n.(*logicNode); ok && l.op == op {
		return splitLogic(splitLogic(dst, l.left, op), l.right, op)
	}
	return append(dst, n)
}

// countOperands returns the number of operands that splitLogic finds.
func countOperands(n node, op logicOp) int {
	if l, ok := n.(*logicNode); ok && l.op == op {
		return l.operands
	}
	return 1
}

// initColumns sets the columns from the first branch, with the bounded one last. It reports whether that branch has the required
// form.
func (t *tupleSet) initColumns(boundedOffset int) bool {
	var bounded *columnNode
	for _, n := range t.branches[0] {
		c := n.(*compareNode)
		col, _, _ := c.sides()
		if slices.ContainsFunc(t.cols, func(other tupleColumn) bool { return other.offset == col.offset }) {
			return false
		}
		at := tupleColumn{columnNode: col}
		switch column.KindOf(col.ft) {
		case column.Int64, column.Uint64, column.Decimal64:
			if col.offset == boundedOffset {
				bounded = col
				continue
			}
		case column.Bytes:
			collator, err := c.frame.collator()
			if evalType(col.ft) != etString || err != nil {
				return false
			}
			at.text, at.collation = keyOf(collator), c.frame.collation()
		default:
			return false
		}
		t.cols = append(t.cols, at)
	}
	if bounded != nil {
		t.bounded, t.cols = len(t.cols), append(t.cols, tupleColumn{columnNode: bounded})
	}
	return (bounded != nil || boundedOffset < 0) && len(t.cols) <= maxTupleColumns
}

func (t *tupleSet) ignores(col int) bool { return t.ignored>>col&1 != 0 }

// hasIntervals reports whether the values of the bounded column matter.
func (t *tupleSet) hasIntervals() bool { return t.bounded >= 0 && !t.ignores(t.bounded) }

// fill builds the set from the branches. It reports whether all of them have the form of the first.
func (t *tupleSet) fill() bool {
	t.set = make(map[string]int, len(t.branches))
	words := make([][]int64, len(t.cols))
	for _, b := range t.branches {
		within, never, ok := t.branchKey(b, words)
		if !ok {
			return false
		}
		if never {
			continue
		}
		at, seen := t.set[string(t.key)]
		if !seen {
			at = len(t.intervals)
			t.set[string(t.key)] = at
		}
		if t.hasIntervals() {
			if !seen {
				t.intervals = append(t.intervals, nil)
			}
			t.intervals[at] = append(t.intervals[at], within)
		}
	}
	for i, list := range t.intervals {
		t.intervals[i] = mergeIntervals(list)
	}
	for i, list := range words {
		if t.cols[i].values = (members{}); list != nil {
			t.cols[i].values = memberWords(list)
		}
	}
	return true
}

// branchKey sets t.key to the hash key of a branch's constants, appends the 64-bit ones to words, and returns the interval of the
// bounded column. never reports that no row can match the branch. ok is false if the branch has another form.
func (t *tupleSet) branchKey(conjuncts []node, words [][]int64) (within interval, never, ok bool) {
	t.key, within = t.key[:0], interval{0, ^uint64(0)}
	next, isBounded := 0, false
	for _, n := range conjuncts {
		c := n.(*compareNode)
		col, con, op := c.sides()
		i := t.bounded
		if i >= 0 && col.offset == t.cols[i].offset {
			isBounded = true
		} else if i, next = next, next+1; i >= len(t.cols) || op != opEQ || col.offset != t.cols[i].offset {
			return within, false, false
		}
		at := &t.cols[i]
		if t.ignores(i) {
			continue
		}
		if at.text != nil {
			if c.frame.collation() != at.collation {
				return within, false, false
			}
			t.appendText(at, con.out.str(0))
			continue
		}
		r := rangeOf(col, con, op)
		never = never || r.empty
		if i == t.bounded {
			within = interval{max(within.lo, r.lo), min(within.hi, r.hi)}
			continue
		}
		words[i] = append(words[i], r.lowest())
		t.key = binary.LittleEndian.AppendUint64(t.key, uint64(r.lowest()))
	}
	if isBounded {
		next++
	}
	return within, never || within.lo > within.hi, next == len(t.cols)
}

// mergeIntervals sorts intervals and merges those that overlap.
func mergeIntervals(list []interval) []interval {
	slices.SortFunc(list, func(a, b interval) int { return cmp.Compare(a.lo, b.lo) })
	out := list[:1]
	for _, next := range list[1:] {
		if last := &out[len(out)-1]; next.lo <= last.hi {
			last.hi = max(last.hi, next.hi)
		} else {
			out = append(out, next)
		}
	}
	return out
}

func (t *tupleSet) appendText(c *tupleColumn, s []byte) {
	c.folded = c.text(c.folded, s)
	t.key = append(binary.AppendUvarint(t.key, uint64(len(c.folded))), c.folded...)
}

// load evaluates the columns.
func (t *tupleSet) load(in *input) (err error) {
	for i, c := range t.cols {
		if t.vecs[i], err = c.eval(in); err != nil {
			return err
		}
	}
	return nil
}

// rows selects the rows that are in the set.
func (t *tupleSet) rows(in *input, dst []int32) ([]int32, error) {
	if err := t.load(in); err != nil {
		return nil, err
	}
	return selectWhere(in.rowset, dst, func(i int) bool { return t.has(i) }), nil
}

func (t *tupleSet) has(i int) bool {
	for c, v := range t.vecs { // prefilter: most rows have a value that is in no branch
		if among := t.cols[c].values.has; !t.ignores(c) && (v.null(i) || among != nil && !among(v, i)) {
			return false
		}
	}
	t.key = t.key[:0]
	for c, v := range t.vecs {
		switch at := &t.cols[c]; {
		case t.ignores(c) || c == t.bounded:
		case at.text != nil:
			t.appendText(at, v.str(i))
		default:
			t.key = binary.LittleEndian.AppendUint64(t.key, uint64(v.int(i)))
		}
	}
	at, ok := t.set[string(t.key)]
	if !ok || !t.hasIntervals() {
		return ok
	}
	list, x := t.intervals[at], t.cols[t.bounded].ordinal(t.vecs[t.bounded].int(i))
	k := sort.Search(len(list), func(k int) bool { return list[k].hi >= x })
	return k < len(list) && list[k].lo <= x
}

// without returns the set of the branches without their comparisons of some columns. It is nil if there are too many such sets.
func (t *tupleSet) without(columns uint64) *tupleSet {
	if columns == 0 {
		return t
	}
	p := t.partial[columns]
	if p == nil && len(t.partial) < maxPartialSets {
		p = &tupleSet{cols: slices.Clone(t.cols), bounded: t.bounded, ignored: columns, branches: t.branches, vecs: t.vecs}
		p.fill() // the branches have the required form
		if t.partial == nil {
			t.partial = map[uint64]*tupleSet{}
		}
		t.partial[columns] = p
	}
	return p
}

// eval computes the disjunction in three-valued logic. A row with NULLs gives NULL if its other columns match a branch. ok is false
// if the caller must evaluate the branches instead.
func (t *tupleSet) eval(in *input, out *vec, kind column.Kind) (ok bool, err error) {
	if err := t.load(in); err != nil {
		return false, err
	}
	out.reset(kind, in.n)
	t.rest = t.rest[:0]
	for j := range in.len() {
		i, nulls := in.at(j), uint64(0)
		for c, v := range t.vecs {
			nulls |= uint64(b2i(v.null(i))) << c
		}
		set := t.without(nulls)
		if set == nil {
			return false, nil
		}
		found := set.has(i)
		if out.i64[i] = b2i(found && nulls == 0); !found {
			t.rest = append(t.rest, int32(i))
		} else if nulls != 0 {
			out.setNull(i)
		}
	}
	if len(t.rest) == 0 {
		return true, nil
	}
	for _, branch := range t.unknown {
		v, err := branch.eval(in.on(t.rest))
		if err != nil {
			return false, err
		}
		for _, i := range t.rest {
			if v.null(int(i)) {
				out.setNull(int(i))
			}
		}
	}
	return true, nil
}
