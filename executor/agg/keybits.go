package agg

import (
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// keyBits has a bit for every number from a table's least key to its greatest. Where a join meets few rows of a large table, most keys to
// find are not there, and a bit says so in a fraction of the time of a look-up. All finders of a table share it; the first that needs it
// makes it.
type keyBits struct {
	lo, span uint64
	after    int // see bitsAfter
	once     sync.Once
	bits     []uint64
}

const (
	// bitsMax is the greatest interval of keys for which there are bits in any case: these stay in the processor's cache. Where there are many keys
	// it may be bitsKey for each: rows of large tables mostly come in the order of a key, and so look at neighbouring bits.
	bitsMax = 8 << 20
	bitsKey = 512
	// bitsAfter is how many keys are looked for before the table knows whether bits would help, bitsShare the part of them that is found at
	// most if they do.
	bitsAfter = 32 << 10
	bitsShare = 4
)

// spanOf is the least of a column of integers, and how far the greatest is from it.
func spanOf(a arrow.Array) (lo, span uint64, ok bool) {
	if a.Len() == 0 {
		return 0, 0, false
	}
	switch a := a.(type) {
	case *array.Int64:
		vals := a.Int64Values()
		lo = uint64(slices.Min(vals))
		return lo, uint64(slices.Max(vals)) - lo, true
	case *array.Uint64:
		vals := a.Uint64Values()
		lo = slices.Min(vals)
		return lo, slices.Max(vals) - lo, true
	}
	return 0, 0, false
}

// of returns the bits of a table's keys.
func (b *keyBits) of(t interface{ eachKey(use func(k uint64)) }) []uint64 {
	b.once.Do(func() {
		b.bits = make([]uint64, b.span/64+1)
		t.eachKey(func(k uint64) {
			at := k - b.lo
			b.bits[at/64] |= 1 << (at % 64)
		})
	})
	return b.bits
}

func (b *keyBits) size() int64 {
	if b == nil {
		return 0
	}
	return int64(b.span / 8)
}

func (t *indexTable) eachKey(use func(k uint64)) {
	for _, e := range t.entries {
		use(e.key)
	}
}

func (t *denseTable) eachKey(use func(k uint64)) {
	for i, id := range t.ids {
		if id > 0 {
			use(t.lo + uint64(i))
		}
	}
}

// Members knows which integers are keys of an index.
type Members struct {
	lo, span uint64
	bits     []uint64
}

// Members of an index of one column of integers; nil where the keys are others, or too far apart.
func (g *Grouper) Members() *Members {
	switch t := g.index.(type) {
	case *indexTable:
		if t.bits != nil && len(t.entries) > 0 {
			return &Members{t.bits.lo, t.bits.span, t.bits.of(t)}
		}
	case *denseTable:
		return &Members{t.lo, t.bits.span, t.bits.of(t)}
	case *rankTable:
		return &Members{t.lo, t.span, t.bits}
	}
	return nil
}

// Among appends to dst the rows of a packed column without NULLs, of sel or of all, whose values are keys. It looks at the numbers as they are stored:
// where few rows have a partner, the others need not be decoded.
func (m *Members) Among(p *column.Packed, sel, dst []int32) []int32 {
	switch p.Width {
	case 0:
		switch {
		case m.at(p.Base-m.lo) == 0:
			return dst
		case sel == nil:
			return append(dst, column.Ascending(p.Len())...)
		}
		return append(dst, sel...)
	case 1:
		return among(m, p.Numbers[:p.Len()], p, sel, dst)
	case 2:
		return among(m, arrow.Uint16Traits.CastFromBytes(p.Numbers)[:p.Len()], p, sel, dst)
	}
	return among(m, arrow.Uint32Traits.CastFromBytes(p.Numbers)[:p.Len()], p, sel, dst)
}

// at is the bit at a distance from the least key.
func (m *Members) at(distance uint64) int {
	if distance > m.span {
		return 0
	}
	return int(m.bits[distance/64] >> (distance % 64) & 1)
}

func among[S uint8 | uint16 | uint32](m *Members, numbers []S, p *column.Packed, sel, dst []int32) []int32 {
	base, shift, n := p.Base-m.lo, p.Shift&63, len(dst)
	if sel == nil {
		dst = slices.Grow(dst, len(numbers))[:n+len(numbers)]
		for i, v := range numbers { // whether a row is among them is chance: counting is faster than a branch
			dst[n] = int32(i)
			n += m.at(base + uint64(v)<<shift)
		}
		return dst[:n]
	}
	dst = slices.Grow(dst, len(sel))[:n+len(sel)]
	for _, r := range sel {
		dst[n] = r
		n += m.at(base + uint64(numbers[r])<<shift)
	}
	return dst[:n]
}

// usesBits decides whether find looks at the bits first.
func (t *indexTable) usesBits() bool {
	return t.bits != nil && t.looked >= t.bits.after && t.found < t.looked/bitsShare
}

// note counts what find has found, until there is enough to decide.
func (t *indexTable) note(out []int32) {
	if t.bits == nil || t.looked >= t.bits.after {
		return
	}
	t.looked += len(out)
	for _, id := range out {
		t.found += int(^uint32(id) >> 31)
	}
}

// findByBits is findSome for up to 512 keys of which few are there.
func (t *indexTable) findByBits(words []uint64, out []int32) {
	bits, lo, span, p, n := t.bits.of(t), t.bits.lo, t.bits.span, t.probe, 0
	for i, k := range words {
		out[i] = -1
		p.rows[n&511], p.words[n&511] = int32(i), k
		if at := k - lo; at <= span {
			n += int(bits[at/64] >> (at % 64) & 1)
		}
	}
	t.findSome(p.words[:n], p.ids[:n])
	for j, i := range p.rows[:n] {
		out[i] = p.ids[j]
	}
}
