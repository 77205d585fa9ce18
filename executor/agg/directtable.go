package agg

import (
	"math/bits"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// directTable implements direct indexing for grouping: an array with one slot for each possible key. A lookup needs no comparison,
// and a slot takes a fraction of the memory of a hash slot. It requires 64-bit keys in a narrow range, as foreign keys typically
// are.
type directTable struct {
	low     uint64
	ids     []uint32 // by key - low: the group number plus 1, or 0 if the key is absent
	rows    int      // rows looked up so far
	settled bool     // the last batch had no new key
}

const (
	// directMaxSlots limits the size of the array, and directSlotsPerRow limits it in proportion to the rows looked up.
	directMaxSlots    = 1 << 20
	directSlotsPerRow = 64
)

// newDirectTable returns a table for the ascending keys seen so far and the keys of a batch, or nil if their range is too wide.
func newDirectTable(rising []uint64, keys *batchKeys) *directTable {
	n := &directTable{rows: len(rising)}
	if len(rising) > 0 {
		n.low, n.ids = rising[0], make([]uint32, 1)
		if !n.cover(rising[0], rising[len(rising)-1]) {
			return nil
		}
		for i, k := range rising {
			n.ids[k-n.low] = uint32(i) + 1
		}
	}
	if !n.coverBatch(keys) {
		return nil
	}
	return n
}

// coverBatch grows the array to cover the keys of a batch. It returns false if their range is too wide.
func (n *directTable) coverBatch(keys *batchKeys) bool {
	least, greatest := ^uint64(0), uint64(0)
	for i, k := range keys.words[:keys.rows] {
		if column.IsValid(keys.valid, i) {
			least, greatest = min(least, k), max(greatest, k)
		}
	}
	n.rows += keys.rows
	return least > greatest || n.cover(least, greatest)
}

// cover grows the array to cover the keys from least to greatest. It returns false if their range is too wide.
func (n *directTable) cover(least, greatest uint64) bool {
	if len(n.ids) > 0 {
		if least >= n.low && greatest-n.low < uint64(len(n.ids)) {
			return true
		}
		least, greatest = min(least, n.low), max(greatest, n.low+uint64(len(n.ids)-1))
	}
	// Later keys probably lie slightly outside this range, so both ends are aligned to a power of two of about its size.
	if greatest-least >= directMaxSlots {
		return false
	}
	size := uint64(1) << bits.Len64(greatest-least)
	low := least &^ (size - 1)
	slots := (greatest | (size - 1)) - low + 1
	if slots > min(directMaxSlots, directSlotsPerRow*uint64(n.rows)) {
		return false
	}
	ids := make([]uint32, slots)
	if len(n.ids) > 0 {
		copy(ids[n.low-low:], n.ids)
	}
	n.low, n.ids = low, ids
	return true
}

// lookUpAll writes the group numbers of a batch without NULLs. It returns false if some key is new.
func (n *directTable) lookUpAll(words []uint64, out []uint32) bool {
	ids, low := n.ids, n.low
	out = out[:len(words)]
	simd.PrefetchKeys(ids, words, low)
	for i, k := range words {
		at := k - low
		if at >= uint64(len(ids)) || ids[at] == 0 {
			return false
		}
		out[i] = ids[at] - 1
	}
	n.rows += len(words)
	return true
}

// insert is wordTable.insert for a batch that coverBatch has accepted.
func (n *directTable) insert(keys *batchKeys, id uint32, out []uint32, fresh []int32) []int32 {
	ids, low := n.ids, n.low
	simd.PrefetchKeys(ids, keys.words[:len(out)], low)
	for i, k := range keys.words[:len(out)] {
		if keys.valid != nil && !column.IsValid(keys.valid, i) {
			if *keys.null < 0 {
				*keys.null = int32(id)
				id++
				fresh = append(fresh, int32(i))
			}
			out[i] = uint32(*keys.null)
			continue
		}
		at := &ids[k-low]
		if *at == 0 {
			id++
			*at = id
			fresh = append(fresh, int32(i))
		}
		out[i] = *at - 1
	}
	return fresh
}
