package expr

import (
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// tupleSet implements IN-list hashing for row values: each row is looked up in a hash set instead of being compared with every
// branch.
//
//	(a = 1 AND b = 2) OR (a = 3 AND b = 4) OR ...  =>  (a, b) IN hash set
//
// The disjunction must have more than maxLinearTuples branches, and each must equate the same columns, in the same order, with
// constants. The columns must be strings, or 64-bit integers, times or decimals.
type tupleSet struct {
	cols []tupleColumn
	set  map[string]struct{}
	vecs []*vec
	key  []byte
}

// tupleColumn is one of the compared columns.
type tupleColumn struct {
	*columnNode
	// text returns the collation key of a string. It is nil for a 64-bit column.
	text      func(buf, s []byte) []byte
	collation int32
	folded    []byte
	// values holds the constants of a 64-bit column, as a prefilter.
	values members
}

// maxLinearTuples is the number of branches up to which they are compared one by one.
const maxLinearTuples = 16

// newTupleSet returns nil if the disjunction is short or has another form.
func newTupleSet(or *logicNode, ctx *Context) *tupleSet {
	branches := splitLogic(nil, or, logicOr)
	if len(branches) <= Threshold(ctx, maxLinearTuples, 2) || !ctx.Enabled(optimization.InListHashing) {
		return nil
	}
	t := &tupleSet{set: make(map[string]struct{}, len(branches))}
	var values [][]int64
	for _, b := range branches {
		equal := splitLogic(nil, b, logicAnd)
		if t.cols == nil && !t.initColumns(equal) || len(equal) != len(t.cols) {
			return nil
		}
		values = append(values, make([]int64, len(t.cols)))
		key, ok := t.branchKey(equal, values[len(values)-1])
		if !ok {
			return nil
		}
		if key != nil {
			t.set[string(key)] = struct{}{}
		}
	}
	for i := range t.cols {
		if c := &t.cols[i]; c.text == nil {
			list := make([]int64, len(values))
			for k, row := range values {
				list[k] = row[i]
			}
			c.values = memberWords(list)
		}
	}
	t.vecs = make([]*vec, len(t.cols))
	optimization.InListHashing.Applied()
	return t
}

// splitLogic appends the operands of a chain of ANDs or ORs to dst.
func splitLogic(dst []node, n node, op logicOp) []node {
	if l, ok := n.(*logicNode); ok && l.op == op {
		return splitLogic(splitLogic(dst, l.left, op), l.right, op)
	}
	return append(dst, n)
}

// initColumns sets the columns from the first branch. It reports whether that branch has the required form.
func (t *tupleSet) initColumns(equal []node) bool {
	for _, n := range equal {
		c, ok := n.(*compareNode)
		if !ok || c.op != opEQ {
			return false
		}
		col, _, _ := c.sides()
		if col == nil || slices.ContainsFunc(t.cols, func(other tupleColumn) bool { return other.offset == col.offset }) {
			return false
		}
		at := tupleColumn{columnNode: col}
		switch column.KindOf(col.ft) {
		case column.Int64, column.Uint64, column.Decimal64:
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
	return true
}

// branchKey returns the hash key of a branch's constants, and stores the 64-bit ones in values. key is nil if no row can match the
// branch. ok is false if the branch has another form.
func (t *tupleSet) branchKey(equal []node, values []int64) (key []byte, ok bool) {
	never := false
	t.key = t.key[:0]
	for i, n := range equal {
		c, isCompare := n.(*compareNode)
		if !isCompare || c.op != opEQ {
			return nil, false
		}
		col, con, _ := c.sides()
		at := &t.cols[i]
		if col == nil || col.offset != at.offset {
			return nil, false
		}
		if at.text != nil {
			if c.frame.collation() != at.collation {
				return nil, false
			}
			t.appendText(at, con.out.str(0))
			continue
		}
		r, ok := rangeOf(col, con, opEQ)
		if !ok {
			return nil, false
		}
		never = never || r.empty
		values[i] = r.lo
		t.key = binary.LittleEndian.AppendUint64(t.key, uint64(r.lo))
	}
	if never {
		return nil, true
	}
	return t.key, true
}

func (t *tupleSet) appendText(c *tupleColumn, s []byte) {
	c.folded = c.text(c.folded, s)
	t.key = append(binary.AppendUvarint(t.key, uint64(len(c.folded))), c.folded...)
}

// rows selects the rows that are in the set.
func (t *tupleSet) rows(in *input, dst []int32) ([]int32, error) {
	for i, c := range t.cols {
		v, err := c.eval(in)
		if err != nil {
			return nil, err
		}
		t.vecs[i] = v
	}
	k := 0
	for j := range in.len() {
		i := in.at(j)
		if t.has(i) {
			dst[k] = int32(i)
			k++
		}
	}
	return dst[:k], nil
}

func (t *tupleSet) has(i int) bool {
	for c, v := range t.vecs { // prefilter: most rows have a value that is in no branch
		if v.null(i) || t.cols[c].text == nil && !t.cols[c].values.has(v, i) {
			return false
		}
	}
	t.key = t.key[:0]
	for c, v := range t.vecs {
		if at := &t.cols[c]; at.text != nil {
			t.appendText(at, v.str(i))
		} else {
			t.key = binary.LittleEndian.AppendUint64(t.key, uint64(v.int(i)))
		}
	}
	_, ok := t.set[string(t.key)]
	return ok
}
