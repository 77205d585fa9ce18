package agg

import (
	"math/bits"
	"slices"
)

// rankTable is a join index built on a bitmap with rank support (a succinct rank structure). It has one bit for each integer from
// the least key to the greatest, and a prefix count for each 64 bits. Together they give the rank of a key in ascending order. It
// is used for a single integer key that is too sparse for a denseTable, but whose range is less than rankFactor times the number of
// keys.
//
// Large tables are mostly joined in the order of a common key, as orders and their line items are. Neighbouring rows then read
// neighbouring memory, whereas a hash table would be accessed at random.
//
// The table is immutable after fill, so all finders share it.
type rankTable struct {
	lo, span uint64
	bits     []uint64
	before   []uint32 // for each element of bits, the number of keys before it
	numbers  []uint32 // key number by rank; nil if the number equals the rank
}

// rankFactor is the largest ratio of key range to key count. At this ratio the table is as large as a hash table.
const rankFactor = 64

func newRankTable(lo, span uint64) *rankTable {
	return &rankTable{lo: lo, span: span, bits: make([]uint64, span/64+1), before: make([]uint32, span/64+1)}
}

func (t *rankTable) size() int64 { return int64(8*len(t.bits) + 4*(len(t.before)+len(t.numbers))) }

// fill implements index. If there are duplicates, the keys are numbered in ascending order.
func (t *rankTable) fill(words []uint64, workers int, stop func() error) ([]uint32, int, error) {
	err := parallelRanges(workers, len(t.bits), func(from, to uint64) error {
		return forEachChunk(words, stop, func(_ int, piece []uint64) { t.mark(piece, from, to) })
	})
	if err != nil {
		return nil, 0, err
	}
	keys := 0
	for i, w := range t.bits {
		t.before[i] = uint32(keys)
		keys += bits.OnesCount64(w)
	}
	ids := make([]uint32, len(words))
	err = parallelRanges(workers, len(words), func(from, to uint64) error {
		return forEachChunk(words[from:to], stop, func(first int, piece []uint64) { t.rank(piece, ids[int(from)+first:]) })
	})
	if err != nil || keys < len(words) || slices.IsSorted(ids) {
		return ids, keys, err
	}
	t.numbers = make([]uint32, keys)
	for row, rank := range ids {
		t.numbers[rank], ids[row] = uint32(row), uint32(row)
	}
	return ids, keys, nil
}

// mark sets the bits of those keys that fall into t.bits[from:to].
func (t *rankTable) mark(keys []uint64, from, to uint64) {
	part, lo := t.bits[from:to], t.lo+64*from
	for _, k := range keys {
		if at := k - lo; at/64 < uint64(len(part)) {
			part[at/64] |= 1 << (at % 64)
		}
	}
}

// rank writes the rank of each key to out: the number of smaller keys in the table.
func (t *rankTable) rank(keys []uint64, out []uint32) {
	for i, k := range keys {
		at := k - t.lo
		out[i] = t.before[at/64] + uint32(bits.OnesCount64(t.bits[at/64]&(1<<(at%64)-1)))
	}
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
				found[i] = int32(t.numbers[rank])
			}
		}
	}
	return out
}

func (t *rankTable) finder() finder { return t }
