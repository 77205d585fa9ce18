package executor

import (
	"math/bits"
	"slices"
)

// keyedRow is a row number and its 64-bit sort key.
type keyedRow struct {
	key uint64
	row int32
}

// radixSorter is a stable MSD radix sort on 64-bit keys. It distributes rows into buckets by the highest bits in which their keys
// differ, and recurses into each bucket. After one pass over a large input, a bucket fits in the CPU cache. It reuses its buffers
// between calls.
type radixSorter struct {
	stop   *interrupt
	spare  []keyedRow
	counts []int32 // stack of bucket counters, one frame per recursion level
}

const (
	// insertionSortMax is the largest input that is sorted by insertion.
	insertionSortMax = 24
	// radixBitsMax bounds the bits per pass, because each bucket is another memory location that the pass writes to.
	radixBitsMax = 11
)

func (s *radixSorter) sort(items []keyedRow) {
	if len(items) > insertionSortMax {
		s.spare = slices.Grow(s.spare[:0], len(items))
	}
	s.sortPart(items)
}

func (s *radixSorter) sortPart(items []keyedRow) {
	if len(items) <= insertionSortMax {
		insertionSort(items)
		return
	}
	least, greatest, ascend := items[0].key, items[0].key, true
	for _, it := range items {
		ascend = ascend && it.key >= greatest
		least, greatest = min(least, it.key), max(greatest, it.key)
	}
	if s.stop.now() || ascend {
		return
	}
	shift := max(bits.Len64(greatest-least)-min(bits.Len(uint(len(items))), radixBitsMax), 0)
	outer, parts := len(s.counts), int((greatest-least)>>shift)+1
	s.counts = slices.Grow(s.counts, parts)[:outer+parts]
	ends := s.counts[outer:]
	largest := distribute(items, s.spare[:len(items)], ends, least, shift)
	switch {
	case shift == 0:
	case largest <= insertionSortMax:
		insertionSort(items)
	default:
		from := int32(0)
		for _, to := range ends {
			s.sortPart(items[from:to])
			from = to
		}
	}
	s.counts = s.counts[:outer]
}

// distribute is one counting-sort pass: it orders items by (key - least) >> shift and stores the end of each bucket in ends. It
// returns the size of the largest bucket.
func distribute(items, spare []keyedRow, ends []int32, least uint64, shift int) (largest int32) {
	clear(ends)
	for _, it := range items {
		ends[(it.key-least)>>(shift&63)]++
	}
	sum := int32(0)
	for part, n := range ends {
		ends[part], sum, largest = sum, sum+n, max(largest, n)
	}
	for _, it := range items {
		next := &ends[(it.key-least)>>(shift&63)]
		spare[*next] = it
		*next++
	}
	copy(items, spare)
	return largest
}

func insertionSort(items []keyedRow) {
	for i := 1; i < len(items); i++ {
		it, at := items[i], i
		for ; at > 0 && items[at-1].key > it.key; at-- {
			items[at] = items[at-1]
		}
		items[at] = it
	}
}

// eachTie calls f for each run of two or more items with equal keys.
func eachTie(items []keyedRow, f func(from, to int)) {
	for from, to := 0, 0; from < len(items); from = to {
		for to = from + 1; to < len(items) && items[to].key == items[from].key; {
			to++
		}
		if to-from > 1 {
			f(from, to)
		}
	}
}
