package agg

import (
	"math/bits"

	"github.com/scree-db/scree/codec/column"
)

// Expect makes room for so many groups, which saves rehashing and copying. The grouper must have seen some keys: they have decided
// its form, and show the length of its strings.
func (g *Grouper) Expect(groups int) {
	if g.narrow != nil {
		g.narrow.inner.Expect(groups)
	}
	if g.narrow != nil || g.picks != nil || g.count == 0 || groups <= g.count {
		return
	}
	more := groups - g.count
	for _, k := range g.keys {
		switch k.Kind {
		case column.Int64, column.Decimal64:
			k.I64 = column.Grow(k.I64, more)
		case column.Uint64:
			k.U64 = column.Grow(k.U64, more)
		case column.Bytes:
			k.Ends, k.Data = column.Grow(k.Ends, more), column.Grow(k.Data, min(len(k.Data)*more/g.count, column.MaxData/4))
		}
	}
	switch t := g.table.(type) {
	case *wordTable:
		if t.groups = groups; t.slots != nil && len(t.slots) < slotsFor(groups) {
			t.resize(slotsFor(groups))
		}
	case *tupleTable:
		t.expect(groups)
		t.keys = column.Grow(t.keys, t.stride*more)
	case *stringTable:
		if t.inline == nil {
			t.expect(groups)
		}
	case *collatedTable:
		if t.inline == nil {
			t.byteTable.expectKeys(groups)
		}
	case *byteTable:
		t.expectKeys(groups)
	}
}

// slotsFor returns the size of a table that n keys fill at most to half.
func slotsFor(n int) int { return 1 << bits.Len(uint(2*n)) }

func (t *hashSlots) expect(keys int) {
	if len(t.slots) < slotsFor(keys) {
		t.hashes = column.Grow(t.hashes, keys-len(t.hashes))
		t.rehash(slotsFor(keys))
	}
}

func (t *byteTable) expectKeys(keys int) {
	if n := len(t.hashes); n > 0 && keys > n {
		t.expect(keys)
		t.starts, t.data = column.Grow(t.starts, keys-n), column.Grow(t.data, len(t.data)*(keys-n)/n)
	}
}
