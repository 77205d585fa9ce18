package agg

import (
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// keyBitmap has the bits of Members, one for each integer from the least key of an index to the greatest. It requires a single
// integer key whose range is within bitmapMaxSpan or bitmapSpanPerKey.
//
// All finders of a table share the bitmap, and may run concurrently. The first that needs the bits builds them under once. Nothing
// changes afterwards.
type keyBitmap struct {
	lo, span uint64
	once     sync.Once
	bits     []uint64
}

const (
	// bitmapMaxSpan is the key range up to which a table always gets a bitmap, because it fits in the CPU cache. A table with many
	// keys may have a range of bitmapSpanPerKey for each key: rows of large tables mostly arrive in key order, and so read
	// neighbouring bits.
	bitmapMaxSpan    = 8 << 20
	bitmapSpanPerKey = 512
)

// get returns the bitmap of t's keys, and builds it on first use.
func (b *keyBitmap) get(t interface{ eachKey(use func(k uint64)) }) []uint64 {
	b.once.Do(func() {
		b.bits = make([]uint64, b.span/64+1)
		t.eachKey(func(k uint64) {
			at := k - b.lo
			b.bits[at/64] |= 1 << (at % 64)
		})
	})
	return b.bits
}

func (b *keyBitmap) size() int64 {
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

// Members is the exact set of the integer keys of an index, as a bitmap. It is immutable.
type Members struct {
	lo, span uint64
	bits     []uint64
}

// Members returns the key set of an index over one integer column. It returns nil for other keys, or if their range is too wide.
func (g *Grouper) Members() *Members {
	switch t := g.index.(type) {
	case *indexTable:
		if t.bits != nil && len(t.entries) > 0 {
			return &Members{t.bits.lo, t.bits.span, t.bits.get(t)}
		}
	case *denseTable:
		return &Members{t.lo, t.bits.span, t.bits.get(t)}
	case *rankTable:
		return &Members{t.lo, t.span, t.bits}
	}
	return nil
}

// Among appends to dst the rows of p whose values are keys. It considers the rows in sel, or all rows if sel is nil. It may also
// append NULLs. Among is a runtime filter on the packed representation, so rows without a match need not be decoded.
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

// at returns the bit at the given distance from the least key.
func (m *Members) at(distance uint64) int {
	if distance > m.span {
		return 0
	}
	return int(m.bits[distance/64] >> (distance % 64) & 1)
}

func among[S simd.Narrow](m *Members, numbers []S, p *column.Packed, sel, dst []int32) []int32 {
	n, considered := len(dst), len(numbers)
	if sel != nil {
		considered = len(sel)
	}
	dst = slices.Grow(dst, considered)
	rows := simd.SelectMembers(dst[n:], numbers, sel, simd.Members{Bits: m.bits, Span: m.span}, p.Base-m.lo, p.Shift, false)
	return dst[:n+len(rows)]
}
