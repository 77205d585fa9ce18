package expr

import (
	"math"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
)

// memo implements memoization: it caches the results of a deterministic function by the value of its only non-constant argument. A
// table of millions of rows typically has a few thousand distinct dates, and fewer quantities. Each value has a pair of slots,
// and replaces the older occupant. If the hit rate is too low, the memo tries another hash
// function, and then disables itself.
//
// Results that are NULL, are long, or raise a warning are not cached. Nor are those for decimals of more than 64 bits.
type memo struct {
	run    kernel
	arg    int
	slots  []memoSlot // nil until enough rows have been seen
	texts  []byte     // cached string results
	rows   int        // rows seen, to delay the allocation of slots
	credit int        // +1 for a hit, -memoMissCost for a miss; negative disables the memo
	factor uint64     // of the hash function
	one    [1]int32
}

// memoSlot holds an argument and its result: a 64-bit value, or offset<<8 | length of a string in texts.
type memoSlot struct{ key, result uint64 }

const (
	memoBits  = 13
	memoSlots = 1 << memoBits
	// memoMinBatch is the smallest batch that uses the memo. Programs that are cached across statements have smaller batches.
	memoMinBatch = 256
	// memoMissCost is the number of hits that make up for one miss.
	memoMissCost = 8
	// memoMaxString is the length of the longest cached string, and memoMaxBytes limits their total size.
	memoMaxString = 64
	memoMaxBytes  = 256 << 10
	// A multiplication spreads evenly spaced values without collisions, except for a few spacings. For the first factor, one of
	// these is the seconds of a day.
	memoFirstFactor  = 0x9e3779b97f4a7c15
	memoSecondFactor = 0x94d049bb133111eb
)

// memoized returns the kernel of the call, wrapped in a memo if the call qualifies. The function must be deterministic, be computed
// row by row or take a time, and not handle NULL arguments itself. Exactly one argument must be non-constant, and be a number
// or time. The result must be a 64-bit value or a string.
func (c *callNode) memoized() kernel {
	arg := slices.IndexFunc(c.nums, varies)
	switch fn := c.fn; {
	case !c.ctx.Enabled(optimization.Memoization):
	case fn.volatile || fn.total || fn.cheap || fn.nulls || fn.row == nil && etype(fn.spec[0]) != etTime:
	case arg < 0 || slices.ContainsFunc(c.nums[arg+1:], varies):
	case column.KindOf(c.args[arg]) != column.Bytes && c.kind != column.Decimal128 && c.kind != column.Decimal256:
		return (&memo{run: c.run, arg: arg, factor: memoFirstFactor, credit: memoMissCost * memoSlots}).eval
	}
	return c.run
}

// memoSlotOf returns the first slot of the pair of a key.
func memoSlotOf(key, factor uint64) uint64 {
	return (key ^ key>>32) * factor >> (64 - memoBits) &^ 1
}

func (m *memo) eval(f *frame, rows rowset) error {
	n, arg := rows.len(), f.a[m.arg]
	if n < Threshold(f.ctx, memoMinBatch, 4) || m.credit < 0 || arg.isConst() {
		return m.run(f, rows)
	}
	if m.rows += n; m.rows <= Threshold(f.ctx, column.BatchSize, 8) {
		return m.run(f, rows)
	}
	if m.slots == nil {
		optimization.Memoization.Applied()
		m.slots = make([]memoSlot, memoSlots)
		m.slots[0].key, m.slots[1].key = 1, 1 // key 0 marks a free slot, except in the pair of 0, which needs another key
	}
	for k := m.lookup(f, rows, 0); k < n; k = m.lookup(f, rows, k+1) {
		if err := m.compute(f, rows.at(k), rows.n); err != nil {
			return err
		}
	}
	if m.credit = min(m.credit+n, memoMissCost*memoSlots); m.credit < 0 {
		if m.slots, m.texts = nil, nil; m.factor == memoFirstFactor {
			m.factor, m.credit = memoSecondFactor, memoMissCost*memoSlots/2
		}
	}
	return nil
}

// bitsAt returns the raw bits of row i of a column of 64-bit values.
func (v *vec) bitsAt(i int) uint64 {
	if v.kind == column.Float64 {
		return math.Float64bits(v.f64[i])
	}
	return uint64(v.i64[i])
}

// keyAt returns the cache key of row i of a column of numbers. ok is false if it has none.
func (v *vec) keyAt(i int) (key uint64, ok bool) {
	if v.kind == column.Decimal128 || v.kind == column.Decimal256 {
		word, ok := v.word(i)
		return uint64(word), ok
	}
	return v.bitsAt(i), true
}

// lookup sets the cached results of the rows from the k-th on. It stops at the first miss and returns its position in rows.
func (m *memo) lookup(f *frame, rows rowset, k int) int {
	arg, out, slots, factor := f.a[m.arg], f.out, (*[memoSlots]memoSlot)(m.slots), m.factor
	wide := arg.kind == column.Decimal128 || arg.kind == column.Decimal256
	for n := rows.len(); k < n; k++ {
		i, key, ok := rows.at(k), uint64(0), true
		if wide {
			key, ok = arg.keyAt(i)
		} else {
			key = arg.bitsAt(i)
		}
		at := memoSlotOf(key, factor)
		switch slot := slots[at|uint64(b2i(slots[at].key != key))&1]; {
		case slot.key != key || !ok:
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

// compute evaluates row i of a batch of n rows, and caches the result.
func (m *memo) compute(f *frame, i, n int) error {
	warned := f.ctx.Warnings.Total()
	m.one[0], m.credit = int32(i), m.credit-memoMissCost-1
	if err := m.run(f, rowset{sel: m.one[:], n: n}); err != nil || f.out.null(i) || f.ctx.Warnings.Total() > warned {
		return err
	}
	key, ok := f.a[m.arg].keyAt(i)
	if !ok {
		return nil
	}
	slot := memoSlot{key: key}
	if f.out.kind == column.Bytes {
		text := f.out.str(i)
		if len(text) > memoMaxString || len(m.texts) > memoMaxBytes {
			return nil
		}
		slot.result, m.texts = uint64(len(m.texts))<<8|uint64(len(text)), append(m.texts, text...)
	} else {
		slot.result = f.out.bitsAt(i)
	}
	at := memoSlotOf(key, m.factor)
	m.slots[at], m.slots[at+1] = slot, m.slots[at]
	return nil
}
