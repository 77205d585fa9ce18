package agg

import (
	"math/bits"
	"slices"

	"github.com/scree-db/scree/codec/column"
)

// rankTable is a join index built on a bitmap with rank support (a succinct rank structure). It has one bit for each integer from
// the least key to the greatest, and a prefix count for each 64 bits. Together they give the rank of a key in ascending order. It
// is used for a single integer key that is too sparse for a denseTable, but whose range is less than rankFactor times the number of
// keys.
//
// Large tables are mostly joined in the order of a common key, as orders and their line items are. Neighbouring rows then read
// neighbouring memory, whereas a hash table would be accessed at random.
//
// The table is immutable once it is filled, so all finders share it.
type rankTable struct {
	lo, span uint64
	bits     []uint64
	before   []uint32 // for each element of bits, the number of keys before it
	numbers  []int32  // key number by rank; nil if the number equals the rank
	// ascending means that the keys came in ascending order.
	ascending bool
}

// rankFactor is the largest ratio of key range to key count. At this ratio the table is as large as a hash table.
const rankFactor = 64

func newRankTable(lo, span uint64, ascending bool) *rankTable {
	n := int(span/64 + 1)
	return &rankTable{lo: lo, span: span, ascending: ascending,
		bits: column.Uninitialized[uint64](n), before: column.Uninitialized[uint32](n)}
}

func (t *rankTable) size() int64 { return int64(8*len(t.bits) + 4*(len(t.before)+len(t.numbers))) }

func (t *rankTable) places() int { return len(t.bits) }

func (t *rankTable) locate(words, out []uint64) {
	for i, k := range words {
		out[i] = (k - t.lo) / 64
	}
}

func (t *rankTable) insert(p *indexPart) (keys int) {
	set, lo := t.bits, t.lo
	clear(set[p.from:p.to])
	for run := range p.runs {
		for _, k := range run.words {
			set[(k-lo)/64] |= 1 << ((k - lo) % 64)
		}
	}
	for _, w := range set[p.from:p.to] {
		keys += bits.OnesCount64(w)
	}
	return keys
}

func (t *rankTable) numbering(_ int, unique bool) (number func(*indexPart), byRow bool) {
	return func(p *indexPart) {
		keys := p.firstKey
		for i := p.from; i < p.to; i++ {
			t.before[i] = uint32(keys)
			keys += bits.OnesCount64(t.bits[i])
		}
	}, unique && t.ascending
}

func (t *rankTable) find(keys *batchKeys, out []int32) []int32 {
	first := len(out)
	out = slices.Grow(out, len(keys.words))[:first+len(keys.words)]
	found, lo, words, before := out[first:], t.lo, t.bits, t.before[:len(t.bits)]
	for i, k := range keys.words {
		at := k - lo
		word := at / 64
		if word >= uint64(len(words)) {
			found[i] = -1
			continue
		}
		w := words[word]
		rank := before[word] + uint32(bits.OnesCount64(w&(1<<(at%64)-1)))
		found[i] = int32((rank+1)*uint32(w>>(at%64)&1)) - 1 // branch-free, because matches are unpredictable
	}
	if t.numbers != nil {
		for i, rank := range found {
			if rank >= 0 {
				found[i] = t.numbers[rank]
			}
		}
	}
	return out
}

func (t *rankTable) finder() finder { return t }
