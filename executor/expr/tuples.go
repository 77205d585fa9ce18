package expr

import (
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// tuples is a disjunction whose branches all equate the same columns with constants, as (a, b) IN ((1, 2), (3, 4), ...) has them: a row is looked up
// in a set instead of being compared with each.
type tuples struct {
	cols []tupleColumn
	set  map[string]struct{}
	vecs []*vec
	key  []byte
}

// tupleColumn is a column of the rows that are compared.
type tupleColumn struct {
	*columnNode
	// text gives what strings are equal by; nil for a column of words.
	text      func(buf, s []byte) []byte
	collation int32
	folded    []byte
	// words has the constants of a column of words.
	words members
}

// fewTuples is the number of branches up to which they are compared one after another.
const fewTuples = 16

// newTuples gives nil for other disjunctions, and short ones.
func newTuples(or *logicNode, ctx *Context) *tuples {
	branches := splitLogic(nil, or, logicOr)
	if len(branches) <= Threshold(ctx, fewTuples, 2) || !ctx.Enabled(optimization.InListHashing) {
		return nil
	}
	t := &tuples{set: make(map[string]struct{}, len(branches))}
	var words [][]int64
	for _, b := range branches {
		equal := splitLogic(nil, b, logicAnd)
		if t.cols == nil && !t.compares(equal) || len(equal) != len(t.cols) {
			return nil
		}
		words = append(words, make([]int64, len(t.cols)))
		key, ok := t.keyOf(equal, words[len(words)-1])
		if !ok {
			return nil
		}
		if key != nil {
			t.set[string(key)] = struct{}{}
		}
	}
	for i := range t.cols {
		if c := &t.cols[i]; c.text == nil {
			list := make([]int64, len(words))
			for k, row := range words {
				list[k] = row[i]
			}
			c.words = memberWords(list)
		}
	}
	t.vecs = make([]*vec, len(t.cols))
	optimization.InListHashing.Applied()
	return t
}

// splitLogic appends what a chain of ANDs or ORs combines.
func splitLogic(dst []node, n node, op logicOp) []node {
	if l, ok := n.(*logicNode); ok && l.op == op {
		return splitLogic(splitLogic(dst, l.left, op), l.right, op)
	}
	return append(dst, n)
}

// compares takes the columns of the first branch; false if it is not what it has to be.
func (t *tuples) compares(equal []node) bool {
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

// keyOf is the key of a branch's constants, and their words; nil if no row has them. ok is false for a branch of another form.
func (t *tuples) keyOf(equal []node, words []int64) (key []byte, ok bool) {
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
		words[i] = r.lo
		t.key = binary.LittleEndian.AppendUint64(t.key, uint64(r.lo))
	}
	if never {
		return nil, true
	}
	return t.key, true
}

func (t *tuples) appendText(c *tupleColumn, s []byte) {
	c.folded = c.text(c.folded, s)
	t.key = append(binary.AppendUvarint(t.key, uint64(len(c.folded))), c.folded...)
}

// rows selects those that are in the set.
func (t *tuples) rows(in *input, dst []int32) ([]int32, error) {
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

func (t *tuples) has(i int) bool {
	for c, v := range t.vecs { // most rows have a value that no branch has
		if v.null(i) || t.cols[c].text == nil && !t.cols[c].words.has(v, i) {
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
