package expr

import (
	"math"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// memo remembers what a function has given for values of its one argument that is no constant: a table of millions of rows has some thousand days, and fewer
// quantities. Each value has one slot, which the last one takes. A memo ends itself when too few values come again.
//
// Results that are NULL, long, or come with a warning are computed each time.
type memo struct {
	run    kernel
	arg    int
	slots  []memoSlot // nil: not begun
	texts  []byte     // results that are strings
	rows   int        // before it begins
	credit int        // negative: it has ended
	one    [1]int32
}

// memoSlot has a value and its result: a word, or where a string begins and how long it is.
type memoSlot struct{ key, result uint64 }

const (
	memoBits  = 13
	memoSlots = 1 << memoBits
	// memoBatch is how many rows a batch must have to count: programs that are kept from one statement to the next have fewer.
	memoBatch = 256
	// memoMiss is how many hits make up for a miss.
	memoMiss = 8
	// memoText is the longest string that is kept, and memoTexts the size of all.
	memoText  = 64
	memoTexts = 256 << 10
)

// remembering is the kernel of a call, with a memo if it is of the kind that gains by one: it computes row by row, from one number or time.
func (c *callNode) remembering() kernel {
	isWord := func(k column.Kind) bool {
		return k == column.Int64 || k == column.Uint64 || k == column.Decimal64 || k == column.Float64
	}
	varies := func(n node) bool { _, isConst := n.(*constNode); return !isConst }
	arg := slices.IndexFunc(c.nums, varies)
	switch fn := c.fn; {
	case !c.ctx.Enabled(optimization.Memoization):
	case fn.volatile || fn.total || fn.nulls || fn.row == nil && etype(fn.spec[0]) != etTime:
	case arg < 0 || slices.ContainsFunc(c.nums[arg+1:], varies):
	case isWord(column.KindOf(c.args[arg])) && (isWord(c.kind) || c.kind == column.Bytes):
		return (&memo{run: c.run, arg: arg, credit: memoMiss * memoSlots}).eval
	}
	return c.run
}

func memoSlotOf(key uint64) uint64 { return (key ^ key>>32) * 0x9e3779b97f4a7c15 >> (64 - memoBits) }

func (m *memo) eval(f *frame, rows rowset) error {
	n, arg := rows.len(), f.a[m.arg]
	if n < Threshold(f.ctx, memoBatch, 4) || m.credit < 0 || arg.isConst() {
		return m.run(f, rows)
	}
	if m.rows += n; m.rows <= Threshold(f.ctx, column.BatchSize, 8) {
		return m.run(f, rows)
	}
	if m.slots == nil {
		optimization.Memoization.Applied()
		m.slots = make([]memoSlot, memoSlots)
		m.slots[memoSlotOf(0)].key = 1 // a free slot has a key that belongs to another
	}
	for k := m.recall(f, rows, 0); k < n; k = m.recall(f, rows, k+1) {
		if err := m.compute(f, rows.at(k), rows.n); err != nil {
			return err
		}
	}
	if m.credit = min(m.credit+n, memoMiss*memoSlots); m.credit < 0 {
		m.slots, m.texts = nil, nil
	}
	return nil
}

// wordAt is the value at row i of a column of words, as it is in memory.
func (v *vec) wordAt(i int) uint64 {
	if v.kind == column.Float64 {
		return math.Float64bits(v.f64[i])
	}
	return uint64(v.i64[i])
}

// recall sets the results of the rows from the k-th on, up to the first that is not known.
func (m *memo) recall(f *frame, rows rowset, k int) int {
	arg, out, slots := f.a[m.arg], f.out, (*[memoSlots]memoSlot)(m.slots)
	for n := rows.len(); k < n; k++ {
		i := rows.at(k)
		key := arg.wordAt(i)
		switch slot := slots[memoSlotOf(key)]; {
		case slot.key != key:
			return k
		case out.kind == column.Bytes:
			out.setStr(i, m.texts[slot.result>>8:][:byte(slot.result)])
		case out.kind == column.Float64:
			out.f64[i] = math.Float64frombits(slot.result)
		default:
			out.i64[i] = int64(slot.result)
		}
	}
	return k
}

// compute evaluates one of n rows, and keeps the result.
func (m *memo) compute(f *frame, i, n int) error {
	warned := f.ctx.Warnings.count()
	m.one[0], m.credit = int32(i), m.credit-memoMiss-1
	if err := m.run(f, rowset{sel: m.one[:], n: n}); err != nil || f.out.null(i) || f.ctx.Warnings.count() > warned {
		return err
	}
	slot := memoSlot{key: f.a[m.arg].wordAt(i)}
	if f.out.kind == column.Bytes {
		text := f.out.str(i)
		if len(text) > memoText || len(m.texts) > memoTexts {
			return nil
		}
		slot.result, m.texts = uint64(len(m.texts))<<8|uint64(len(text)), append(m.texts, text...)
	} else {
		slot.result = f.out.wordAt(i)
	}
	m.slots[memoSlotOf(slot.key)] = slot
	return nil
}
