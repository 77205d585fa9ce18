package executor

import (
	"math/bits"
	"slices"
)

// wordRow is a row and the word that it is sorted by.
type wordRow struct {
	word uint64
	row  int32
}

// wordSorter sorts rows by their words, stably. It divides them by the highest bits in which they differ, and each part again: after one pass over many rows
// a part fits in the processor's cache. It keeps its memory for the next call.
type wordSorter struct {
	stop   *interrupt
	spare  []wordRow
	counts []int32 // of the parts, for each step that is under way
}

const (
	// insertedMax is how many rows are sorted by insertion.
	insertedMax = 24
	// digitMax is by how many bits rows are divided at a time: each part is a place in memory that is being written to.
	digitMax = 11
)

func (s *wordSorter) sort(items []wordRow) {
	if len(items) > insertedMax {
		s.spare = slices.Grow(s.spare[:0], len(items))
	}
	s.sortPart(items)
}

func (s *wordSorter) sortPart(items []wordRow) {
	if len(items) <= insertedMax {
		insertWords(items)
		return
	}
	least, greatest, ascend := items[0].word, items[0].word, true
	for _, it := range items {
		ascend = ascend && it.word >= greatest
		least, greatest = min(least, it.word), max(greatest, it.word)
	}
	if s.stop.now() || ascend {
		return
	}
	shift := max(bits.Len64(greatest-least)-min(bits.Len(uint(len(items))), digitMax), 0)
	outer, parts := len(s.counts), int((greatest-least)>>shift)+1
	s.counts = slices.Grow(s.counts, parts)[:outer+parts]
	ends := s.counts[outer:]
	largest := divideWords(items, s.spare[:len(items)], ends, least, shift)
	switch {
	case shift == 0:
	case largest <= insertedMax:
		insertWords(items)
	default:
		from := int32(0)
		for _, to := range ends {
			s.sortPart(items[from:to])
			from = to
		}
	}
	s.counts = s.counts[:outer]
}

// divideWords orders items by (word - least) >> shift, and notes where each part ends. It returns the size of the largest.
func divideWords(items, spare []wordRow, ends []int32, least uint64, shift int) (largest int32) {
	clear(ends)
	for _, it := range items {
		ends[(it.word-least)>>(shift&63)]++
	}
	sum := int32(0)
	for part, n := range ends {
		ends[part], sum, largest = sum, sum+n, max(largest, n)
	}
	for _, it := range items {
		next := &ends[(it.word-least)>>(shift&63)]
		spare[*next] = it
		*next++
	}
	copy(items, spare)
	return largest
}

func insertWords(items []wordRow) {
	for i := 1; i < len(items); i++ {
		it, at := items[i], i
		for ; at > 0 && items[at-1].word > it.word; at-- {
			items[at] = items[at-1]
		}
		items[at] = it
	}
}

// eachTie calls f with each run of several items that have the same word.
func eachTie(items []wordRow, f func(from, to int)) {
	for from, to := 0, 0; from < len(items); from = to {
		for to = from + 1; to < len(items) && items[to].word == items[from].word; {
			to++
		}
		if to-from > 1 {
			f(from, to)
		}
	}
}
